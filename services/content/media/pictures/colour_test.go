package pictures_test

import (
	"bytes"
	"encoding/binary"
	"image"
	"image/color"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/bbrks/go-blurhash"
	"github.com/gabriel-vasile/mimetype"

	"grapevine/services/content/media/pictures"
	"grapevine/testnet/testenv"
)

// The test images are brick red on the left and nearly black on the right.
var brick, dark = color.NRGBA{200, 90, 60, 255}, color.NRGBA{20, 20, 20, 255}

func near(a, b color.Color) bool {
	p, _ := color.NRGBAModel.Convert(a).(color.NRGBA)
	q, _ := color.NRGBAModel.Convert(b).(color.NRGBA)
	apart := func(a, b uint8) uint8 { return max(a, b) - min(a, b) }
	return max(apart(p.R, q.R), apart(p.G, q.G), apart(p.B, q.B), apart(p.A, q.A)) <= 6
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func prepare(t *testing.T, file []byte, side int) pictures.Picture {
	t.Helper()
	p, err := pictures.New(1_000_000).Prepare(t.Context(), mimetype.Detect(file).String(), bytes.NewReader(file), side)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func pixels(file []byte) image.Image {
	m, _, err := image.Decode(bytes.NewReader(file))
	return must(m, err)
}

// Each image has 32 × 16 pixels. In files named frame, that is the size of the first frame, at
// (16, 8) on a canvas of 64 × 32.
func TestAnAvatarLooksLikeTheUpload(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"lossy.webp", "subsampled.jpg", "cmyk.jpg", "linear.png", "frame.gif", "frame.webp"} {
		file := must(os.ReadFile("testdata/looks/" + name))
		size, at := image.Pt(32, 16), image.Point{}
		if strings.HasPrefix(name, "frame") {
			size, at = image.Pt(64, 32), image.Pt(16, 8)
		}
		if p := prepare(t, file, 0); image.Pt(p.Width, p.Height) != size {
			t.Errorf("%s is called %d × %d", name, p.Width, p.Height)
		}
		m := pixels(prepare(t, file, 400).Data)
		if left, right := m.At(at.X+6, at.Y+8), m.At(at.X+26, at.Y+8); !near(left, brick) || !near(right, dark) {
			t.Errorf("%s shows %v and %v", name, left, right)
		}
		if at.X > 0 && !near(m.At(2, 2), color.Transparent) {
			t.Errorf("the canvas of %s is %v", name, m.At(2, 2))
		}
	}
}

// profile returns an ICC profile of RGB or GRAY with a gamma, and the primaries of sRGB.
func profile(space string, gamma float64) []byte {
	be := binary.BigEndian
	xyz := func(v ...float64) []byte {
		b := []byte("XYZ \x00\x00\x00\x00")
		for _, f := range v {
			b = be.AppendUint32(b, uint32(f*65536+0.5))
		}
		return b
	}
	curve := be.AppendUint32([]byte("curv\x00\x00\x00\x00\x00\x00\x00\x01"), uint32(gamma*256)<<16)
	white := xyz(0.9642, 1, 0.8249)
	names := []string{"wtpt", "kTRC", "rTRC", "gTRC", "bTRC", "rXYZ", "gXYZ", "bXYZ"}
	tags := [][]byte{white, curve, curve, curve, curve, xyz(0.4361, 0.2225, 0.0139), xyz(0.3851, 0.7169, 0.0971), xyz(0.1431, 0.0606, 0.7141)}
	var header [128]byte
	copy(header[8:], "\x02\x10\x00\x00mntr"+space+"XYZ ")
	copy(header[36:], "acsp")
	copy(header[68:], white[8:])
	b := be.AppendUint32(header[:], uint32(len(tags)))
	at := len(b) + 12*len(tags)
	for i, tag := range tags {
		b = be.AppendUint32(be.AppendUint32(append(b, names[i]...), uint32(at)), uint32(len(tag)))
		at += len(tag)
	}
	b = append(b, slices.Concat(tags...)...)
	be.PutUint32(b, uint32(len(b)))
	return b
}

// withProfile returns a JPEG with an ICC profile.
func withProfile(file, profile []byte) []byte {
	content := append([]byte("ICC_PROFILE\x00\x01\x01"), profile...)
	return slices.Concat(file[:2], binary.BigEndian.AppendUint16([]byte{0xff, 0xe2}, uint16(len(content)+2)), content, file[2:])
}

func TestICCProfileIsKeptAndAppliedToBlurHash(t *testing.T) {
	t.Parallel()
	plain, linear := must(os.ReadFile("testdata/looks/subsampled.jpg")), profile("RGB ", 1)
	p := prepare(t, withProfile(plain, linear), 400)
	if !bytes.Contains(p.Data, linear) {
		t.Error("the avatar has lost the profile")
	}
	green := func(hash string) uint32 {
		_, g, _, _ := must(blurhash.Decode(hash, 8, 8, 1)).At(4, 4).RGBA()
		return g >> 8
	}
	if with, without := green(p.BlurHash), green(prepare(t, plain, 400).BlurHash); with < without+40 {
		t.Errorf("the BlurHash has a green of %d in linear light, and %d in sRGB", with, without)
	}
	// A profile that claims billions of tags, or of points in a curve, is ignored.
	for _, at := range []int{128, bytes.LastIndex(linear, []byte("curv")) + 8} {
		lying := bytes.Clone(linear)
		copy(lying[at:], "\xff\xff\xff\xff")
		if got, want := prepare(t, withProfile(plain, lying), 400).BlurHash, prepare(t, plain, 400).BlurHash; got != want {
			t.Errorf("a damaged profile makes the BlurHash %s, not %s", got, want)
		}
	}
}

// ImageMagick creates each upload, and reports the sRGB colours of the upload, its preview and its
// avatar.
func TestAnIndependentDecoderSeesTheSameColours(t *testing.T) {
	t.Parallel()
	magick := testenv.Program(t, "convert-im6")
	dir := t.TempDir()
	for name, p := range map[string][]byte{"screen.icc": profile("RGB ", 2.2), "rgb.icc": profile("RGB ", 1.4), "grey.icc": profile("GRAY", 1.4)} {
		if err := os.WriteFile(filepath.Join(dir, name), p, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	convert := func(in []byte, args string) []byte {
		cmd := exec.CommandContext(t.Context(), magick, strings.Fields(args)...)
		cmd.Dir, cmd.Stdin = dir, bytes.NewReader(in)
		return must(cmd.Output())
	}
	look := func(file []byte) color.Color {
		return pixels(convert(file, "- -profile screen.icc -alpha set -scale 1x1! -strip png32:-")).At(0, 0) // without -alpha, a grey image gets random opacity
	}
	const translucent = "-alpha set -channel A -evaluate set 60% +channel "
	for _, args := range []string{
		"-profile rgb.icc png24:-", "-profile rgb.icc png48:-", "-profile rgb.icc webp:-", "-profile rgb.icc jpg:-",
		translucent + "-profile rgb.icc png32:-", translucent + "-profile rgb.icc webp:-",
		"-colorspace gray -profile grey.icc jpg:-", "-colorspace gray -profile grey.icc png:-", "gif:-",
	} {
		file := convert(nil, "-size 900x16 xc:rgb(200,130,110) "+args)
		want := look(file)
		for name, made := range map[string][]byte{"preview": prepare(t, file, 0).Preview, "avatar": prepare(t, file, 400).Data} {
			if got := look(made); !near(got, want) {
				t.Errorf("%s: the %s is %v, the upload %v", args, name, got, want)
			}
		}
	}
}
