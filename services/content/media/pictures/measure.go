package pictures

import (
	"encoding/binary"
	"image"
	"image/color"
	"io"
)

// dimensions holds the size of an image, and the memory needed per pixel to process it.
type dimensions struct {
	image.Config
	bytes int
}

// measure reads the header of a file, and seeks back to the start.
func measure(kind string, file io.ReadSeeker) (m dimensions, err error) {
	if m.Config, err = formats[kind].measure(file); err != nil {
		return m, err
	}
	switch m.ColorModel {
	case color.RGBA64Model, color.NRGBA64Model:
		m.bytes = 8
	default:
		m.bytes = 4
	}
	if kind == JPEG {
		if m.bytes, err = jpegBytes(file); err != nil {
			return m, err
		}
	}
	_, err = file.Seek(0, io.SeekStart)
	return m, err
}

// jpegBytes returns the memory needed per pixel of a JPEG: one byte per sample, doubled if the
// image is rotated, and four more if it is progressive.
func jpegBytes(file io.ReadSeeker) (int, error) {
	if _, err := file.Seek(2, io.SeekStart); err != nil {
		return 0, err
	}
	var head [4]byte // marker and length
	for {
		if _, err := io.ReadFull(file, head[:1]); err != nil {
			return 0, err
		}
		if head[0] == 0xff {
			continue // several may precede a marker
		}
		if _, err := io.ReadFull(file, head[1:3]); err != nil {
			return 0, err
		}
		marker, size := head[0], int64(binary.BigEndian.Uint16(head[1:]))-2
		const baseline, extended, progressive = 0xc0, 0xc1, 0xc2
		if marker != baseline && marker != extended && marker != progressive {
			if _, err := file.Seek(size, io.SeekCurrent); err != nil {
				return 0, err
			}
			continue
		}
		frame := make([]byte, max(size, 0))
		if _, err := io.ReadFull(file, frame); err != nil {
			return 0, err
		}
		return sampleBytes(frame, marker == progressive), nil
	}
}

// sampleBytes reads a frame header: precision, height and width, then 3 bytes per component, the
// second of which holds its sampling factors.
func sampleBytes(frame []byte, progressive bool) int {
	samples, most := 0, 1
	// Unusual subsampling is decoded to a sample of each component for every pixel.
	unusual := len(frame) == 15 && (frame[10] != 0x11 || frame[13] != 0x11)
	for i := 7; i < len(frame); i += 3 {
		n := int(frame[i]>>4) * int(frame[i]&15)
		samples, most = samples+n, max(most, n)
	}
	if unusual {
		samples, most = 3, 1
	}
	each := 2
	if progressive {
		each = 6
	}
	return max(1, (samples*each+most-1)/most)
}
