package pictures

import (
	"bytes"
	"image"
	"image/color"
	"image/gif"
	"os/exec"
	"testing"
	"time"

	"grapevine/testnet/testenv"
)

func animation(t *testing.T, s *Processor, g *gif.GIF) Animation {
	t.Helper()
	var file bytes.Buffer
	if err := gif.EncodeAll(&file, g); err != nil {
		t.Fatal(err)
	}
	p, err := s.Prepare(t.Context(), GIF, bytes.NewReader(file.Bytes()), 0)
	if err != nil {
		t.Fatal(err)
	}
	a, err := s.Animate(t.Context(), p)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// patch returns a frame of one colour that covers the columns from left to right.
func patch(left, right int, c color.Color) *image.Paletted {
	return image.NewPaletted(image.Rect(left, 0, right, 16), color.Palette{c})
}

func TestVideoShowsTheFramesOfAGIFAsBrowsersDo(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "ffmpeg")
	red, green, blue, white := color.RGBA{200, 0, 0, 255}, color.RGBA{0, 200, 0, 255}, color.RGBA{0, 0, 200, 255}, color.RGBA{255, 255, 255, 255}
	a := animation(t, New(1<<20), &gif.GIF{
		Image:    []*image.Paletted{patch(0, 32, red), patch(0, 16, green), patch(16, 32, blue), patch(0, 32, color.RGBA{})},
		Disposal: []byte{gif.DisposalNone, gif.DisposalPrevious, gif.DisposalBackground, gif.DisposalNone},
		Delay:    []int{0, 2, 50, 8},
	})
	if a.Duration != 700*time.Millisecond {
		t.Errorf("it lasts %v", a.Duration)
	}
	ffmpeg := exec.CommandContext(t.Context(), "ffmpeg", "-i", "-", "-fps_mode", "passthrough", "-pix_fmt", "rgb24", "-f", "rawvideo", "-")
	ffmpeg.Stdin = bytes.NewReader(a.Video)
	const frame = 32 * 16 * 3
	pixels, err := ffmpeg.Output()
	if err != nil || len(pixels) != 4*frame {
		t.Fatalf("ffmpeg returns %d bytes, %v", len(pixels), err)
	}
	for i, want := range []color.RGBA{red, red, green, red, red, blue, red, white} { // the halves of each frame
		got := pixels[i/2*frame+3*(8*32+i%2*16+8):][:3]
		for c, v := range []uint8{want.R, want.G, want.B} {
			if max(got[c], v)-min(got[c], v) > 8 {
				t.Errorf("half %d of frame %d is %v, want %v", i%2, i/2, got, want)
			}
		}
	}
}

func TestStillOrVeryLargeGIFGetsNoVideo(t *testing.T) {
	t.Parallel()
	for frames, want := range map[int]bool{1: false, 4: true, 5: false} {
		g := &gif.GIF{Delay: make([]int, frames)}
		for range frames {
			g.Image = append(g.Image, patch(0, 32, color.Black))
		}
		if a := animation(t, New(2*32*16), g); (a.Video != nil) != want {
			t.Errorf("%d frames give a video of %d bytes", frames, len(a.Video))
		}
	}
}
