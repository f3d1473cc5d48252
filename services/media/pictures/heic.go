package pictures

import (
	"bytes"
	"encoding/binary"
	"image"
	"slices"

	"golang.org/x/image/draw"
)

// This file works around the faults of the HEIC decoder, gen2brain/heic 0.4.5 with libheif 1.18:
//
//   - It returns a view of WebAssembly memory that it has already freed, and free has written its
//     pointers over the first 24 bytes.
//   - It upsamples 4:2:0 chroma, and takes that of the outermost pixels from the wrong places.
//   - It expects rows as long as the picture is wide, but libheif's have at least 64 samples.
//   - It drops transparency.
const (
	freedPixels = 24
	minStride   = 64
)

// decodeHEIC returns the picture with its transparency, which the decoder leaves out.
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

// decodeItem decodes an item of a HEIC file. In a copy that is upside down the freed pixels are in the
// last row, so a second decoding has them. A large picture is not worth that time, and takes them from
// the row below.
func (h *heif) decodeItem(decode Decoder, item uint32) (*image.RGBA, error) {
	const worthDecodingTwice = 2 << 20 // pixels
	width, height := largest(h.of(item))
	read := func(flipped bool) (image.Image, error) {
		m, err := decode(bytes.NewReader(h.showing(item, flipped)))
		if planes, ok := m.(*image.YCbCr); ok && isSubsampled(find(h.of(item), "hvcC")) {
			repairBorder(planes, width, height)
		}
		return m, err
	}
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

// chromaFormat is the byte of an HEVC configuration whose lowest two bits are 0 for grey, 1 for 4:2:0,
// 2 for 4:2:2 and 3 for 4:4:4.
const chromaFormat = 16

func isSubsampled(hvcC []byte) bool {
	return len(hvcC) > chromaFormat && (hvcC[chromaFormat]&3 == 1 || hvcC[chromaFormat]&3 == 2)
}

// repairBorder gives the outermost pixels the chroma of their neighbours, which they share in the file.
func repairBorder(m *image.YCbCr, width, height int) {
	if m.SubsampleRatio != image.YCbCrSubsampleRatio444 || width < 2 || height < 2 {
		return
	}
	for _, plane := range [][]byte{m.Cb, m.Cr} {
		row := func(y int) []byte { return plane[y*m.CStride:][:width] }
		copy(row(0), row(1))
		copy(row(height-1), row(height-2))
		for y := range height {
			r := row(y)
			r[0], r[width-1] = r[1], r[width-2]
		}
	}
}

// showing returns a file whose picture is an item as it is coded, without its cropping, rotation and
// mirroring; or else upside down. The decoder is told to return it as 4:4:4, in rows of at least minStride.
func (h *heif) showing(item uint32, flipped bool) []byte {
	const version1, wideIndexes = 1 << 24, 1
	be := binary.BigEndian
	var ipco []byte
	for i, p := range h.properties {
		content := bytes.Clone(p.content)
		switch {
		case p.kind == "hvcC" && isSubsampled(content):
			content[chromaFormat] |= 3
		case p.kind == "ispe" && len(content) >= 8 && slices.Contains(h.associations[item], i):
			be.PutUint32(content[4:], max(be.Uint32(content[4:]), minStride))
		}
		ipco = appendBox(ipco, p.kind, content)
	}
	ipco = appendBox(ipco, "imir", []byte{0})
	ipma := be.AppendUint32(be.AppendUint32(nil, version1|wideIndexes), uint32(len(h.associations)))
	for id, indexes := range h.associations {
		if id == item || id == h.alpha {
			indexes = slices.DeleteFunc(slices.Clone(indexes), func(i int) bool { return isTransform(h.properties[i].kind) })
			if flipped {
				indexes = append(indexes, len(h.properties))
			}
		}
		ipma = append(be.AppendUint32(ipma, id), byte(len(indexes)))
		for _, i := range indexes {
			ipma = be.AppendUint16(ipma, uint16(i+1))
		}
	}

	file := bytes.Clone(h.file)
	meta := make([]byte, 4) // version and flags
	for _, b := range metaBoxes(file) {
		switch b.kind {
		case "pitm":
			b.content = be.AppendUint32(be.AppendUint32(nil, version1), item)
		case "iprp":
			b.content = appendBox(appendBox(nil, "ipco", ipco), "ipma", ipma)
		case "iinf":
			unhide(b.content)
		}
		meta = appendBox(meta, b.kind, b.content)
	}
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
	return appendBox(file[:at], "meta", meta)
}

func isTransform(property string) bool {
	return property == "clap" || property == "irot" || property == "imir"
}

// unhide clears the flags of all items in a list, in place: a hidden one cannot be the picture.
func unhide(iinf fields) {
	countSize, _ := iinf.header()
	iinf.next(countSize)
	for _, item := range boxes(iinf) {
		if len(item.content) >= 4 {
			clear(item.content[1:4])
		}
	}
}
