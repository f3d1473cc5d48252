package media

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"grapevine/services/content/media/recordings"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
	"grapevine/store"
)

// A video that browsers cannot play is stored as it is, and converted afterwards. The result is a file of its own that is deleted with it.

const (
	ffmpegTime = 10 * time.Minute
	// ConversionTime is the longest that Convert takes.
	ConversionTime = ffmpegTime + 5*time.Minute
	// processingShown is how long apps are asked to wait before they post a video.
	processingShown = 2 * time.Minute
	// maxQueued bounds the queue: a video that has waited so long stays as it is.
	maxQueued = 24 * time.Hour
)

func isConverted(m schema.Medium) bool {
	return m.Conversion != "" && m.Conversion != schema.Converting
}

// requestConversion queues a new file with the content of m, if that needs a conversion.
func (s *Service) requestConversion(ctx context.Context, id string, m schema.Medium) (bool, error) {
	if m.Conversion == "" {
		return false, nil
	}
	_, err := s.cfg.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{
		schema.Set(schema.File(id), schema.Text(schema.FieldConversion, schema.Converting)), schema.Timer{At: social.TimeOf(id), Kind: schema.VideoUploaded, Subject: id}.Put(),
	}})
	return true, err
}

var errInconvertible = errors.New("cannot convert it")

// Convert handles schema.VideoUploaded. If ffmpeg fails, the video stays as it is.
func (s *Service) Convert(ctx context.Context, t schema.Timer) error {
	m, err := s.confirmed(ctx, t.Subject)
	if err != nil || m.Conversion != schema.Converting {
		return err
	}
	converted, err := s.convert(ctx, m)
	ms := []store.Mutation{schema.Set(schema.File(m.ID), schema.Text(schema.FieldConversion, converted.ID))}
	switch {
	case err == nil:
		ms = append(ms, schema.UseMedia(schema.Thumbnail(m.ID, converted.ID))...)
	case ctx.Err() != nil || !errors.Is(err, errInconvertible):
		return err
	case s.cfg.Log != nil:
		s.cfg.Log.Warn("a video stays in a format that some browsers cannot play; check that this node has ffmpeg with libx264", "media", m.ID, "error", err)
	}
	_, err = s.cfg.Rows.Write(ctx, store.Write{Mutations: ms})
	return err
}

func (s *Service) convert(ctx context.Context, m schema.Medium) (none social.Media, _ error) {
	if s.cfg.Now().Sub(social.TimeOf(m.ID)) > maxQueued {
		return none, fmt.Errorf("%w: it has waited too long", errInconvertible)
	}
	content, err := s.open(ctx, m, original)
	if err != nil {
		return none, err
	}
	defer content.Close()
	from, _, err := s.spool(content, m.Size)
	if err != nil {
		return none, err
	}
	defer discard(from)
	to, _, err := s.spool(strings.NewReader(""), 0)
	if err != nil {
		return none, err
	}
	defer discard(to)
	running, cancel := context.WithTimeout(ctx, ffmpegTime)
	defer cancel()
	most := 3 * s.cfg.MaxBytes // H.264 takes more room
	if err := recordings.Convert(running, s.cfg.FFmpeg, from.Name(), to.Name(), s.cfg.MaxPixels, most); recordings.WasInterrupted(err) {
		return none, err
	} else if err != nil {
		s.videos.Suspect()
		return none, fmt.Errorf("%w: ffmpeg: %w", errInconvertible, err)
	}
	size, err := to.Seek(0, io.SeekEnd)
	if err != nil || size >= most {
		return none, cmp.Or(err, fmt.Errorf("%w: the result is too large", errInconvertible))
	}
	return s.add(ctx, schema.Medium{Owner: m.Owner, Media: social.Media{Type: "video/mp4", Size: size}}, io.NewSectionReader(to, 0, size))
}

// The names of the tasks of WatchConverters.
const (
	VideoTaskName = "watch_video_converter"
	ImageTaskName = "watch_image_converter"
)

// WatchConverters returns the tasks that fail while a converter does. Since a member's file may be damaged, a failed
// conversion only has its converter probed.
func (s *Service) WatchConverters() []tasks.Task {
	return []tasks.Task{s.videos.Task(), s.images.Task()}
}

func (s *Service) probeFFmpeg(ctx context.Context) error {
	if s.cfg.FFmpeg == "" { // that has a finding of its own
		return nil
	}
	return recordings.TryEncoder(ctx, s.cfg.FFmpeg)
}
