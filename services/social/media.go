package social

import "strings"

// Media is an uploaded image, video or audio file. Its URLs are paths that every node serves.
type Media struct {
	ID          string  `json:"id"`
	Type        string  `json:"type" doc:"The media type of the stored file, such as image/jpeg. It can differ from that of the upload."`
	Size        int64   `json:"size" doc:"The size of the stored file in bytes."`
	Width       int     `json:"width,omitempty" doc:"In pixels, as displayed, for an image or video."`
	Height      int     `json:"height,omitempty"`
	Duration    float64 `json:"duration,omitempty" doc:"In seconds, for video or audio."`
	URL         string  `json:"url" doc:"A path on any node. Anyone who has it can download the file without a token; it is given only to those who can see the post."`
	PreviewURL  string  `json:"preview_url,omitempty" doc:"The path of a preview of at most 800 × 800 pixels, or url for a small image. For a video it is the first frame, if the node that received the upload has ffmpeg."`
	BlurHash    string  `json:"blurhash,omitempty" doc:"A placeholder to show while the image loads; see blurha.sh."`
	Description string  `json:"description" doc:"Alt text."`
}

// IsPicture reports whether m is an image.
func (m Media) IsPicture() bool { return strings.HasPrefix(m.Type, "image/") }

// Limits of media. MaxDescription is in characters.
const (
	MaxPictures    = 4 // per post; or one video or audio file
	MaxDescription = 1500
)

// mediaPath is where the API serves media.
const mediaPath = "/v1/media/"

// MediaURL returns the path of a file of media: the original or the preview.
func MediaURL(id string, preview bool) string {
	if preview {
		return mediaPath + id + "/preview"
	}
	return mediaPath + id + "/original"
}

// MediaOf returns the media id in a path from MediaURL, and "" for any other URL.
func MediaOf(url string) string {
	rest, ok := strings.CutPrefix(url, mediaPath)
	id, _, _ := strings.Cut(rest, "/")
	if _, isID := SlotOf(id); !ok || !isID {
		return ""
	}
	return id
}
