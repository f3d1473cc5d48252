package pictures

import (
	"bytes"
	"encoding/binary"
	"image"
	"maps"
	"slices"

	"golang.org/x/image/draw"
)

// This file works around the faults of the HEIC decoder, gen2brain/heic 0.4.5 with libheif 1.18:
//
//   - It returns a view of WebAssembly memory that it has already freed, and free has written its
//     pointers over the first 24 bytes.
//   - Unless the picture is a grid of tiles, it ignores the range and matrix of its YCbCr, takes the chroma
//     of its border from the wrong places, and cannot always reduce it to 8 bits.
//   - It expects rows as long as the picture is wide, but libheif's have at least 64 samples.
//   - It drops transparency.
const (
	freedPixels = 24
	minStride   = 64
)

// decodeHEIC returns the image with its transparency, which the decoder drops.
func (h *heif) decodeHEIC(decode Decoder) (image.Image, error) {
	m, err := h.decodeItem(decode, h.primary)
	if err != nil || h.alpha == 0 {
		return m, err
	}
	alpha, err := h.decodeItem(decode, h.alpha)
	if err != nil {
		return nil, err
	}
	if alpha.Rect != m.Rect {
		scaled := image.NewRGBA(m.Rect)
		draw.ApproxBiLinear.Scale(scaled, m.Rect, alpha, alpha.Rect, draw.Src, nil)
		alpha = scaled
	}
	for i := 0; i < len(m.Pix); i += 4 {
		p, a := m.Pix[i:i+4], alpha.Pix[i+1]
		for c, v := range p {
			if h.premultiplied {
				p[c] = min(v, a)
			} else {
				p[c] = uint8(int(v) * int(a) / 255)
			}
		}
	}
	return m, nil
}

// decodeItem decodes an item of a HEIC file. To recover the pixels that free overwrote, it also
// decodes a flipped copy, in which the damage is in the last row. For a large image that takes too
// long, so it copies them from the row below.
func (h *heif) decodeItem(decode Decoder, item uint32) (*image.RGBA, error) {
	const worthDecodingTwice = 2 << 20 // pixels
	width, height := largest(h.of(item))
	read := func(flipped bool) (image.Image, error) { return decode(bytes.NewReader(h.withPrimary(item, flipped))) }
	decoded, err := read(false)
	if err != nil {
		return nil, err
	}
	m := image.NewRGBA(image.Rect(0, 0, width, height))
	draw.Draw(m, m.Rect, decoded, image.Point{}, draw.Src)
	intact, row := decoded, 1
	if width*height <= worthDecodingTwice {
		if flipped, err := read(true); err == nil {
			intact, row = flipped, height-1
		}
	}
	draw.Draw(m, image.Rect(0, 0, freedPixels, 1), intact, image.Pt(0, row), draw.Src)
	return m, nil
}

var be = binary.BigEndian

// version1 is the header of a box with four-byte item ids.
const version1 = 1 << 24

// Offsets in an HEVC configuration of the bytes whose low bits hold the chroma format (0 for grey,
// 3 for 4:4:4) and the bit depth minus 8.
const chromaFormat, extraBits = 16, 17

// needsGrid reports whether an image with this HEVC configuration is decoded correctly only as a
// tile. It is false for 8-bit grey, because the decoder fails on such tiles.
func needsGrid(hvcC []byte) bool {
	return len(hvcC) > extraBits && (hvcC[chromaFormat]&3 != 0 || hvcC[extraBits]&7 != 0)
}

// withPrimary returns a file whose primary image is the given item, without its cropping, rotation
// and mirroring. If flipped is set, the image is upside down.
func (h *heif) withPrimary(item uint32, flipped bool) []byte {
	file := bytes.Clone(h.file)
	described := metaBoxes(file)
	// Items are found by their offsets in the file. So the new description is appended, and the old
	// one becomes free space.
	at := 0
	for _, b := range boxes(file) {
		end := cap(file) - cap(b.content) + len(b.content)
		if be.Uint32(file[at:]) == 0 { // "up to the end of the file"
			be.PutUint32(file[at:], uint32(end-at))
		}
		switch b.kind {
		case "ftyp":
			copy(b.content, "heic")
		case "meta":
			copy(file[at+4:], "free")
		}
		at = end
	}
	const newItem = 0xfffe
	grid := item
	if needsGrid(find(h.of(item), "hvcC")) { // make it the only tile of a new grid
		grid = newItem
	}
	width, height := largest(h.of(item))
	layout := be.AppendUint32(be.AppendUint32([]byte{0, 1, 0, 0}, uint32(width)), uint32(height)) // one row and one column
	meta := make([]byte, 4)                                                                       // version and flags
	for _, b := range described {
		switch {
		case b.kind == "pitm":
			b.content = be.AppendUint32(be.AppendUint32(nil, version1), grid)
		case b.kind == "iprp":
			b.content = h.primaryProperties(item, grid, flipped)
		case b.kind == "iinf":
			b.content = primaryItemList(b.content, item, grid)
		case b.kind == "iloc" && grid != item:
			b.content = withLocation(b.content, grid, at+8, len(layout))
		case b.kind == "iref" && grid != item:
			continue
		}
		meta = appendBox(meta, b.kind, b.content)
	}
	if grid != item {
		tiles := be.AppendUint32(be.AppendUint16(be.AppendUint32(nil, grid), 1), item)
		meta = appendBox(meta, "iref", appendBox(be.AppendUint32(nil, version1), "dimg", tiles))
	}
	return appendBox(appendBox(file[:at:at], "free", layout), "meta", meta)
}

// primaryProperties returns the properties for withPrimary. They make the decoder return 4:4:4, in
// rows of at least minStride.
func (h *heif) primaryProperties(item, grid uint32, flipped bool) []byte {
	const wideIndexes = 1 // a flag
	var ipco []byte
	for _, p := range h.properties {
		if p.kind == "hvcC" && needsGrid(p.content) {
			p.content = bytes.Clone(p.content)
			p.content[chromaFormat] |= 3
		}
		ipco = appendBox(ipco, p.kind, p.content)
	}
	width, height := largest(h.of(item))
	ipco = appendBox(ipco, "ispe", be.AppendUint32(be.AppendUint32(make([]byte, 4), uint32(max(width, minStride))), uint32(height)))
	ipco = appendBox(ipco, "imir", []byte{0})
	size, flip := len(h.properties), len(h.properties)+1

	associations := maps.Clone(h.associations)
	associations[item] = slices.DeleteFunc(slices.Clone(associations[item]), func(i int) bool {
		return slices.Contains([]string{"clap", "irot", "imir"}, h.properties[i].kind)
	})
	associations[grid] = append(slices.DeleteFunc(associations[grid], func(i int) bool { return h.properties[i].kind == "ispe" }), size)
	if flipped {
		associations[grid] = append(associations[grid], flip)
	}
	ipma := be.AppendUint32(be.AppendUint32(nil, version1|wideIndexes), uint32(len(associations)))
	for id, indexes := range associations {
		ipma = append(be.AppendUint32(ipma, id), byte(len(indexes)))
		for _, i := range indexes {
			ipma = be.AppendUint16(ipma, uint16(i+1))
		}
	}
	return appendBox(appendBox(nil, "ipco", ipco), "ipma", ipma)
}

// primaryItemList returns an item list that includes the grid and hides no item, since a hidden
// item cannot be the primary image.
func primaryItemList(iinf fields, item, grid uint32) []byte {
	countSize, _ := iinf.header()
	iinf.next(countSize)
	entries := boxes(iinf)
	if grid != item {
		entries = append(entries, box{"infe", append(be.AppendUint16([]byte{2, 0, 0, 0}, uint16(grid)), "\x00\x00grid\x00"...)})
	}
	list := be.AppendUint32(be.AppendUint32(nil, version1), uint32(len(entries)))
	for _, e := range entries {
		if len(e.content) >= 4 {
			clear(e.content[1:4]) // its flags
		}
		list = appendBox(list, e.kind, e.content)
	}
	return list
}

// withLocation returns a location table with one more item at the start. The table's header gives
// the size of each field.
func withLocation(iloc fields, item uint32, offset, length int) []byte {
	if len(iloc) < 6 {
		return iloc
	}
	version, offsetSize, lengthSize, baseSize := iloc[0], iloc[4]>>4, iloc[4]&15, iloc[5]>>4
	var idSize, methodSize, indexSize byte = 2, 0, 0
	if version >= 1 {
		methodSize, indexSize = 2, iloc[5]&15
	}
	if version >= 2 {
		idSize = 4
	}
	base := 0
	if offsetSize == 0 {
		base = offset
	}
	table, rest := bytes.Clone(iloc[:6]), iloc[6:]
	put := func(size byte, n int) {
		for ; size > 0; size-- {
			table = append(table, byte(n>>(8*(size-1))))
		}
	}
	put(idSize, int(rest.next(int(idSize)))+1) // item count
	put(idSize, int(item))
	put(methodSize+2, 0) // in this file
	put(baseSize, base)
	put(2, 1) // one extent
	put(indexSize, 0)
	put(offsetSize, offset)
	put(lengthSize, length)
	return append(table, rest...)
}
