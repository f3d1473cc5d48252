package recordings

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"
)

// frameTime is the timeout for extracting a frame with ffmpeg.
const frameTime = 15 * time.Second

// Frame returns the first frame of a video file as a PNG of the given size. ffmpeg is the path of
// that program. It is restricted to this file, to the container format given by kind, and to frames
// of up to maxPixels.
func Frame(ctx context.Context, ffmpeg, kind, path string, width, height, maxPixels int) ([]byte, error) {
	container := "mov"
	switch kind {
	case "video/webm":
		container = "matroska"
	case "video/ogg":
		container = "ogg"
	}
	ctx, cancel := context.WithTimeout(ctx, frameTime)
	defer cancel()
	cmd := command(ctx, ffmpeg, container, path, maxPixels, "-map", "0:v:0", "-frames:v", "1", "-vf", fmt.Sprintf("scale=%d:%d,setsar=1", width, height),
		"-pix_fmt", "rgb24", "-c:v", "png", "-compression_level", "1", "-f", "image2pipe", "pipe:1")
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("start ffmpeg: %w", err)
	}
	frame, err := io.ReadAll(io.LimitReader(out, int64(4*width*height+1<<16)))
	if err := errors.Join(err, out.Close(), cmd.Wait()); err != nil {
		return nil, fmt.Errorf("run ffmpeg: %w", err)
	}
	return frame, nil
}
