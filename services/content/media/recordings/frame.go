package recordings

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strconv"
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
	cmd := exec.CommandContext(ctx, ffmpeg, "-nostdin", "-v", "quiet", "-max_alloc", "268435456",
		"-protocol_whitelist", "file", "-f", container, "-threads", "1", "-max_pixels", strconv.Itoa(maxPixels), "-i", "file:"+path,
		"-map", "0:v:0", "-frames:v", "1", "-filter_threads", "1", "-vf", fmt.Sprintf("scale=%d:%d,setsar=1", width, height),
		"-threads", "1", "-pix_fmt", "rgb24", "-c:v", "png", "-compression_level", "1", "-f", "image2pipe", "pipe:1")
	cmd.Env = []string{} // the node's environment contains secrets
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
