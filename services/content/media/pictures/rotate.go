package pictures

import (
	"encoding/binary"
	"image"
	"image/draw"
)

// orientation returns the orientation in EXIF data, which is in TIFF format: 1 if the image is
// upright, or another value that upright accepts.
func orientation(exif []byte) int {
	if len(exif) < 8 {
		return 1
	}
	var order binary.ByteOrder = binary.LittleEndian
	if exif[0] == 'M' {
		order = binary.BigEndian
	}
	const entry, tag = 12, 0x0112
	at := uint64(order.Uint32(exif[4:]))
	if at+2 > uint64(len(exif)) {
		return 1
	}
	// Only the first directory describes the image. The next describes its thumbnail.
	end := min(at+2+entry*uint64(order.Uint16(exif[at:])), uint64(len(exif)))
	for rest := exif[at+2 : end]; len(rest) >= entry; rest = rest[entry:] {
		if o := int(order.Uint16(rest[8:])); order.Uint16(rest) == tag && o >= 1 && o <= 8 {
			return o
		}
	}
	return 1
}

// upright rotates and mirrors an image according to its EXIF orientation, 1 to 8.
func upright(m image.Image, o int) image.Image {
	if o == 1 {
		return m
	}
	b := m.Bounds()
	w, h := b.Dx(), b.Dy()
	turned := image.Rect(0, 0, w, h)
	if o >= 5 {
		turned = image.Rect(0, 0, h, w)
	}
	turn := func(pix []byte, stride, size int) []byte { return rotatePlane(pix, stride, w, h, size, o) }
	switch m := m.(type) {
	case *image.YCbCr:
		ratio, known := rotatedRatio(m.SubsampleRatio, o)
		if !known {
			break
		}
		chroma := image.NewYCbCr(b, m.SubsampleRatio) // for its strides and sizes
		cw := chroma.CStride
		ch := len(chroma.Cb) / max(cw, 1)
		out := &image.YCbCr{Y: turn(m.Y, m.YStride, 1), YStride: turned.Dx(), SubsampleRatio: ratio, Rect: turned, CStride: cw}
		if o >= 5 {
			out.CStride = ch
		}
		out.Cb, out.Cr = rotatePlane(m.Cb, m.CStride, cw, ch, 1, o), rotatePlane(m.Cr, m.CStride, cw, ch, 1, o)
		return out
	case *image.Gray:
		return &image.Gray{Pix: turn(m.Pix, m.Stride, 1), Stride: turned.Dx(), Rect: turned}
	case *image.Paletted:
		return &image.Paletted{Pix: turn(m.Pix, m.Stride, 1), Stride: turned.Dx(), Rect: turned, Palette: m.Palette}
	case *image.NRGBA64:
		return &image.NRGBA64{Pix: turn(m.Pix, m.Stride, 8), Stride: 8 * turned.Dx(), Rect: turned}
	case *image.RGBA64:
		return &image.RGBA64{Pix: turn(m.Pix, m.Stride, 8), Stride: 8 * turned.Dx(), Rect: turned}
	case *image.CMYK:
		return &image.CMYK{Pix: turn(m.Pix, m.Stride, 4), Stride: 4 * turned.Dx(), Rect: turned}
	case *image.RGBA:
		return &image.RGBA{Pix: turn(m.Pix, m.Stride, 4), Stride: 4 * turned.Dx(), Rect: turned}
	case *image.NRGBA:
		return &image.NRGBA{Pix: turn(m.Pix, m.Stride, 4), Stride: 4 * turned.Dx(), Rect: turned}
	}
	plain := image.NewNRGBA(image.Rect(0, 0, w, h))
	draw.Draw(plain, plain.Rect, m, b.Min, draw.Src)
	return upright(plain, o)
}

// rotatedRatio returns the chroma subsampling of an image after rotation.
func rotatedRatio(r image.YCbCrSubsampleRatio, o int) (turned image.YCbCrSubsampleRatio, known bool) {
	switch r {
	case image.YCbCrSubsampleRatio444, image.YCbCrSubsampleRatio420:
		return r, true
	case image.YCbCrSubsampleRatio422:
		if o >= 5 {
			return image.YCbCrSubsampleRatio440, true
		}
		return r, true
	case image.YCbCrSubsampleRatio440:
		if o >= 5 {
			return image.YCbCrSubsampleRatio422, true
		}
		return r, true
	}
	return r, o < 5
}

// rotatePlane rotates w × h pixels of size bytes each.
func rotatePlane(pix []byte, stride, w, h, size, o int) []byte {
	// The destination of the first pixel, and the offsets to the next pixel in its row and in its
	// column.
	to := [...][3]int{
		2: {w - 1, -1, w}, 3: {w*h - 1, -1, -w}, 4: {w * (h - 1), 1, -w},
		5: {0, h, 1}, 6: {h - 1, h, -1}, 7: {w*h - 1, -h, -1}, 8: {h * (w - 1), -h, 1},
	}[o]
	out := make([]byte, w*h*size)
	for y := range h {
		row, at := pix[y*stride:], (to[0]+y*to[2])*size
		for x := 0; x < w*size; x += size {
			copy(out[at:at+size], row[x:x+size])
			at += to[1] * size
		}
	}
	return out
}
