package pictures

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"io"
	"math"
	"slices"
)

// cleaned is an image file without metadata: location, time, camera, software, thumbnails and
// comments. Colour information is kept.
type cleaned struct {
	data        []byte
	orientation int // see upright
	space       colourSpace
	frames      int // of a GIF
}

// clean removes the metadata from a file. It returns nil if the file cannot be parsed to its end.
func clean(kind string, file []byte) *cleaned {
	c := &cleaned{data: make([]byte, 0, len(file)), orientation: 1}
	whole := false
	switch kind {
	case JPEG:
		whole = c.jpeg(file)
	case PNG:
		whole = c.png(file)
	case GIF:
		whole = c.gif(file)
	case WebP:
		whole = c.webp(file)
	}
	if !whole {
		return nil
	}
	return c
}

func (c *cleaned) keep(b []byte) { c.data = append(c.data, b...) }

// jpeg keeps the segments that belong to the image, and stops at its end, because phones append a
// second image or a video.
func (c *cleaned) jpeg(b []byte) bool {
	const restart, end, app, comment = 0xd0, 0xd9, 0xe0, 0xfe
	c.keep(b[:2])
	for i := 2; ; {
		from := i
		for ; i+1 < len(b) && (b[i] != 0xff || b[i+1] <= 1 || b[i+1] == 0xff || b[i+1]&^7 == restart); i++ {
		}
		c.keep(b[from:min(i, len(b))])
		if i+1 >= len(b) || b[i+1] == end {
			c.keep([]byte{0xff, end})
			return true
		}
		if i+4 > len(b) {
			return false
		}
		size := 2 + int(binary.BigEndian.Uint16(b[i+2:]))
		if i+size > len(b) {
			return false
		}
		segment, marker := b[i:i+size], b[i+1]
		i += size
		hasID := func(id string) bool { return bytes.HasPrefix(segment[4:], []byte(id)) }
		switch {
		case marker == app+1 && hasID("Exif\x00\x00"):
			c.orientation = orientation(segment[10:])
		case marker == app+2 && hasID("ICC_PROFILE\x00"):
			c.space.profile = append(c.space.profile, segment[min(18, size):]...) // skip the sequence number
			c.keep(segment)
		case marker == app && hasID("JFIF\x00") && size == 18, marker == app+14 && hasID("Adobe"),
			marker < app, marker > app+15 && marker != comment:
			c.keep(segment)
		}
	}
}

// pngChunks lists the chunks that affect the appearance of the image or its animation.
var pngChunks = []string{
	"IHDR", "PLTE", "IDAT", "IEND", "tRNS", "gAMA", "cHRM", "sRGB", "iCCP", "cICP", "mDCV", "cLLI", "sBIT", "pHYs", "bKGD", "acTL", "fcTL", "fdAT",
}

func (c *cleaned) png(b []byte) bool {
	const signature, frame = 8, 12 // frame: length, type and checksum
	c.keep(b[:signature])
	chunks := map[string][]byte{}
	for b = b[signature:]; len(b) >= frame; {
		size := uint64(binary.BigEndian.Uint32(b)) + frame
		if size > uint64(len(b)) {
			return false
		}
		kind := string(b[4:8])
		if kind == "eXIf" {
			c.orientation = orientation(b[8 : size-4])
		}
		if slices.Contains(pngChunks, kind) {
			c.keep(b[:size])
			chunks[kind] = b[8 : size-4]
		}
		if kind == "IEND" {
			c.space = pngSpace(chunks)
			return true
		}
		b = b[size:]
	}
	return false
}

// pngSpace returns the colour space that the chunks of a PNG give, in the order of their precedence.
func pngSpace(chunks map[string][]byte) (space colourSpace) {
	if codes := chunks["cICP"]; len(codes) == 4 {
		return codedSpace(uint16(codes[0]), uint16(codes[1]))
	}
	if _, packed, ok := bytes.Cut(chunks["iCCP"], []byte{0, 0}); ok { // skip the name and the compression method
		if r, err := zlib.NewReader(bytes.NewReader(packed)); err == nil {
			if profile, err := io.ReadAll(io.LimitReader(r, maxProfile+1)); err == nil {
				return colourSpace{profile: profile}
			}
		}
	}
	if chunks["sRGB"] != nil {
		return space
	}
	// Many programs describe sRGB with these two chunks, so values close to sRGB are treated as
	// sRGB.
	const unit = 100_000
	if f := fields(chunks["gAMA"]); len(f) == 4 {
		if g := unit / float64(f.next(4)); g < 10 && math.Abs(g-2.2) > 0.05 {
			space.transfer = gamma(g)
		}
	}
	if f := fields(chunks["cHRM"]); len(f) == 32 {
		var p primaries
		for i := range p {
			p[i] = [2]float64{float64(f.next(4)) / unit, float64(f.next(4)) / unit}
			if math.Hypot(p[i][0]-srgb[i][0], p[i][1]-srgb[i][1]) > 0.005 {
				space.primaries = &p
			}
		}
	}
	return space
}

// gif removes comments and application extensions, except for an animation's loop count.
func (c *cleaned) gif(b []byte) bool {
	const extension, picture, end = 0x21, 0x2c, 0x3b
	table := func(flags byte) int { // the size of a colour table
		if flags&0x80 == 0 {
			return 0
		}
		return 3 << (flags&7 + 1)
	}
	if len(b) < 13 {
		return false
	}
	size := 13 + table(b[10])
	for kept := true; size <= len(b); {
		if kept {
			c.keep(b[:size])
		}
		if b = b[size:]; len(b) < 2 || b[0] == end {
			c.keep([]byte{end})
			return true
		}
		switch b[0] {
		case extension:
			program := string(b[min(3, len(b)):min(14, len(b))])
			kept = b[1] != 0xfe && (b[1] != 0xff || program == "NETSCAPE2.0" || program == "ANIMEXTS1.0")
			size = 2
		case picture:
			if len(b) < 10 {
				return false
			}
			kept, size = true, 10+table(b[9])+1
			c.frames++
		default:
			return false
		}
		for size < len(b) && b[size] != 0 { // blocks of data
			size += 1 + int(b[size])
		}
		size++
	}
	return false
}

func (c *cleaned) webp(b []byte) bool {
	whole := false
	for _, chunk := range webpChunks(b) {
		switch chunk.id {
		case "EXIF":
			c.orientation = orientation(bytes.TrimPrefix(chunk.data, []byte("Exif\x00\x00")))
		case "VP8X":
			const exif, xmp = 8, 4
			flags := slices.Clone(chunk.data)
			flags[0] &^= exif | xmp
			c.data = appendChunk(c.data, chunk.id, flags)
		case "ICCP":
			c.space.profile = chunk.data
			fallthrough
		case "VP8 ", "VP8L", "ALPH", "ANIM", "ANMF":
			c.data = appendChunk(c.data, chunk.id, chunk.data)
			whole = whole || chunk.id == "VP8 " || chunk.id == "VP8L" || chunk.id == "ANMF"
		}
	}
	c.data = riff(c.data)
	return whole
}

// chunk is a part of a WebP file.
type chunk struct {
	id   string
	data []byte
}

// webpChunks returns the complete, non-empty chunks of a WebP file.
func webpChunks(b []byte) []chunk { return chunksOf(b[min(12, len(b)):]) }

func chunksOf(b []byte) (all []chunk) {
	for len(b) > 8 {
		size := uint64(binary.LittleEndian.Uint32(b[4:]))
		if size == 0 || size+8 > uint64(len(b)) {
			break
		}
		all = append(all, chunk{string(b[:4]), b[8 : 8+size]})
		b = b[min(8+size+size&1, uint64(len(b))):]
	}
	return all
}

func appendChunk(b []byte, id string, data []byte) []byte {
	b = binary.LittleEndian.AppendUint32(append(b, id...), uint32(len(data)))
	if b = append(b, data...); len(data)&1 != 0 {
		b = append(b, 0)
	}
	return b
}

// riff wraps chunks in a WebP file.
func riff(chunks []byte) []byte {
	return append(binary.LittleEndian.AppendUint32([]byte("RIFF"), uint32(len(chunks)+4)), append([]byte("WEBP"), chunks...)...)
}
