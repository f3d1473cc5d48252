package pictures_test

import (
	"bytes"
	"image"
	"image/jpeg"
	"os"
	"path/filepath"
	"testing"

	"github.com/gabriel-vasile/mimetype"

	"grapevine/services/content/media/pictures"
	"grapevine/services/social"
)

// Each file in testdata is a white image of 32 × 16 pixels, red in its upper left quarter and
// green in the lower right. They are saved as phones and programs save them: rotated or animated,
// and with the word Secret in their metadata.
func TestPicturesComeOutUprightAndWithoutMetadata(t *testing.T) {
	t.Parallel()
	processor := pictures.New(10_000)
	files, err := filepath.Glob("testdata/*.*")
	if err != nil || len(files) < 8 {
		t.Fatalf("%d files, %v", len(files), err)
	}
	for _, name := range files {
		file, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		p, err := processor.Prepare(t.Context(), mimetype.Detect(file).String(), bytes.NewReader(file), 0)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if !bytes.Contains(file, []byte("Secret")) || bytes.Contains(p.Data, []byte("Secret")) {
			t.Errorf("%s still has its metadata, or had none", name)
		}
		shown := p.Data
		if filepath.Base(name) == "moving.webp" {
			continue // no library here reads it; a browser does
		}
		m, _, err := image.Decode(bytes.NewReader(shown))
		if err != nil || m.Bounds().Dx() != 32 || m.Bounds().Dy() != 16 || p.Width != 32 || p.Height != 16 {
			t.Errorf("%s became %d × %d, %v", name, p.Width, p.Height, err)
			continue
		}
		if r, g, _, _ := m.At(4, 3).RGBA(); r < 0xb000 || g > 0x5000 {
			t.Errorf("%s: the upper left is not red", name)
		}
		if r, g, _, _ := m.At(28, 13).RGBA(); r > 0x5000 || g < 0x6000 {
			t.Errorf("%s: the lower right is not green", name)
		}
	}
}

func TestOversizedImageIsRejectedFromItsHeader(t *testing.T) {
	t.Parallel()
	bomb := []byte("\x89PNG\r\n\x1a\n\x00\x00\x00\rIHDR\x00\x00\xff\xff\x00\x00\xff\xff\x08\x06\x00\x00\x00\xb6\x05\xd9\x50")
	_, err := pictures.New(50_000_000).Prepare(t.Context(), pictures.PNG, bytes.NewReader(bomb), 0)
	if social.KindOf(err) != social.Invalid || !bytes.Contains([]byte(err.Error()), []byte("65535 × 65535")) {
		t.Errorf("4 billion pixels: %v", err)
	}
}

// Measures the time and memory of an upload of the largest size that many phones produce.
func BenchmarkAPhotoOf48Megapixels(b *testing.B) {
	m := image.NewYCbCr(image.Rect(0, 0, 8000, 6000), image.YCbCrSubsampleRatio420)
	for i := range m.Y {
		m.Y[i] = byte(i%8000/32 + i/8000/16) // no flat areas, which would decode faster
	}
	var photo bytes.Buffer
	if err := jpeg.Encode(&photo, m, nil); err != nil {
		b.Fatal(err)
	}
	processor := pictures.New(50_000_000)
	b.ReportAllocs()
	for b.Loop() {
		if _, err := processor.Prepare(b.Context(), pictures.JPEG, bytes.NewReader(photo.Bytes()), 0); err != nil {
			b.Fatal(err)
		}
	}
}

// FuzzPrepare looks for files that crash the process, and for results that cannot be decoded.
func FuzzPrepare(f *testing.F) {
	files, _ := filepath.Glob("testdata/*.*")
	for _, name := range files {
		file, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(file)
	}
	processor := pictures.New(10_000)
	f.Fuzz(func(t *testing.T, file []byte) {
		kind := mimetype.Detect(file).String()
		if !pictures.Supports(kind) {
			return
		}
		p, err := processor.Prepare(t.Context(), kind, bytes.NewReader(file), 0)
		if err != nil {
			return
		}
		if again, err := processor.Prepare(t.Context(), p.Type, bytes.NewReader(p.Data), 0); err != nil || again.Width != p.Width || again.Height != p.Height {
			t.Errorf("%d × %d pixels became %d × %d when they were prepared again, %v", p.Width, p.Height, again.Width, again.Height, err)
		}
	})
}
