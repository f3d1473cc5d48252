package media

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/gabriel-vasile/mimetype"

	"grapevine/services/content/media/pictures"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const matroska = "video/matroska"

// playableTypes holds the video and audio containers that browsers play, keyed by their names in
// the mimetype library.
var playableTypes = map[string]string{
	"video/mp4": "video/mp4", "video/webm": "video/webm", "video/quicktime": "video/quicktime", "video/ogg": "video/ogg",
	"audio/mpeg": "audio/mpeg", "audio/ogg": "audio/ogg", "application/ogg": "audio/ogg", "audio/mp4": "audio/mp4", "audio/x-m4a": "audio/mp4",
	"audio/aac": "audio/aac", "audio/flac": "audio/flac", "audio/wav": "audio/wav",
	matroska: "video/webm", // Chrome's container for H.264 recordings
}

// headBytes is the number of bytes used to detect a file's type.
const headBytes = 3072

// Upload stores the content of r for use in one of the user's posts. An image is rotated upright,
// stripped of metadata, and given a preview; with ffmpeg, an animated GIF also gets a video. Video and
// audio are also stripped of metadata, and are measured.
func (s *Service) Upload(ctx context.Context, who social.Identity, r io.Reader, description string) (social.Media, error) {
	if who.Anonymous() {
		return social.Media{}, social.Errorf(social.Unauthenticated, "log in to upload")
	}
	if err := checkDescription(description); err != nil {
		return social.Media{}, err
	}
	if err := s.cfg.Files.CheckWritable(ctx); err != nil {
		return social.Media{}, err
	}
	m := schema.Medium{Owner: who.User}
	m.Description = description
	return s.process(ctx, m, r, s.add)
}

// keep stores the media that m describes. content is the original, the preview and the video.
type keep func(ctx context.Context, m schema.Medium, content io.Reader) (social.Media, error)

// process checks and cleans a file, and passes the result to add.
func (s *Service) process(ctx context.Context, m schema.Medium, r io.Reader, add keep) (social.Media, error) {
	r, add = s.screened(r, add)
	body := bufio.NewReaderSize(r, headBytes)
	kind, err := detectType(body)
	if err != nil {
		return social.Media{}, err
	}
	if playableTypes[kind] != "" {
		return s.storeRecording(ctx, m, kind, body, add)
	}
	p, err := s.picture(ctx, kind, body, 0)
	if err != nil {
		return social.Media{}, err
	}
	a, err := s.animate(ctx, p)
	if err != nil {
		return social.Media{}, timeoutAsOverload(err)
	}
	m.Duration = float64(a.duration.Milliseconds()) / 1000
	return storePicture(ctx, m, p, a.video, add)
}

// detectPicture is like detectType, for a file that must be an image.
func detectPicture(r *bufio.Reader) (string, error) {
	kind, err := detectType(r)
	if err == nil && playableTypes[kind] != "" {
		err = social.InvalidField("file", "is %s, but must be an image", kind).WithCode(social.CodeFileUnreadable)
	}
	return kind, err
}

// detectType detects the type of a file from its first bytes.
func detectType(r *bufio.Reader) (string, error) {
	head, err := r.Peek(headBytes)
	if err != nil && !errors.Is(err, io.EOF) {
		return "", fmt.Errorf("read an upload: %w", err)
	}
	if len(head) == 0 {
		return "", social.InvalidField("file", "is empty").WithCode(social.CodeFileUnreadable)
	}
	kind := mimetype.Detect(head).String()
	if kind == "image/apng" {
		kind = pictures.PNG
	}
	if strings.HasPrefix(kind, "image/hei") {
		kind = pictures.HEIC
	}
	if playableTypes[kind] == "" && !pictures.Supports(kind) {
		if len(head) >= 8 && string(head[4:8]) == "ftyp" { // any other brand of MP4, such as 3GP and M4V
			return "video/mp4", nil
		}
		if bytes.HasPrefix(head, []byte("ID3")) { // the library rejects an empty tag
			return "audio/mpeg", nil
		}
		return "", social.InvalidField("file",
			"is %s; supported formats are JPEG, PNG, GIF, WebP, HEIC and AVIF for images, MP4 and WebM for video, "+
				"and MP3, Ogg, AAC, FLAC and WAV for audio", kind).WithCode(social.CodeFileUnreadable)
	}
	return kind, nil
}

func tooLarge(most int64) error {
	return social.Errorf(social.TooLarge, "the file exceeds the limit of %d MiB; make it smaller", most>>20).
		WithCode(social.CodeFileTooLarge).WithLimit(int(most))
}

// spool writes an upload to a temporary file, which the caller must discard. There may be many slow
// clients, so uploads are not buffered in memory.
func (s *Service) spool(r io.Reader, most int64) (file *os.File, size int64, err error) {
	if file, err = os.CreateTemp(s.cfg.Dir, spoolPrefix+"*"); err != nil {
		return nil, 0, fmt.Errorf("store an upload: %w", err)
	}
	if size, err = io.Copy(file, io.LimitReader(r, most+1)); err != nil {
		err = fmt.Errorf("store an upload: %w", err)
	} else if size > most {
		err = tooLarge(most)
	}
	if err != nil {
		discard(file)
		return nil, 0, err
	}
	return file, size, nil
}

// spoolPrefix begins the names of temporary files.
const spoolPrefix = "upload-"

// discardLeftovers removes the temporary files that a crash has left in a node's own directory.
func discardLeftovers(dir string) {
	entries, _ := os.ReadDir(dir) // "" stands for the system's directory, which others use too, and has none
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), spoolPrefix) {
			_ = os.Remove(filepath.Join(dir, e.Name())) // the next start tries again
		}
	}
}

func discard(file *os.File) {
	_ = file.Close()
	_ = os.Remove(file.Name())
}

// picture reads an image of a type that package pictures supports. side, if not 0, is its maximum
// width and height.
func (s *Service) picture(ctx context.Context, kind string, r io.Reader, side int) (pictures.Picture, error) {
	file, size, err := s.spool(r, min(s.cfg.MaxBytes, maxPictureBytes))
	if err != nil {
		return pictures.Picture{}, err
	}
	defer discard(file)
	waiting, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	p, err := s.processor.Prepare(waiting, kind, io.NewSectionReader(file, 0, size), side)
	return p, timeoutAsOverload(err)
}

func timeoutAsOverload(err error) error {
	if errors.Is(err, context.DeadlineExceeded) {
		return social.Errorf(social.Overloaded, "too many images are being uploaded; try again in a moment")
	}
	return err
}

// storePicture stores an image, its preview and its video, which may be nil, as one file.
func storePicture(ctx context.Context, m schema.Medium, p pictures.Picture, video []byte, add keep) (social.Media, error) {
	m.Type, m.Size, m.Width, m.Height, m.BlurHash = p.Type, int64(len(p.Data)), p.Width, p.Height, p.BlurHash
	m.PreviewType, m.PreviewSize, m.VideoSize = p.PreviewType, int64(len(p.Preview)), int64(len(video))
	return add(ctx, m, io.MultiReader(bytes.NewReader(p.Data), bytes.NewReader(p.Preview), bytes.NewReader(video)))
}

// add is the keep that stores a file in the cluster.
func (s *Service) add(ctx context.Context, m schema.Medium, content io.Reader) (social.Media, error) {
	sums := func(id string) []store.Mutation { return listing(id, m) }
	f, err := s.cfg.Files.CreateWith(ctx, m.Owner, content, contentSize(m), sums, schema.EncodeMedium(m)...)
	if err != nil {
		return social.Media{}, err
	}
	m.Processing, err = s.requestConversion(ctx, f.ID, m)
	return schema.Shown(f.ID, m), err
}
