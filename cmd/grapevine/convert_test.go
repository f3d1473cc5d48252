package main

import (
	"bytes"
	"image"
	"image/color"
	"os"
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/testnet/testenv"
)

// Each file is a white image twice as wide as it is high, with a red upper left quarter and the
// word Secret in its metadata. The rotated ones are stored sideways and have a colour profile.
func TestPhoneImagesAreRotatedUprightAndStrippedOfMetadata(t *testing.T) {
	testenv.StartsProcesses(t) // not in parallel: a conversion has a time limit, and other tests would starve it
	ctx, c := t.Context(), client.New("http://"+startNode(t, executable(t)).HTTP)
	defer c.Close()
	me, err := c.SignUp(ctx, client.SignUp{Username: "ada", Password: "correct horse"})
	if err != nil {
		t.Fatal(err)
	}
	c = c.With(client.WithToken(me.Session.Token))
	for _, name := range []string{"saved.avif", "turned.avif", "turned.heic"} {
		file, err := os.ReadFile("testdata/pictures/" + name)
		if err != nil {
			t.Fatal(err)
		}
		var shown bytes.Buffer
		up, err := c.Upload(ctx, bytes.NewReader(file), "")
		if err == nil {
			err = c.LoadMedia(ctx, up.URL, &shown)
		}
		if err != nil || up.Type != "image/jpeg" || up.Width != 2*up.Height || up.BlurHash == "" {
			t.Fatalf("%s became %+v, %v", name, up, err)
		}
		if !bytes.Contains(file, []byte("Secret")) || strings.Contains(shown.String(), "Secret") {
			t.Errorf("%s still has its metadata, or had none", name)
		}
		if strings.HasPrefix(name, "turned") && !strings.Contains(shown.String(), "ICC_PROFILE") {
			t.Errorf("%s has lost its colour profile", name)
		}
		m, _, err := image.Decode(&shown)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if r, g, _, _ := m.At(4, 3).RGBA(); r < 0xb000 || g > 0x5000 {
			t.Errorf("%s: the upper left is not red", name)
		}

		huge := bytes.Clone(file)
		copy(huge[bytes.Index(huge, []byte("ispe"))+8:], "\x00\x01\x00\x00\x00\x01\x00\x00")
		for why, bad := range map[string][]byte{"65536 × 65536": huge, "damaged": file[:bytes.Index(file, []byte("mdat"))+8]} {
			if _, err := c.Upload(ctx, bytes.NewReader(bad), ""); err == nil || !strings.Contains(err.Error(), why) {
				t.Errorf("%s is not refused as %s: %v", name, why, err)
			}
		}
	}

	// Each of these is (200, 90, 60) on the left and (30, 160, 70) on the right. The upper half of
	// alpha.heic is transparent, and striped.heic has a brighter second row. limited.heic and the
	// 10-bit deep.heic use BT.709 with the limited (video) range.
	for _, name := range []string{"striped.heic", "alpha.heic", "narrow.heic", "limited.heic", "deep.heic", "cropped.avif"} {
		file, err := os.ReadFile("testdata/pictures/" + name)
		if err != nil {
			t.Fatal(err)
		}
		var shown bytes.Buffer
		up, err := c.Upload(ctx, bytes.NewReader(file), "")
		if err == nil {
			err = c.LoadMedia(ctx, up.URL, &shown)
		}
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		m, _, err := image.Decode(&shown)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for _, y := range []int{0, up.Height - 1} {
			for x, want := range map[int]color.NRGBA{0: {200, 90, 60, 255}, 3: {200, 90, 60, 255}, up.Width * 3 / 4: {30, 160, 70, 255}, up.Width - 1: {30, 160, 70, 255}} {
				if name == "alpha.heic" && y == 0 {
					want = color.NRGBA{}
				}
				got, _ := color.NRGBAModel.Convert(m.At(x, y)).(color.NRGBA)
				far := func(a, b uint8) bool { return max(a, b)-min(a, b) > 12 }
				if far(got.A, want.A) || want.A > 0 && (far(got.R, want.R) || far(got.G, want.G) || far(got.B, want.B)) {
					t.Errorf("%s has %v at (%d, %d), want %v", name, got, x, y, want)
				}
			}
		}
	}
}
