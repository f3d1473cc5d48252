package media

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"grapevine/services/content/media/pictures"
	"grapevine/services/content/media/recordings"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// storeRecording stores what playback needs of video or audio. detected is the type
// guessed from the start of the file; the tracks determine the final type.
func (s *Service) storeRecording(ctx context.Context, m schema.Medium, detected string, r io.Reader, add keep) (social.Media, error) {
	kind := playableTypes[detected]
	file, size, err := s.spoolCleaned(kind, r)
	if err != nil {
		return social.Media{}, err
	}
	defer discard(file)
	info, err := recordings.Probe(kind, file)
	if err != nil {
		return social.Media{}, fmt.Errorf("read an upload: %w", err)
	}
	if detected == matroska && (info.Unplayable || !info.Video && !info.Audio) {
		return social.Media{}, social.InvalidField("file",
			"is Matroska with a track that browsers cannot play; save it as MP4 or WebM").WithCode(social.CodeFileUnreadable)
	}
	m.Type, m.Size, m.Width, m.Height = typeByTracks(kind, info), size, info.Width, info.Height
	m.Duration = float64(info.Duration.Round(time.Millisecond).Milliseconds()) / 1000
	m.Silent, m.FrameRate = info.Video && !info.Audio, info.FrameRate
	if info.RareCodec && s.cfg.FFmpeg != "" {
		m.Conversion = schema.Converting
	}
	preview := s.videoPreview(ctx, m, file)
	m.BlurHash, m.PreviewType, m.PreviewSize = preview.BlurHash, preview.Type, int64(len(preview.Data))
	return add(ctx, m, io.MultiReader(io.NewSectionReader(file, 0, size), bytes.NewReader(preview.Data)))
}

// spoolCleaned is like spool, but keeps only what playback needs. That takes the whole file, since most cameras write
// its index at the end.
func (s *Service) spoolCleaned(kind string, r io.Reader) (cleaned *os.File, size int64, err error) {
	uploaded, _, err := s.spool(r, s.cfg.MaxBytes)
	if err != nil {
		return nil, 0, err
	}
	defer discard(uploaded)
	if cleaned, _, err = s.spool(strings.NewReader(""), 0); err != nil {
		return nil, 0, err
	}
	if err = recordings.Clean(cleaned, kind, uploaded); err == nil {
		size, err = cleaned.Seek(0, io.SeekEnd)
	}
	if err == nil {
		return cleaned, size, nil
	}
	discard(cleaned)
	if errors.Is(err, recordings.ErrUnplayable) {
		return nil, 0, social.InvalidField("file",
			"is damaged, or its video and audio cannot be told from its metadata; export it again as MP4 or MP3").
			WithCode(social.CodeFileUnreadable)
	}
	return nil, 0, fmt.Errorf("clean an upload: %w", err)
}

// maxProbeReads is enough for the headers of an MP4 file, but not for reading through a long video.
const maxProbeReads = 64

// FrameRate measures an uploaded video. It returns 0 if that fails, or would take long.
func (s *Service) FrameRate(ctx context.Context, id string) float64 {
	m, err := s.find(ctx, id)
	if err != nil {
		return 0
	}
	content, err := s.open(ctx, m, original)
	if err != nil {
		return 0
	}
	defer content.Close()
	info, err := recordings.Probe(m.Type, &fewReads{content, maxProbeReads})
	if err != nil {
		return 0
	}
	return info.FrameRate
}

// fewReads fails after a number of reads.
type fewReads struct {
	io.ReadSeeker
	left int
}

func (r *fewReads) Read(b []byte) (int, error) {
	if r.left--; r.left < 0 {
		return 0, errors.New("media: too many reads")
	}
	return r.ReadSeeker.Read(b)
}

// typeByTracks returns the media type of a recording in the container of kind.
func typeByTracks(kind string, info recordings.Info) string {
	_, container, _ := strings.Cut(kind, "/")
	switch {
	case info.Video:
		return "video/" + container
	case info.Audio && container == "quicktime":
		return "audio/mp4"
	case info.Audio:
		return "audio/" + container
	}
	return kind
}

// videoPreview returns the first frame of a video. There is no preview if ffmpeg is missing, is
// busy for too long, or cannot decode the video.
func (s *Service) videoPreview(ctx context.Context, m schema.Medium, file *os.File) (preview pictures.Picture) {
	if s.cfg.FFmpeg == "" || m.Width == 0 {
		return preview
	}
	ctx, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	if s.ffmpeg.Acquire(ctx, 1) != nil {
		return preview
	}
	defer s.ffmpeg.Release(1)
	longest := max(m.Width, m.Height, pictures.PreviewSide)
	fit := func(side int) int { return max(1, (side*pictures.PreviewSide+longest/2)/longest) }
	if frame, err := recordings.Frame(ctx, s.cfg.FFmpeg, m.Type, file.Name(), fit(m.Width), fit(m.Height), s.cfg.MaxPixels); err == nil {
		preview, _ = s.processor.Prepare(ctx, pictures.PNG, bytes.NewReader(frame), pictures.PreviewSide)
	} else {
		s.videos.Suspect()
	}
	return preview
}
