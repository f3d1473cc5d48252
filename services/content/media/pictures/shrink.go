package pictures

import (
	"image"
	"math"

	"golang.org/x/image/draw"
)

// shrink scales an image down to fit into a square. It returns m if it already fits.
func shrink(m image.Image, side int) image.Image {
	b := m.Bounds()
	scale := float64(side) / float64(max(b.Dx(), b.Dy()))
	if scale >= 1 {
		return m
	}
	if inks, ok := m.(*image.CMYK); ok { // stays CMYK for its profile; the four channels are scaled alike
		small, _ := shrink(&image.RGBA{Pix: inks.Pix, Stride: inks.Stride, Rect: b}, side).(*image.RGBA)
		return &image.CMYK{Pix: small.Pix, Stride: small.Stride, Rect: small.Rect}
	}
	fit := func(n int) int { return max(1, int(math.Round(float64(n)*scale))) }
	small := image.NewRGBA(image.Rect(0, 0, fit(b.Dx()), fit(b.Dy())))
	if by := int(1 / scale); by > 1 {
		m = average(m, by)
	}
	draw.ApproxBiLinear.Scale(small, small.Rect, m, m.Bounds(), draw.Src, nil)
	return small
}

// average replaces each square of by × by pixels with their mean. It converts one strip of m at a
// time, because converting all of it would take much more memory than m.
func average(m image.Image, by int) image.Image {
	b := m.Bounds()
	out := image.NewRGBA(image.Rect(0, 0, (b.Dx()+by-1)/by, (b.Dy()+by-1)/by))
	strip := image.NewRGBA(image.Rect(0, 0, b.Dx(), by))
	for y := range out.Rect.Dy() {
		rows := min(by, b.Dy()-y*by)
		draw.Draw(strip, image.Rect(0, 0, b.Dx(), rows), m, b.Min.Add(image.Pt(0, y*by)), draw.Src)
		for x := range out.Rect.Dx() {
			columns := min(by, b.Dx()-x*by)
			var r, g, b, a int
			for row := range rows {
				at := row*strip.Stride + 4*x*by
				for p := strip.Pix[at : at+4*columns]; len(p) >= 4; p = p[4:] {
					r, g, b, a = r+int(p[0]), g+int(p[1]), b+int(p[2]), a+int(p[3])
				}
			}
			n := rows * columns
			copy(out.Pix[out.PixOffset(x, y):], []byte{byte(r / n), byte(g / n), byte(b / n), byte(a / n)})
		}
	}
	return out
}
