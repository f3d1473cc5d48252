package pictures

import (
	"bytes"
	"context"
	"image"
	"image/png"

	"golang.org/x/image/draw"
)

// Square returns a prepared picture as a still PNG with both sides of a length. What it does not fill is transparent.
func (s *Processor) Square(ctx context.Context, p Picture, side int) (Picture, error) {
	return s.load(ctx, p.Type, bytes.NewReader(p.Data), func(data []byte) (Picture, error) {
		m, err := formats[p.Type].decode(data)
		if err != nil {
			return p, unreadable(err)
		}
		square, size := image.NewRGBA(image.Rect(0, 0, side, side)), m.Bounds().Size()
		size = size.Mul(side).Div(max(size.X, size.Y, 1))
		draw.BiLinear.Scale(square, image.Rectangle{Max: size}.Add(square.Rect.Max.Sub(size).Div(2)), m, m.Bounds(), draw.Src, nil)
		var file bytes.Buffer
		err = png.Encode(&file, square)
		return Picture{Type: PNG, Data: file.Bytes(), Width: side, Height: side}, err
	})
}
