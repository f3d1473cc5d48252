package h264

import (
	"bytes"
	"image"
	"image/color"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"grapevine/testnet/testenv"
)

// A decoder that differs in one bit would drift further from the animation with every frame.
func TestFFmpegDecodesExactlyWhatTheEncoderPredictsFrom(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "ffmpeg")
	const width, height = 125, 91
	random := rand.New(rand.NewPCG(1, 2))
	e, frame := NewEncoder(width, height), image.NewRGBA(image.Rect(0, 0, width, height))
	var want []byte
	for n := range 2 * (worstQP - bestQP + 1) {
		for range 12 { // patches with every amount of noise, so that all codes occur
			at, noise, base := image.Pt(random.IntN(width), random.IntN(height)), 1<<random.IntN(9), random.IntN(256)
			shade := func() uint8 { return uint8(base + random.IntN(noise)) }
			for i := range 1600 {
				frame.SetRGBA(at.X+i%40-20, at.Y+i/40-20, color.RGBA{shade(), shade(), 255 - shade(), 255})
			}
		}
		e.qp = max(bestQP, worstQP-n)
		e.Add(frame, time.Duration(1+n%3)*MinDelay)
		for i, p := range e.planes {
			scale := min(i+1, 2)
			for y := range e.height / scale {
				want = append(want, p.decoded[y*p.stride:][:e.width/scale]...)
			}
		}
	}
	path := filepath.Join(t.TempDir(), "video.mp4")
	if err := os.WriteFile(path, e.MP4(), 0o600); err != nil {
		t.Fatal(err)
	}
	var complaints bytes.Buffer
	ffmpeg := exec.CommandContext(t.Context(), "ffmpeg", "-v", "error", "-err_detect", "+bitstream+buffer+compliant+explode", "-i", path,
		"-fps_mode", "passthrough", "-enc_time_base", "0.001", "-f", "rawvideo", "-")
	ffmpeg.Stderr = &complaints
	if got, err := ffmpeg.Output(); err != nil || complaints.Len() > 0 || !bytes.Equal(got, want) {
		t.Errorf("ffmpeg returns %d bytes that differ from the %d expected: %v %s", len(got), len(want), err, &complaints)
	}
}

func TestUnchangedFramesTakeAlmostNoSpace(t *testing.T) {
	t.Parallel()
	e, frame := NewEncoder(64, 64), image.NewRGBA(image.Rect(0, 0, 64, 64))
	for i := range frame.Pix {
		frame.Pix[i] = uint8(i / 64)
	}
	e.Add(frame, time.Second)
	first := e.Size()
	for range 10 {
		e.Add(frame, time.Second)
	}
	if more := e.Size() - first; more > 200 {
		t.Errorf("ten repetitions take %d bytes", more)
	}
}
