package media

import (
	"bytes"
	"context"
	"io"
	"os"
	"strings"
	"time"

	"grapevine/services/content/media/pictures"
	"grapevine/services/content/media/recordings"
)

// Limits of a GIF that is converted to video. They keep the conversion short enough for an upload to wait for it.
const (
	maxAnimationSide, maxAnimationPixels = 1280, 1280 * 720
	maxAnimationFrames                   = 3000
	maxAnimationBytes                    = 40 << 20 // of the video
	// framesPerImage limits the pixels of all frames to this many times those of the largest image.
	framesPerImage = 2
)

// animation is an animated GIF as an MP4 video.
type animation struct {
	video    []byte
	duration time.Duration
}

// animate converts an animated GIF within the limits. The result is empty for any other image, and if ffmpeg is
// missing or fails: the GIF itself is always kept, and plays. If ffmpeg is busy for too long, the upload is refused.
func (s *Service) animate(ctx context.Context, p pictures.Picture) (none animation, _ error) {
	pixels := int64(p.Width) * int64(p.Height)
	if s.cfg.FFmpeg == "" || p.Frames < 2 || p.Frames > maxAnimationFrames ||
		max(p.Width, p.Height) > maxAnimationSide || pixels > maxAnimationPixels ||
		pixels*int64(p.Frames) > framesPerImage*int64(s.cfg.MaxPixels) {
		return none, nil
	}
	waiting, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	if err := s.ffmpeg.Acquire(waiting, 1); err != nil {
		return none, timeoutAsOverload(err)
	}
	defer s.ffmpeg.Release(1)
	from, _, err := s.spool(bytes.NewReader(p.Data), int64(len(p.Data)))
	if err != nil {
		return none, err
	}
	defer discard(from)
	to, _, err := s.spool(strings.NewReader(""), 0)
	if err != nil {
		return none, err
	}
	defer discard(to)
	if recordings.Animate(ctx, s.cfg.FFmpeg, from.Name(), to.Name(), s.cfg.MaxPixels, maxAnimationBytes) != nil {
		s.videos.Suspect()
		return none, ctx.Err()
	}
	return readAnimation(to)
}

// readAnimation returns what ffmpeg has written, unless that was cut off at its limit.
func readAnimation(file *os.File) (none animation, _ error) {
	video, err := io.ReadAll(io.LimitReader(file, maxAnimationBytes))
	if err != nil || len(video) == maxAnimationBytes {
		return none, err
	}
	info, err := recordings.Probe("video/mp4", bytes.NewReader(video))
	if err != nil || !info.Video || info.Duration == 0 {
		return none, err
	}
	// A GIF counts in hundredths of a second. The rest is that of the frame that ffmpeg repeats.
	return animation{video, info.Duration.Round(10 * time.Millisecond)}, nil
}
