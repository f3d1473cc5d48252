package media_test

import (
	"bytes"
	"image"
	"image/color"
	"image/gif"
	"io"
	"math"
	"os"
	"os/exec"
	"slices"
	"testing"

	"grapevine/services/content/media"
	"grapevine/services/platform/files"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/testnet/testenv"
)

// restartable returns a function that replaces the world's service with one that has the same files.
func (w *world) restartable(maxPixels int) func(ffmpeg string) {
	stored, dir := files.New(files.Config{Rows: w.rows, Blocks: &servicetest.Blocks{}}), w.TempDir()
	w.Cleanup(func() {
		if left := testenv.Must(os.ReadDir(dir)); len(left) > 0 {
			w.Errorf("temporary files are left: %v", left)
		}
	})
	return func(ffmpeg string) {
		w.Service = media.New(media.Config{Rows: w.rows, Files: stored, Dir: dir, MaxPixels: maxPixels, FFmpeg: ffmpeg})
	}
}

func (w *world) uploadGIF(g *gif.GIF) social.Media {
	w.Helper()
	var file bytes.Buffer
	w.must(gif.EncodeAll(&file, g))
	return w.upload(w.ann, file.Bytes())
}

func (w *world) loadVideo(id string) []byte {
	w.Helper()
	content, err := w.OpenVideo(w.Context(), id)
	w.must(err)
	defer content.Close()
	return testenv.Must(io.ReadAll(content))
}

// patch returns a frame of one colour that covers the columns from left to right.
func patch(left, right int, c color.Color) *image.Paletted {
	return image.NewPaletted(image.Rect(left, 0, right, 16), color.Palette{c, color.RGBA{}})
}

func TestVideoShowsTheFramesOfAGIFAsBrowsersDo(t *testing.T) {
	ffmpeg := testenv.Program(t, "ffmpeg")
	w := newWorld(t)
	restart := w.restartable(0)
	restart(ffmpeg)
	red, green := color.RGBA{200, 0, 0, 255}, color.RGBA{0, 200, 0, 255}
	blue, white := color.RGBA{0, 0, 200, 255}, color.RGBA{255, 255, 255, 255}
	m := w.uploadGIF(&gif.GIF{
		Image: []*image.Paletted{
			patch(0, 32, red), patch(0, 16, green), patch(16, 32, blue), patch(0, 32, color.RGBA{}),
		},
		Disposal: []byte{gif.DisposalNone, gif.DisposalPrevious, gif.DisposalBackground, gif.DisposalNone},
		Delay:    []int{0, 2, 50, 300}, // browsers show the first for 0.1 s
	})
	if m.Type != "image/gif" || m.VideoURL == "" || math.Abs(m.Duration-3.62) > 0.02 {
		t.Fatalf("it became %+v", m)
	}
	restart("") // a stored video needs no ffmpeg
	play := exec.CommandContext(t.Context(), ffmpeg, "-i", "-", "-fps_mode", "passthrough", "-frames:v", "4",
		"-pix_fmt", "rgb24", "-f", "rawvideo", "-")
	play.Stdin = bytes.NewReader(w.loadVideo(m.ID))
	const frame = 32 * 16 * 3
	pixels, err := play.Output()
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

func TestOnlyAnAnimatedGIFWithinTheLimitsGetsAVideo(t *testing.T) {
	ffmpeg := testenv.Program(t, "ffmpeg")
	w := newWorld(t)
	w.restartable(1_000_000)(ffmpeg)
	for _, c := range []struct {
		width, height, frames int
		want                  bool
	}{
		{32, 16, 1, false}, {33, 17, 2, true},
		{1, 1, 3000, true}, {1, 1, 3001, false},
		{1280, 720, 2, true}, {1281, 1, 2, false}, {961, 960, 2, false},
		{500, 500, 8, true}, {500, 500, 9, false},
	} {
		frame := image.NewPaletted(image.Rect(0, 0, c.width, c.height), color.Palette{color.Black})
		frames := slices.Repeat([]*image.Paletted{frame}, c.frames)
		m := w.uploadGIF(&gif.GIF{Image: frames, Delay: make([]int, c.frames)})
		if (m.VideoURL != "") != c.want || (m.Duration > 0) != c.want {
			t.Errorf("%+v became %+v", c, m)
		}
	}
}

// staysAnimated uploads a GIF that has a comment, and checks what is served at its URL.
func (w *world) staysAnimated(file []byte) social.Media {
	w.Helper()
	m := w.upload(w.ann, file)
	served := w.load(m.ID, false)
	before := testenv.Must(gif.DecodeAll(bytes.NewReader(file)))
	after := testenv.Must(gif.DecodeAll(bytes.NewReader(served)))
	if len(after.Image) < 2 || !slices.Equal(before.Delay, after.Delay) || before.LoopCount != after.LoopCount {
		w.Errorf("the delays %v became %v", before.Delay, after.Delay)
	}
	if m.Type != "image/gif" || m.PreviewURL == "" || bytes.Contains(served, []byte("at home")) {
		w.Errorf("it became %+v, or has kept its comment", m)
	}
	return m
}

// commented adds a comment to the end of a GIF.
func commented(file []byte) []byte {
	return slices.Insert(file, len(file)-1, []byte("\x21\xfe\x07at home\x00")...)
}

func TestWithoutAWorkingFFmpegAGIFStaysAGIF(t *testing.T) {
	w := newWorld(t)
	restart := w.restartable(0)
	for _, ffmpeg := range []string{"", t.TempDir() + "/removed", "false", "true"} { // the last writes nothing
		restart(ffmpeg)
		m := w.staysAnimated(commented(testenv.Must(os.ReadFile("pictures/testdata/moving.gif"))))
		if _, err := w.OpenVideo(t.Context(), m.ID); m.VideoURL != "" || social.KindOf(err) != social.NotFound {
			t.Errorf("with %q it became %+v, and its video gives %v", ffmpeg, m, err)
		}
	}
}

func TestGIFsOfOtherProgramsGetAVideoOfTheirLength(t *testing.T) {
	ffmpeg, convert := testenv.Program(t, "ffmpeg"), testenv.Program(t, "convert-im6")
	w := newWorld(t)
	w.restartable(0)(ffmpeg)
	for _, command := range [][]string{ // each lasts two seconds
		{ffmpeg, "-f", "lavfi", "-i", "testsrc=s=161x91:r=25:d=2", "-f", "gif", "-"},
		{convert, "-delay", "50", "rose:", "(", "rose:", "-flop", ")", "(", "-delay", "100", "rose:", "-flip", ")",
			"-interlace", "GIF", "-layers", "Optimize", "gif:-"},
	} {
		file := testenv.Must(exec.CommandContext(t.Context(), command[0], command[1:]...).Output())
		m := w.staysAnimated(commented(file))
		if math.Abs(m.Duration-2) > 0.02 || !bytes.Contains(w.loadVideo(m.ID), []byte("avc1")) {
			t.Errorf("the GIF of %s became %+v", command[0], m)
		}
	}
}
