package pictures

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// heif is the structure of a HEIF file (ISO/IEC 23008-12). A file has items: the image, its tiles,
// thumbnails, and alpha and depth maps. Each refers to some of the file's properties.
type heif struct {
	file           []byte
	primary, alpha uint32 // the items of the image and of its alpha channel; alpha is 0 if there is none
	premultiplied  bool
	properties     []box
	associations   map[uint32][]int // indexes of properties, by item
}

// box is a part of a HEIF file.
type box struct {
	kind    string
	content []byte
}

// boxes returns the complete boxes in b.
func boxes(b []byte) (all []box) {
	for len(b) >= 8 {
		size, header := uint64(binary.BigEndian.Uint32(b)), uint64(8)
		switch {
		case size == 0:
			size = uint64(len(b))
		case size == 1 && len(b) >= 16:
			size, header = binary.BigEndian.Uint64(b[8:]), 16
		}
		if size < header || size > uint64(len(b)) || len(all) == maxBoxes {
			break
		}
		all = append(all, box{string(b[4:8]), b[header:size]})
		b = b[size:]
	}
	return all
}

// maxBoxes is the maximum number of child boxes read from one box, and of items in a file.
const maxBoxes = 1 << 14

// find returns the content of the first box of a kind, nil if there is none.
func find(all []box, kind string) fields {
	if i := slices.IndexFunc(all, func(b box) bool { return b.kind == kind }); i >= 0 {
		return all[i].content
	}
	return nil
}

func appendBox(b []byte, kind string, content []byte) []byte {
	return append(append(binary.BigEndian.AppendUint32(b, uint32(len(content)+8)), kind...), content...)
}

// fields is the unread content of a box.
type fields []byte

// next reads a number of up to four bytes. Past the end it returns 0.
func (f *fields) next(size int) (n uint32) {
	size = min(size, len(*f))
	for _, b := range (*f)[:size] {
		n = n<<8 | uint32(b)
	}
	*f = (*f)[size:]
	return n
}

// header reads the version and flags of a box, and returns the size of its item ids in bytes.
func (f *fields) header() (idSize int, flags uint32) {
	if version := f.next(1); version > 0 {
		return 4, f.next(3)
	}
	return 2, f.next(3)
}

// metaBoxes returns the boxes that describe the items of a file.
func metaBoxes(file []byte) []box {
	meta := find(boxes(file), "meta")
	meta.header()
	return boxes(meta)
}

func parseHEIF(file []byte) *heif {
	meta := metaBoxes(file)
	iprp := boxes(find(meta, "iprp"))
	h := &heif{file: file, properties: boxes(find(iprp, "ipco")), associations: map[uint32][]int{}}
	pitm := find(meta, "pitm")
	idSize, _ := pitm.header()
	h.primary = pitm.next(idSize)

	ipma := find(iprp, "ipma")
	idSize, flags := ipma.header()
	indexSize := 1 + int(flags&1)
	for range min(ipma.next(4), maxBoxes) {
		item := ipma.next(idSize)
		h.associations[item] = nil
		for range ipma.next(1) {
			essential := uint32(1) << (8*indexSize - 1)
			if i := int(ipma.next(indexSize) &^ essential); i > 0 && i <= len(h.properties) {
				h.associations[item] = append(h.associations[item], i-1)
			}
		}
	}

	iref := find(meta, "iref")
	idSize, _ = iref.header()
	for _, reference := range boxes(iref) {
		f := fields(reference.content)
		from, _, to := f.next(idSize), f.next(2), f.next(idSize)
		role := find(h.of(from), "auxC")
		isAlpha := bytes.Contains(role, []byte("auxiliary:alpha")) || bytes.Contains(role, []byte(":2015:auxid:1"))
		if reference.kind == "auxl" && to == h.primary && isAlpha {
			h.alpha = from
		}
		h.premultiplied = h.premultiplied || reference.kind == "prem" && from == h.primary
	}
	return h
}

// of returns the properties of an item, in order.
func (h *heif) of(item uint32) (all []box) {
	for _, i := range h.associations[item] {
		all = append(all, h.properties[i])
	}
	return all
}

// kind returns the media type by the codec of the items. The brand of a file may be generic.
func (h *heif) kind() string {
	if find(h.properties, "av1C") != nil {
		return AVIF
	}
	return HEIC
}

// largest returns the largest image size among the properties.
func largest(properties []box) (width, height int) {
	for _, p := range properties {
		f := fields(p.content)
		f.header()
		if w, h := int(min(f.next(4), 1<<30)), int(min(f.next(4), 1<<30)); p.kind == "ispe" && w*h > width*height {
			width, height = w, h
		}
	}
	return width, height
}

// colours returns the colour space of the image.
func (h *heif) colours() (space colourSpace) {
	var profile []byte
	for _, p := range h.of(h.primary) {
		if p.kind != "colr" || len(p.content) < 4 {
			continue
		}
		switch f := fields(p.content[4:]); string(p.content[:4]) {
		case "prof", "rICC":
			profile = f
		case "nclx": // the decoders apply the matrix and the range that follow
			space = codedSpace(uint16(f.next(2)), uint16(f.next(2)))
		}
	}
	space.profile = profile
	return space
}
