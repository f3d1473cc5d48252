package recordings

import (
	"bufio"
	"bytes"
	"encoding/binary"
)

// tagged reads audio formats that may begin or end with ID3 tags: MP3, AAC and FLAC. The content of
// the tags, and FLAC's descriptive metadata blocks, are replaced by padding.
type tagged struct {
	flac bool // FLAC blocks come next
	kept bool // the leading tags have been processed
}

func (t *tagged) next(r *bufio.Reader) (part, error) {
	const header, footer, last = 10, 0x10, 128
	b, err := peek(r, peekBytes)
	if err != nil {
		return part{}, err
	}
	switch {
	case t.flac:
		return t.block(b), nil
	case !t.kept && len(b) >= header && string(b[:3]) == "ID3":
		size := int64(b[6]&127)<<21 | int64(b[7]&127)<<14 | int64(b[8]&127)<<7 | int64(b[9]&127)
		head := bytes.Clone(b[:header])
		if head[5]&footer != 0 {
			size += header
		}
		head[5] = 0 // clear the flags, which describe removed content
		return part{head: head, blank: size}, nil
	case !t.kept && len(b) >= 4 && string(b[:4]) == "fLaC":
		t.flac = true
		return part{keep: 4}, nil
	}
	t.kept = true
	if len(b) == peekBytes {
		return part{keep: peekBytes - last}, nil // the remainder may be the trailing tag
	}
	if end := len(b) - last; end >= 0 && string(b[end:end+3]) == "TAG" {
		return part{keep: int64(end), blank: last}, nil
	}
	return rest, nil
}

// block returns the part for a FLAC metadata block.
func (t *tagged) block(b []byte) part {
	const application, comment, picture, padding, isLast = 2, 4, 6, 1, 128
	if len(b) < 4 {
		return rest
	}
	head := binary.BigEndian.AppendUint32(nil, binary.BigEndian.Uint32(b))
	size := int64(binary.BigEndian.Uint32(b) & 0xffffff)
	if head[0]&isLast != 0 {
		t.flac, t.kept = false, true
	}
	switch head[0] &^ isLast {
	case application, comment, picture:
		head[0] = head[0]&isLast | padding
		return part{head: head, blank: size}
	}
	return part{head: head, keep: size}
}

// wav reads WAV chunks. Those not needed for playback are zeroed and renamed to JUNK.
type wav struct{ begun bool }

func (w *wav) next(r *bufio.Reader) (part, error) {
	b, err := peek(r, 12)
	if err != nil {
		return part{}, err
	}
	if !w.begun {
		w.begun = true
		return part{keep: 12}, nil
	}
	if len(b) < 8 {
		return rest, nil
	}
	size := int64(binary.LittleEndian.Uint32(b[4:]))
	size += size & 1
	switch string(b[:4]) {
	case "data":
		if size == 0 {
			return rest, nil // written to a pipe
		}
		return part{keep: 8 + size}, nil
	case "fmt ", "fact", "cue ", "smpl":
		return part{keep: 8 + size}, nil
	}
	return part{head: append([]byte("JUNK"), b[4:8]...), blank: size}, nil
}
