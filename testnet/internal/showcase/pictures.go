package showcase

import (
	"image"
	"image/color"
	"image/draw"
	"image/jpeg"
	"io"
	"math"

	"golang.org/x/image/vector"
)

// The pictures are drawn, so that the repository needs no files and no licences for them.

// The size of a picture in pixels.
const width, height = 800, 600

type picture struct {
	image       *image.RGBA
	description string
}

func newPicture(background color.RGBA, description string) picture {
	p := picture{image.NewRGBA(image.Rect(0, 0, width, height)), description}
	draw.Draw(p.image, p.image.Rect, image.NewUniform(background), image.Point{}, draw.Src)
	return p
}

func (p picture) encode(w io.Writer) error {
	return jpeg.Encode(w, p.image, &jpeg.Options{Quality: 90})
}

func rgb(hex uint32) color.RGBA {
	return color.RGBA{uint8(hex >> 16), uint8(hex >> 8), uint8(hex), 0xff}
}

// ellipse fills an ellipse, given its centre and its radii.
func (p picture) ellipse(c color.RGBA, x, y, rx, ry int) {
	const corners = 120
	box := image.Rect(x-rx, y-ry, x+rx, y+ry).Intersect(p.image.Rect)
	shape := vector.NewRasterizer(box.Dx(), box.Dy())
	corner := func(i int) (float32, float32) {
		sin, cos := math.Sincos(2 * math.Pi * float64(i) / corners)
		return float32(x-box.Min.X) + float32(cos)*float32(rx), float32(y-box.Min.Y) + float32(sin)*float32(ry)
	}
	shape.MoveTo(corner(0))
	for i := range corners {
		shape.LineTo(corner(i + 1))
	}
	shape.Draw(p.image, box, image.NewUniform(c), image.Point{})
}

func slope() picture {
	p := newPicture(rgb(0xfbd9b5), "A sample drawing: the sun rises behind green hills with rows of vines.")
	p.ellipse(rgb(0xfce7c8), 470, 250, 190, 190)
	p.ellipse(rgb(0xf59e4b), 470, 250, 90, 90)
	p.ellipse(rgb(0xa5b98a), 120, 480, 480, 230)
	p.ellipse(rgb(0x86a568), 720, 520, 480, 240)
	p.ellipse(rgb(0x668f4e), 350, 700, 760, 330)
	for row := range 4 {
		size := 9 + 5*row
		for x := size; x < width; x += 3 * size {
			p.ellipse(rgb(0x35602f), x, 405+row*(30+6*row)+(x-350)*(x-350)/3400, size, size)
		}
	}
	return p
}

func grapes() picture {
	p := newPicture(rgb(0xefe6f7), "A sample drawing: a bunch of purple grapes under two leaves.")
	p.ellipse(rgb(0x7a5230), 400, 120, 9, 70)
	p.ellipse(rgb(0x668f4e), 310, 110, 85, 36)
	p.ellipse(rgb(0x86a568), 480, 120, 75, 32)
	for row, berries := range []int{3, 4, 3, 2, 1} {
		for i := range berries {
			x, y := 400+42*(2*i+1-berries), 195+72*row
			p.ellipse(rgb(0x4b2372), x, y, 46, 46)
			p.ellipse(rgb(0x6d38a0), x-3, y-3, 40, 40)
			p.ellipse(rgb(0xb592d8), x-16, y-17, 9, 7)
		}
	}
	return p
}
