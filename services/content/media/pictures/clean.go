package pictures

import (
	"bytes"
	"cmp"
	"compress/zlib"
	"encoding/binary"
	"hash/crc32"
	"io"
	"math"
	"slices"
)

// cleaned is an image file with only what is needed to display it: its pixels, colours and animation.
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
	const restart, end, scan, app, adobeSize = 0xd0, 0xd9, 0xda, 0xe0, 16
	c.keep(b[:2])
	var coding jpegCoding
	var scanHeader []byte // if that is the last segment
	profileAt := 0
	for i := 2; ; {
		from := i
		for ; i+1 < len(b) && (b[i] != 0xff || b[i+1] <= 1 || b[i+1] == 0xff || b[i+1]&^7 == restart); i++ {
		}
		if scanHeader != nil {
			c.keep(coding.trim(scanHeader, b[from:min(i, len(b))]))
		}
		if i+1 >= len(b) || b[i+1] == end {
			c.space.profile = cleanProfile(c.space.profile)
			c.data = append(slices.Insert(c.data, profileAt, jpegProfile(c.space.profile)...), 0xff, end)
			return true
		}
		if i+4 > len(b) {
			return false
		}
		size := 2 + int(binary.BigEndian.Uint16(b[i+2:]))
		if size < 4 || i+size > len(b) {
			return false
		}
		segment, marker := b[i:i+size], b[i+1]
		if i, scanHeader = i+size, nil; marker == scan {
			scanHeader = segment[4:]
		}
		coding.note(marker, segment[4:])
		hasID := func(id string) bool { return bytes.HasPrefix(segment[4:], []byte(id)) }
		switch {
		case marker == app+1 && hasID("Exif\x00\x00"):
			c.orientation = orientation(segment[10:])
		case marker == app+2 && hasID("ICC_PROFILE\x00"):
			c.space.profile = append(c.space.profile, segment[min(18, size):]...) // skip the sequence number
			profileAt = cmp.Or(profileAt, len(c.data))
		case marker == app+14 && hasID("Adobe") && size >= adobeSize:
			c.keep(append([]byte{0xff, marker, 0, adobeSize - 2}, segment[4:adobeSize]...))
		case marker == app && hasID("JFIF\x00") && size == 18, slices.Contains(jpegMarkers, marker):
			c.keep(segment)
		}
	}
}

// jpegMarkers begin the three kinds of frame that browsers decode, and the segments with Huffman tables, a scan,
// quantization tables and the restart interval.
var jpegMarkers = []byte{0xc0, 0xc1, 0xc2, 0xc4, 0xda, 0xdb, 0xdd}

// pngChunks has the maximum sizes of the chunks that affect the appearance of the image or its animation.
var pngChunks = map[string]int{
	"IHDR": 13, "PLTE": 768, "tRNS": 256, "IEND": 0, "IDAT": math.MaxInt, "fdAT": math.MaxInt, "acTL": 8, "fcTL": 26,
	"iCCP": maxProfile, "gAMA": 4, "cHRM": 32, "sRGB": 1, "cICP": 4, "mDCV": 24, "cLLI": 8, "sBIT": 4, "pHYs": 9,
	"bKGD": 6,
}

// png needs a file that has been decoded, since that limits what its pixels inflate to.
func (c *cleaned) png(b []byte) bool {
	const signature = 8
	all := pngChunksOf(b[signature:])
	c.keep(b[:signature])
	first, pixelsLeft := map[string][]byte{}, compressedSize(all)
	for _, chunk := range all {
		id, data := chunk.id, chunk.data
		_, isRepeated := first[id]
		switch most, isNeeded := pngChunks[id]; {
		case id == "eXIf":
			c.orientation = orientation(data)
			continue
		case !isNeeded || len(data) > most:
			continue
		case id == "IDAT":
			if data = data[:min(len(data), pixelsLeft)]; len(data) == 0 {
				continue
			}
			pixelsLeft -= len(data)
		case id == "fcTL" || id == "fdAT":
			if first["acTL"] == nil {
				continue
			}
		case isRepeated:
			continue
		case id == "iCCP":
			first[id] = cleanProfile(inflatedProfile(data))
			c.keep(pngProfile(first[id]))
			continue
		}
		c.data, first[id] = appendPNGChunk(c.data, id, data), data
	}
	c.space = pngSpace(first)
	return all != nil
}

// pngChunksOf returns the chunks up to the one that ends the image, or nil if that is missing.
func pngChunksOf(b []byte) (all []chunk) {
	const frame = 12 // length, type and checksum
	for len(b) >= frame {
		size := uint64(binary.BigEndian.Uint32(b)) + frame
		if size > uint64(len(b)) || len(all) == maxChunks {
			break
		}
		if all = append(all, chunk{string(b[4:8]), b[8 : size-4]}); string(b[4:8]) == "IEND" {
			return all
		}
		b = b[size:]
	}
	return nil
}

// maxChunks limits the memory for a PNG or WebP file with tiny chunks.
const maxChunks = 1 << 18

func appendPNGChunk(b []byte, id string, data []byte) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(len(data)))
	from := len(b)
	b = append(append(b, id...), data...)
	return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b[from:]))
}

// compressedSize returns how many bytes of the IDAT chunks hold pixels. Decoders ignore what follows those.
func compressedSize(chunks []chunk) int {
	var compressed []byte
	for _, c := range chunks {
		if c.id == "IDAT" {
			compressed = append(compressed, c.data...)
		}
	}
	unread := bytes.NewReader(compressed)
	if r, err := zlib.NewReader(unread); err == nil {
		_, _ = io.Copy(io.Discard, r) // the decoder has checked it
	}
	return len(compressed) - unread.Len()
}

// inflatedProfile returns the ICC profile in an iCCP chunk, or nil.
func inflatedProfile(iCCP []byte) []byte {
	_, compressed, _ := bytes.Cut(iCCP, []byte{0, 0}) // skip the name and the compression method
	r, err := zlib.NewReader(bytes.NewReader(compressed))
	if err != nil {
		return nil
	}
	profile, err := io.ReadAll(io.LimitReader(r, maxProfile+1))
	if err != nil {
		return nil
	}
	return profile
}

// pngSpace returns the colour space that the chunks of a PNG give, in the order of their precedence.
// That of iCCP is inflated.
func pngSpace(chunks map[string][]byte) (space colourSpace) {
	if codes := chunks["cICP"]; len(codes) == 4 {
		return codedSpace(uint16(codes[0]), uint16(codes[1]))
	}
	if profile := chunks["iCCP"]; profile != nil {
		return colourSpace{profile: profile}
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

// gif keeps the frames, their timing and transparency, and an animation's loop count.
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
	for kept := b[:min(size, len(b))]; size <= len(b); {
		c.keep(kept)
		if b = b[size:]; len(b) < 2 || b[0] == end {
			c.keep([]byte{end})
			return true
		}
		switch b[0] {
		case extension:
			size = 2
		case picture:
			if len(b) < 10 {
				return false
			}
			size = 10 + table(b[9]) + 1
			c.frames++
		default:
			return false
		}
		for size < len(b) && b[size] != 0 { // blocks of data
			size += 1 + int(b[size])
		}
		size++
		if kept = b[:min(size, len(b))]; b[0] == extension {
			kept = cleanExtension(kept)
		}
	}
	return false
}

// cleanExtension returns what is needed of an extension of a GIF, which may be nothing.
func cleanExtension(b []byte) []byte {
	for _, start := range []string{"\x21\xf9\x04", "\x21\xff\x0bNETSCAPE2.0\x03", "\x21\xff\x0bANIMEXTS1.0\x03"} {
		size := len(start) + int(start[len(start)-1]) // it ends with the size of the block that matters
		if bytes.HasPrefix(b, []byte(start)) && len(b) > size {
			return append(b[:size:size], 0)
		}
	}
	return nil
}

// webp keeps the first of each chunk that is needed, and all frames.
func (c *cleaned) webp(b []byte) bool {
	const extendedSize, animationSize = 10, 6
	const hasProfile, hasAlpha, isAnimated = 0x20, 0x10, 2
	chunks := webpChunks(b)
	for _, chunk := range chunks {
		if chunk.id == "EXIF" {
			c.orientation = orientation(bytes.TrimPrefix(chunk.data, []byte("Exif\x00\x00")))
		}
	}
	var flags byte
	if extended := firstChunk(chunks, "VP8X"); len(extended) >= extendedSize && chunks[0].id == "VP8X" {
		flags = extended[0] & (hasAlpha | isAnimated)
		if c.space.profile = cleanProfile(firstChunk(chunks, "ICCP")); c.space.profile != nil {
			flags |= hasProfile
		}
		c.data = appendChunk(c.data, "VP8X", append([]byte{flags, 0, 0, 0}, extended[4:extendedSize]...))
	}
	if c.space.profile != nil {
		c.data = appendChunk(c.data, "ICCP", c.space.profile)
	}
	var pixels []byte
	if animation := firstChunk(chunks, "ANIM"); flags&isAnimated != 0 && len(animation) >= animationSize {
		c.data, pixels = appendChunk(c.data, "ANIM", animation[:animationSize]), webpFrames(chunks)
	} else {
		pixels = webpPixels(chunks)
	}
	c.data = riff(append(c.data, pixels...))
	return pixels != nil
}

// webpFrameHeader is the size of a frame's position, size and duration.
const webpFrameHeader = 16

// webpFrames returns the frames of an animation, each with only its pixels.
func webpFrames(chunks []chunk) (b []byte) {
	for _, c := range chunks {
		if c.id == "ANMF" && len(c.data) >= webpFrameHeader {
			b = appendChunk(b, c.id, slices.Concat(c.data[:webpFrameHeader], webpPixels(chunksOf(c.data[webpFrameHeader:]))))
		}
	}
	return b
}

// webpPixels returns the first image in some chunks, with its transparency, or nil.
func webpPixels(chunks []chunk) (b []byte) {
	at := slices.IndexFunc(chunks, func(c chunk) bool { return c.id == "VP8 " || c.id == "VP8L" })
	if at < 0 {
		return nil
	}
	if alpha := firstChunk(chunks[:at], "ALPH"); alpha != nil {
		b = appendChunk(b, "ALPH", alpha)
	}
	return appendChunk(b, chunks[at].id, chunks[at].data)
}

// firstChunk returns the content of the first chunk with an ID, or nil.
func firstChunk(chunks []chunk, id string) []byte {
	if at := slices.IndexFunc(chunks, func(c chunk) bool { return c.id == id }); at >= 0 {
		return chunks[at].data
	}
	return nil
}

// chunk is a part of a PNG or WebP file.
type chunk struct {
	id   string
	data []byte
}

// webpChunks returns the complete, non-empty chunks of a WebP file, or nil if it has too many.
func webpChunks(b []byte) []chunk { return chunksOf(b[min(12, len(b)):]) }

func chunksOf(b []byte) (all []chunk) {
	for len(b) > 8 {
		size := uint64(binary.LittleEndian.Uint32(b[4:]))
		switch {
		case size+8 > uint64(len(b)):
			return all
		case len(all) == maxChunks:
			return nil
		case size > 0:
			all = append(all, chunk{string(b[:4]), b[8 : 8+size]})
		}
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
