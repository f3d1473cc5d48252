package pictures

import (
	"bytes"
	"errors"
	"image"
	"image/draw"
	"image/gif"
	"image/jpeg"
	"image/png"
	"io"

	oddjpeg "github.com/kovidgoyal/imaging/jpeg"
	"golang.org/x/image/webp"
)

// formats holds the decoders that run inside the node. With image.Decode, a file could select any
// decoder linked into the program. For an animation, decode returns the first frame on the full
// canvas.
var formats = map[string]struct {
	measure func(io.Reader) (image.Config, error)
	decode  func(file []byte) (image.Image, error)
}{
	JPEG: {oddjpeg.DecodeConfig, decodeJPEG}, PNG: {png.DecodeConfig, decodePNG},
	GIF: {gif.DecodeConfig, decodeGIF}, WebP: {webp.DecodeConfig, decodeWebP},
}

func decodeJPEG(file []byte) (image.Image, error) {
	m, err := jpeg.Decode(bytes.NewReader(file))
	if errors.As(err, new(jpeg.UnsupportedError)) { // the standard library reads only the usual chroma subsampling
		return oddjpeg.Decode(bytes.NewReader(file))
	}
	return m, err
}

// isUnsupported reports whether err means that the file is valid but no decoder supports it.
func isUnsupported(err error) bool { return errors.As(err, new(oddjpeg.UnsupportedError)) }

func decodePNG(file []byte) (image.Image, error) { return png.Decode(bytes.NewReader(file)) }

func decodeGIF(file []byte) (image.Image, error) {
	canvas, err := gif.DecodeConfig(bytes.NewReader(file))
	if err != nil {
		return nil, err
	}
	frame, err := gif.Decode(bytes.NewReader(file))
	if err != nil {
		return nil, err
	}
	return onCanvas(frame, frame.Bounds().Min, canvas)
}

func decodeWebP(file []byte) (image.Image, error) {
	canvas, err := webp.DecodeConfig(bytes.NewReader(file))
	if err != nil {
		return nil, err
	}
	still, at := firstFrame(file)
	// Memory was reserved for the canvas, so a frame is measured before it is decoded.
	if size, err := webp.DecodeConfig(bytes.NewReader(still)); err == nil && (size.Width > canvas.Width || size.Height > canvas.Height) {
		return nil, errOutsideCanvas
	}
	frame, err := webp.Decode(bytes.NewReader(still))
	if err != nil {
		return nil, err
	}
	switch m := frame.(type) {
	case *image.YCbCr:
		expandRange(m)
	case *image.NYCbCrA:
		expandRange(&m.YCbCr)
	}
	return onCanvas(frame, at, canvas)
}

// firstFrame returns the first frame of a WebP file as a separate file, and its position on the
// canvas.
func firstFrame(file []byte) (still []byte, at image.Point) {
	const hasAlpha = 0x10
	chunks := webpChunks(file)
	if len(chunks) == 0 || chunks[0].id != "VP8X" || len(chunks[0].data) != 10 {
		return file, at
	}
	extended := make([]byte, 10) // flags, then the size: 3 bytes each, as in a frame
	copy(extended[4:], chunks[0].data[4:])
	for _, c := range chunks {
		if b := c.data; c.id == "ANMF" && len(b) >= webpFrameHeader {
			at = image.Pt(int(b[0])|int(b[1])<<8|int(b[2])<<16, int(b[3])|int(b[4])<<8|int(b[5])<<16).Mul(2)
			copy(extended[4:], b[6:12])
			chunks = chunksOf(b[webpFrameHeader:])
			break
		}
	}
	var parts []byte
	for _, c := range chunks {
		switch c.id {
		case "ALPH":
			extended[0] = hasAlpha
			fallthrough
		case "VP8 ", "VP8L":
			parts = appendChunk(parts, c.id, c.data)
		}
	}
	return riff(append(appendChunk(nil, "VP8X", extended), parts...)), at
}

var errOutsideCanvas = errors.New("its first frame is larger than the image")

// onCanvas draws a frame at its position on a transparent canvas, as browsers do.
func onCanvas(frame image.Image, at image.Point, canvas image.Config) (image.Image, error) {
	whole, b := image.Rect(0, 0, canvas.Width, canvas.Height), frame.Bounds()
	place := image.Rectangle{at, at.Add(b.Size())}
	if place == whole {
		return frame, nil
	}
	if !place.In(whole) {
		return nil, errOutsideCanvas
	}
	m := image.NewRGBA(whole)
	draw.Draw(m, place, frame, b.Min, draw.Src)
	return m, nil
}

// expandRange converts samples from the limited video range (16 to 235), which lossy WebP uses, to
// the full range that image.YCbCr assumes.
func expandRange(m *image.YCbCr) {
	var luma, chroma [256]uint8
	for v := range 256 {
		luma[v], chroma[v] = toByte(float64(v-16)*255/219), toByte(float64(v-128)*255/224+128)
	}
	for i, v := range m.Y {
		m.Y[i] = luma[v]
	}
	for i := range m.Cb {
		m.Cb[i], m.Cr[i] = chroma[m.Cb[i]], chroma[m.Cr[i]]
	}
}
