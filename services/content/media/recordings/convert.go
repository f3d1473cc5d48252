package recordings

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// rareCodecs are HEVC, Dolby Vision, ProRes, MPEG-4 part 2, H.263 and Motion JPEG, which phones and cameras record.
var rareCodecs = strings.Fields("hvc1 hev1 dvh1 dvhe apch apcn apcs apco ap4h mp4v s263 jpeg")

// Convert makes an MP4 file with H.264 and AAC of an MP4 or QuickTime file, with the restrictions of Frame. It uses
// one thread for each stage, and cuts the result off at about maxBytes.
func Convert(ctx context.Context, ffmpeg, from, to string, maxPixels int, maxBytes int64) error {
	const fit = "scale='min(iw,1920)':'min(ih,1920)':force_original_aspect_ratio=decrease:force_divisible_by=2"
	return command(ctx, ffmpeg, "mov", from, maxPixels, "-map", "0:v:0", "-map", "0:a:0?", "-map_metadata", "-1", "-map_chapters", "-1", "-vf", fit, "-fpsmax", "60",
		"-c:v", "libx264", "-preset", "veryfast", "-maxrate", "8M", "-bufsize", "16M", "-pix_fmt", "yuv420p", "-c:a", "aac",
		"-fs", strconv.FormatInt(maxBytes, 10), "-movflags", "+faststart", "-f", "mp4", "-y", "file:"+to).Run()
}

// animateTime is the timeout for converting a GIF.
const animateTime = 20 * time.Second

// Animate makes an MP4 file with H.264 of a GIF file, with the restrictions of Convert. Each frame keeps its delay.
// Transparent parts become white, and an odd width or height grows by a pixel.
func Animate(ctx context.Context, ffmpeg, from, to string, maxPixels int, maxBytes int64) error {
	ctx, cancel := context.WithTimeout(ctx, animateTime)
	defer cancel()
	// The last frame loses its delay unless another follows it, so tpad repeats it, and setts makes that copy brief.
	const filters = "tpad=stop_mode=clone:stop=1,scale=ceil(iw/2)*2:ceil(ih/2)*2:out_color_matrix=bt709,setsar=1"
	return command(ctx, ffmpeg, "gif", from, maxPixels, "-xerror", "-map_metadata", "-1", "-vf", filters,
		"-fps_mode", "passthrough", "-enc_time_base", "1/100", // a constant rate would multiply frames that pause
		"-c:v", "libx264", "-preset", "veryfast", "-bf", "0", "-maxrate", "8M", "-bufsize", "16M",
		"-pix_fmt", "yuv420p", "-colorspace", "bt709", "-bsf:v", "setts=duration=1",
		"-fs", strconv.FormatInt(maxBytes, 10), "-movflags", "+faststart", "-f", "mp4", "-y", "file:"+to).Run()
}

// WasInterrupted reports whether ffmpeg has ended because of SIGTERM or SIGINT, which it gets along with a node that is stopped.
func WasInterrupted(err error) bool {
	exit, ok := errors.AsType[*exec.ExitError](err)
	return ok && exit.ExitCode() == 255
}

// command returns ffmpeg for one input file.
func command(ctx context.Context, ffmpeg, container, path string, maxPixels int, output ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, ffmpeg, append([]string{
		"-nostdin", "-v", "quiet", "-max_alloc", "268435456", "-protocol_whitelist", "file", "-f", container, "-threads", "1", "-max_pixels", strconv.Itoa(maxPixels),
		"-i", "file:" + path, "-filter_threads", "1", "-threads", "1",
	}, output...)...)
	cmd.Env = []string{} // the node's environment contains secrets
	return cmd
}

// TryEncoder fails unless ffmpeg can encode a frame with H.264, and knows the options of Animate, as 5.1 does.
func TryEncoder(ctx context.Context, ffmpeg string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, ffmpeg, "-v", "error", "-f", "rawvideo", "-pix_fmt", "gray", "-s", "16x16",
		"-i", "pipe:0", "-fps_mode", "passthrough", "-c:v", "libx264", "-pix_fmt", "yuv420p",
		"-bsf:v", "setts=duration=1", "-f", "null", "-")
	cmd.Stdin, cmd.Env = bytes.NewReader(make([]byte, 16*16)), []string{} // the node's environment contains secrets
	if said, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("ffmpeg: %w: %.200s", err, bytes.TrimSpace(said))
	}
	return nil
}
