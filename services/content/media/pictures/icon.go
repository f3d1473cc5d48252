package pictures

import (
	"bytes"
	"context"
	"image"
	"image/color"
	"image/png"
	"io"
	"math"

	"golang.org/x/image/draw"

	"grapevine/services/social"
)

// The backgrounds of the light and the dark theme.
var (
	lightPage = color.NRGBA{0xff, 0xff, 0xff, 0xff}
	darkPage  = color.NRGBA{0x1e, 0x1a, 0x26, 0xff}
)

const (
	// A background hides a drawing if more than maxLost of its outline has less than minContrast with it.
	minContrast, maxLost = 2, 0.25
	// safeCircle is the diameter that every mask keeps of a maskable icon, as a share of its side.
	safeCircle = 0.8
	// margin is left on each side of a drawing that gets a background, as a share of the icon's shorter side.
	margin = 0.1
)

// Icon draws a prepared picture in a form. It waits for its turn as Prepare does.
func (s *Processor) Icon(ctx context.Context, kind string, file io.ReadSeeker, form social.IconForm) (Picture, error) {
	return s.load(ctx, kind, file, func(data []byte) (Picture, error) {
		m, err := formats[kind].decode(data)
		if err != nil {
			return Picture{}, unreadable(err)
		}
		icon := drawingOf(shrink(m, social.IconSide)).in(form)
		var encoded bytes.Buffer
		err = png.Encode(&encoded, icon)
		return Picture{Type: PNG, Data: encoded.Bytes(), Width: icon.Rect.Dx(), Height: icon.Rect.Dy()}, err
	})
}

// drawing is a picture without the transparent space around it.
type drawing struct {
	*image.NRGBA
	// isSolid is set if it fills its rectangle, as a photo does.
	isSolid bool
	// outline has the colours that touch its background.
	outline []color.NRGBA
}

func drawingOf(m image.Image) drawing {
	whole := image.NewNRGBA(m.Bounds())
	draw.Draw(whole, whole.Rect, m, whole.Rect.Min, draw.Src)
	isInk := func(x, y int) bool { return whole.NRGBAAt(x, y).A >= 0x80 }
	var d drawing
	var box image.Rectangle
	inked := 0
	for y := whole.Rect.Min.Y; y < whole.Rect.Max.Y; y++ {
		for x := whole.Rect.Min.X; x < whole.Rect.Max.X; x++ {
			if !isInk(x, y) {
				continue
			}
			inked++
			box = box.Union(image.Rect(x, y, x+1, y+1))
			if isInside := isInk(x-1, y) && isInk(x+1, y) && isInk(x, y-1) && isInk(x, y+1); !isInside {
				d.outline = append(d.outline, whole.NRGBAAt(x, y))
			}
		}
	}
	if box.Empty() {
		box = whole.Rect
	}
	d.NRGBA, d.isSolid = image.NewNRGBA(image.Rectangle{Max: box.Size()}), inked == box.Dx()*box.Dy()
	draw.Draw(d.NRGBA, d.Rect, whole, box.Min, draw.Src)
	return d
}

// lostOn returns the share of the outline that cannot be told from a background.
func (d drawing) lostOn(background color.NRGBA) float64 {
	lost, behind := 0, luminance(background)
	for _, c := range d.outline {
		if own := luminance(c); (max(own, behind)+0.05)/(min(own, behind)+0.05) < minContrast {
			lost++
		}
	}
	return float64(lost) / float64(max(len(d.outline), 1))
}

// luminance is the relative luminance of WCAG, approximately.
func luminance(c color.NRGBA) float64 {
	linear := func(v uint8) float64 { return math.Pow(float64(v)/0xff, 2.2) }
	return 0.2126*linear(c.R) + 0.7152*linear(c.G) + 0.0722*linear(c.B)
}

// background returns a colour that continues a solid drawing, or on which another can be seen.
func (d drawing) background() color.NRGBA {
	if !d.isSolid {
		if d.lostOn(darkPage) < d.lostOn(lightPage) {
			return darkPage
		}
		return lightPage
	}
	var r, g, b int
	for _, c := range d.outline {
		r, g, b = r+int(c.R), g+int(c.G), b+int(c.B)
	}
	n := len(d.outline)
	return color.NRGBA{uint8(r / n), uint8(g / n), uint8(b / n), 0xff}
}

func (d drawing) suitsBothThemes() bool {
	return d.isSolid || max(d.lostOn(lightPage), d.lostOn(darkPage)) <= maxLost
}

func (d drawing) in(form social.IconForm) *image.RGBA {
	width, height, side := float64(d.Rect.Dx()), float64(d.Rect.Dy()), float64(form.Side())
	isOnPage := form == social.IconHeading || form == social.IconTab
	hasBackground := !isOnPage || !d.suitsBothThemes()

	// The canvas is in the drawing's pixels, until it is scaled to the form's.
	canvasWidth, canvasHeight := max(width, height), max(width, height)
	switch form {
	case social.IconHeading:
		canvasWidth, canvasHeight = width, height
	case social.IconMaskable:
		diameter := math.Hypot(width, height) / safeCircle
		canvasWidth, canvasHeight = diameter, diameter
	default:
	}
	if hasBackground && !d.isSolid && form != social.IconMaskable {
		room := min(canvasWidth, canvasHeight) * 2 * margin / (1 - 2*margin)
		canvasWidth, canvasHeight = canvasWidth+room, canvasHeight+room
	}
	scale := side / max(canvasWidth, canvasHeight)
	scaled := func(w, h float64) image.Rectangle {
		return image.Rect(0, 0, max(int(math.Round(w*scale)), 1), max(int(math.Round(h*scale)), 1))
	}

	icon, place := image.NewRGBA(scaled(canvasWidth, canvasHeight)), scaled(width, height)
	if hasBackground {
		draw.Draw(icon, icon.Rect, image.NewUniform(d.background()), image.Point{}, draw.Src)
	}
	draw.CatmullRom.Scale(icon, place.Add(icon.Rect.Max.Sub(place.Max).Div(2)), d.NRGBA, d.Rect, draw.Over, nil)
	return icon
}
