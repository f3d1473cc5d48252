package pictures_test

import (
	"bytes"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"math"
	"testing"

	"grapevine/services/content/media/pictures"
	"grapevine/services/social"
)

var (
	blackInk  = color.NRGBA{0, 0, 0, 0xff}
	whiteInk  = color.NRGBA{0xff, 0xff, 0xff, 0xff}
	orangeInk = color.NRGBA{0xd0, 0x60, 0x10, 0xff}
	iconForms = []social.IconForm{
		social.IconHeading, social.IconTab, social.IconSmall, social.IconLarge, social.IconMaskable,
	}
)

// framed returns a frame with something else inside it, in the middle of a transparent square.
func framed(width, height int, frame, inside color.NRGBA) image.Image {
	m := image.NewNRGBA(image.Rect(0, 0, 400, 400))
	box := image.Rect(0, 0, width, height).Add(image.Pt(200-width/2, 200-height/2))
	draw.Draw(m, box, image.NewUniform(frame), image.Point{}, draw.Src)
	draw.Draw(m, box.Inset(min(width, height)/4), image.NewUniform(inside), image.Point{}, draw.Src)
	return m
}

func iconOf(t *testing.T, m image.Image, form social.IconForm) *image.NRGBA {
	t.Helper()
	var file bytes.Buffer
	if err := png.Encode(&file, m); err != nil {
		t.Fatal(err)
	}
	p, err := pictures.New(1<<20).Icon(t.Context(), pictures.PNG, bytes.NewReader(file.Bytes()), form)
	if err != nil {
		t.Fatal(err)
	}
	decoded, err := png.Decode(bytes.NewReader(p.Data))
	if err != nil {
		t.Fatal(err)
	}
	icon := image.NewNRGBA(decoded.Bounds())
	draw.Draw(icon, icon.Rect, decoded, image.Point{}, draw.Src)
	return icon
}

func TestAnIconOfAnyShapeHasItsSizeAndIsOpaqueOnHomeScreens(t *testing.T) {
	t.Parallel()
	for name, m := range map[string]image.Image{
		"wide": framed(300, 60, orangeInk, color.NRGBA{}), "tall": framed(40, 400, orangeInk, whiteInk),
		"a line": framed(400, 1, blackInk, blackInk), "a dot": image.NewGray(image.Rect(0, 0, 1, 1)),
		"empty": framed(0, 0, blackInk, blackInk),
	} {
		for _, form := range iconForms {
			icon := iconOf(t, m, form)
			size := icon.Rect.Size()
			if max(size.X, size.Y) != form.Side() || form != social.IconHeading && size.X != size.Y {
				t.Errorf("%s as %s has the size %v", name, form, size)
			}
			if form != social.IconHeading && form != social.IconTab && !icon.Opaque() {
				t.Errorf("%s as %s is transparent", name, form)
			}
		}
	}
}

func TestADrawingGetsABackgroundOnlyIfAThemeWouldHideIt(t *testing.T) {
	t.Parallel()
	for ink, want := range map[color.NRGBA]color.NRGBA{
		blackInk: whiteInk, whiteInk: {0x1e, 0x1a, 0x26, 0xff}, orangeInk: {},
	} {
		for _, form := range []social.IconForm{social.IconHeading, social.IconTab} {
			icon := iconOf(t, framed(200, 100, ink, color.NRGBA{}), form)
			if got := icon.NRGBAAt(icon.Rect.Dx()/2, icon.Rect.Dy()/2); got != want {
				t.Errorf("%v as %s is on %v, want %v", ink, form, got, want)
			}
		}
	}
}

func TestAHeadingLosesThePaddingOfASquareIcon(t *testing.T) {
	t.Parallel()
	if size := iconOf(t, framed(300, 100, orangeInk, whiteInk), social.IconHeading).Rect.Size(); size.X != 3*size.Y {
		t.Errorf("its size is %v", size)
	}
}

func TestASolidPictureIsContinuedInTheColourOfItsEdge(t *testing.T) {
	t.Parallel()
	for _, form := range []social.IconForm{social.IconLarge, social.IconMaskable} {
		if got := iconOf(t, framed(300, 100, orangeInk, whiteInk), form).NRGBAAt(0, 0); got != orangeInk {
			t.Errorf("the corner of %s is %v", form, got)
		}
	}
}

func TestNoMaskCutsAMaskableIcon(t *testing.T) {
	t.Parallel()
	for _, height := range []int{400, 50} {
		icon, farthest := iconOf(t, framed(400, height, blackInk, color.NRGBA{}), social.IconMaskable), 0.0
		for y := range icon.Rect.Dy() {
			for x := range icon.Rect.Dx() {
				if icon.NRGBAAt(x, y) != whiteInk {
					farthest = max(farthest, math.Hypot(float64(x)-255.5, float64(y)-255.5))
				}
			}
		}
		if radius := 0.4 * 512; farthest > radius+1 || farthest < radius-5 {
			t.Errorf("a drawing of height %d reaches %.0f pixels from the centre, want %.0f", height, farthest, radius)
		}
	}
}
