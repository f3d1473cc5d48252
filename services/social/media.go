package social

import "strings"

// Media is an uploaded image, video or audio file. Its URLs are paths that every node serves.
type Media struct {
	ID          string  `json:"id"`
	Type        string  `json:"type" doc:"The media type of the stored file, such as image/jpeg. It can differ from that of the upload."`
	Size        int64   `json:"size" doc:"The size of the stored file in bytes."`
	Width       int     `json:"width,omitempty" doc:"In pixels, as displayed, for an image or video."`
	Height      int     `json:"height,omitempty"`
	Duration    float64 `json:"duration,omitempty" doc:"In seconds, for video, audio, and a GIF that has a video_url."`
	URL         string  `json:"url" doc:"A path on any node. Anyone who has it can download the file without a token; it is given only to those who can see the post. In a members-only community it has a signature, which expires after one to two days."`
	PreviewURL  string  `json:"preview_url,omitempty" doc:"The path of a preview of at most 800 × 800 pixels, or url for a small image. For a video it is the first frame, if the node that received the upload has ffmpeg. For video and audio with a thumbnail, it is that."`
	BlurHash    string  `json:"blurhash,omitempty" doc:"A placeholder to show while the image loads; see blurha.sh."`
	Description string  `json:"description" doc:"Alt text."`

	Focus      *Focus     `json:"focus,omitempty" doc:"The point to keep in view when the preview is cropped. The default is the centre."`
	Thumbnail  *Thumbnail `json:"thumbnail,omitempty" doc:"The preview that the uploader chose, for video or audio."`
	Silent     bool       `json:"silent,omitempty" doc:"Set for a video without an audio track."`
	VideoURL   string     `json:"video_url,omitempty" doc:"For an animated GIF: the path of the same animation as an MP4 video. Absent if it is very large, or the node had no ffmpeg."`
	FrameRate  float64    `json:"frame_rate,omitempty" doc:"Of a video: its average number of frames a second, if that is known."`
	Processing bool       `json:"processing,omitempty" doc:"Of an upload: it is a video that is being converted to H.264. It can be posted already. Afterwards url serves the result, and the other members still describe the upload."`

	RemoteURL   string `json:"remote_url,omitempty" doc:"For a file of another server: where people can open it there. Offer it as a link, and do not load it unasked. Until the file has been fetched, its size is 0, and its type and dimensions are what that server claims."`
	Unavailable bool   `json:"unavailable,omitempty" doc:"Set for a file of another server that is too large or has an unsupported format. Show a link to remote_url instead."`
}

// Focus is a point of an image.
type Focus struct {
	X float64 `json:"x" minimum:"-1" maximum:"1" doc:"From -1 at the left edge to 1 at the right."`
	Y float64 `json:"y" minimum:"-1" maximum:"1" doc:"From -1 at the bottom edge to 1 at the top."`
}

// Check fails with Invalid for a point outside the image.
func (f Focus) Check() error {
	if f.X >= -1 && f.X <= 1 && f.Y >= -1 && f.Y <= 1 { // false for NaN
		return nil
	}
	return InvalidField("focus", "x and y must be between -1 and 1")
}

// Thumbnail is an uploaded image that serves as the preview of video or audio.
type Thumbnail struct {
	ID     string `json:"id" doc:"The ID of the image."`
	Width  int    `json:"width" doc:"Of the image, in pixels. Its preview may be smaller."`
	Height int    `json:"height"`
}

// MediaChange changes the fields of an upload that are not nil or empty.
type MediaChange struct {
	Description *string `json:"description,omitempty" maxLength:"10000" doc:"Alt text. Empty for none."`
	Focus       *Focus  `json:"focus,omitempty"`
	Thumbnail   string  `json:"thumbnail,omitempty" maxLength:"26" doc:"For video or audio: the ID of an image that you uploaded and have not used. It becomes the preview, and is deleted with the file."`
}

// IsPicture reports whether m is an image.
func (m Media) IsPicture() bool { return strings.HasPrefix(m.Type, "image/") }

// Limits of media. MaxDescription is in characters.
const (
	MaxPictures    = 4      // per post; or one video or audio file
	MaxDescription = 10_000 // the alt text of a file
)

// MediaPath is where the API serves media.
const MediaPath = "/v1/media/"

// MediaURL returns the path of a file of media: the original or the preview.
func MediaURL(id string, preview bool) string {
	if preview {
		return MediaPath + id + "/preview"
	}
	return MediaPath + id + "/original"
}

// VideoURL returns the path of the video that was made from an animated GIF.
func VideoURL(id string) string { return MediaPath + id + "/video" }

// MediaOf returns the media id in a path from MediaURL, and "" for any other URL.
func MediaOf(url string) string {
	rest, ok := strings.CutPrefix(url, MediaPath)
	id, _, _ := strings.Cut(rest, "/")
	if _, isID := SlotOf(id); !ok || !isID {
		return ""
	}
	return id
}
