package pictures

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"image"
	"io"
	"os/exec"
	"slices"
	"strconv"
	"time"

	"grapevine/services/social"
)

// The media types of what phones make. Both are HEIF files, and become JPEG, or PNG if they have
// transparent parts.
//
// Another process converts them. Their decoders are WebAssembly, which Go cannot interrupt: in a
// node, each garbage collection would stop all requests until the picture is done, and a file
// that lies about its size could take gigabytes.
const (
	HEIC = "image/heic"
	AVIF = "image/avif"
)

// Bounds of a converter. Its memory is counted in addresses, of which it uses a part.
const (
	convertTime       = time.Minute
	convertMemory     = 768 << 20
	convertPixelBytes = 64
)

// minHEICSide keeps from the decoder of HEIC what it would garble: it misjudges the rows of narrow pictures.
const minHEICSide = 100

// convert returns a HEIF file in a type that prepare reads.
func (s *Studio) convert(ctx context.Context, kind string, file io.Reader) (converted []byte, as string, err error) {
	if len(s.converter) == 0 {
		return nil, "", social.InvalidField("file", "is %s, which this node cannot convert: send it as JPEG", kind)
	}
	data, err := io.ReadAll(file)
	if err != nil {
		return nil, "", fmt.Errorf("read the picture: %w", err)
	}
	h := describe(data)
	if h.width == 0 {
		return nil, "", unreadable(errors.New("it does not say how large it is"))
	}
	if h.width > s.pixels/h.height {
		return nil, "", tooManyPixels(h.width, h.height, s.pixels)
	}
	if kind == HEIC && min(h.width, h.height) < minHEICSide {
		return nil, "", social.InvalidField("file", "is HEIC with a side of less than %d pixels: send it as JPEG or PNG", minHEICSide)
	}
	memory := convertMemory + convertPixelBytes*h.width*h.height
	converter := exec.CommandContext(ctx, s.converter[0], slices.Concat(s.converter[1:], []string{kind, strconv.Itoa(memory)})...)
	converter.Stdin, converter.Env = bytes.NewReader(data), []string{} // that of a node has secrets
	converted, err = converter.Output()
	switch {
	case errors.As(err, new(*exec.ExitError)):
		return nil, "", social.InvalidField("file", "the picture is damaged, or takes too much time or memory to convert: send it as JPEG")
	case err != nil:
		return nil, "", fmt.Errorf("convert a picture: %w", err)
	case bytes.HasPrefix(converted, []byte("\x89PNG")):
		return converted, PNG, nil
	}
	return converted, JPEG, nil
}

// prepareHEIF is Prepare for a picture that has to be converted. They take turns.
func (s *Studio) prepareHEIF(ctx context.Context, kind string, file io.Reader, side int) (Picture, error) {
	if err := s.converting.Acquire(ctx, 1); err != nil {
		return Picture{}, fmt.Errorf("wait for other pictures: %w", err)
	}
	defer s.converting.Release(1)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), convertTime)
	defer cancel()
	converted, kind, err := s.convert(ctx, kind, file)
	if err != nil {
		return Picture{}, err
	}
	return s.Prepare(ctx, kind, bytes.NewReader(converted), side)
}

// Convert is what a converter does, given the decoder of a type: it writes the picture upright, with
// its colour profile and nothing else.
func Convert(w io.Writer, r io.Reader, kind string, decode func(io.Reader) (image.Image, error)) error {
	file, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	m, err := decode(bytes.NewReader(file))
	if err != nil {
		return err
	}
	h := describe(file)
	if o, ok := m.(interface{ Opaque() bool }); ok && !h.layered && !o.Opaque() {
		return errors.New("pixels are missing") // the decoder of AVIF has no other way to tell of damage
	}
	for _, o := range []int{h.turn, h.mirror} {
		if kind == AVIF && o > 1 { // the decoder of HEIC has done it
			m = upright(m, o)
		}
	}
	if file, _, err = encode(m, false, quality, h.profile); err != nil {
		return err
	}
	_, err = w.Write(file)
	return err
}

// heif is what a HEIF file says of its picture.
type heif struct {
	width, height int
	turn, mirror  int    // to be done in this order; see upright
	layered       bool   // it has a further layer, such as its transparency
	profile       []byte // as a segment of a JPEG
}

// describe reads the properties in a file. Those of thumbnails and tiles are among them, so the
// greatest size and the first profile count.
func describe(file []byte) (h heif) {
	meta := find(file, "meta")
	eachBox(find(find(meta[min(4, len(meta)):], "iprp"), "ipco"), func(kind string, b []byte) {
		switch {
		case kind == "ispe" && len(b) >= 12:
			width, height := int(min(binary.BigEndian.Uint32(b[4:]), 1<<30)), int(min(binary.BigEndian.Uint32(b[8:]), 1<<30))
			if width*height > h.width*h.height {
				h.width, h.height = width, height
			}
		case kind == "auxC":
			h.layered = true
		case kind == "irot" && len(b) > 0: // quarters, against the clock
			h.turn = [...]int{1, 8, 3, 6}[b[0]&3]
		case kind == "imir" && len(b) > 0: // top with bottom, or left with right
			h.mirror = [...]int{4, 2}[b[0]&1]
		case kind == "colr" && bytes.HasPrefix(b, []byte("prof")) && len(b) < 65000 && h.profile == nil:
			content := append([]byte("ICC_PROFILE\x00\x01\x01"), b[4:]...) // the first part of one
			h.profile = append(binary.BigEndian.AppendUint16([]byte{0xff, 0xe2}, uint16(len(content)+2)), content...)
		}
	})
	return h
}

// eachBox calls do for each box in b: its length, its kind, and its content.
func eachBox(b []byte, do func(kind string, content []byte)) {
	for len(b) >= 8 {
		size, header := uint64(binary.BigEndian.Uint32(b)), uint64(8)
		switch {
		case size == 0:
			size = uint64(len(b))
		case size == 1 && len(b) >= 16:
			size, header = binary.BigEndian.Uint64(b[8:]), 16
		}
		if size < header || size > uint64(len(b)) {
			return
		}
		do(string(b[4:8]), b[header:size])
		b = b[size:]
	}
}

// find returns the content of the first box of a kind, nil if there is none.
func find(b []byte, kind string) (found []byte) {
	eachBox(b, func(k string, content []byte) {
		if k == kind && found == nil {
			found = content
		}
	})
	return found
}
