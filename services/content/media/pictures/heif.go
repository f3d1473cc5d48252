package pictures

import (
	"bytes"
	"context"
	_ "embed" // for sample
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

// The media types of phone photos. Both are HEIF files, and are converted to JPEG, or to PNG if
// they have transparency.
//
// The conversion runs in a separate process. The decoders are WebAssembly, which Go cannot preempt:
// inside a node, each garbage collection would stall all requests until the image is decoded, and a
// file with a false size could use gigabytes.
const (
	HEIC = "image/heic"
	AVIF = "image/avif"
)

// Limits of a converter process. The memory limit applies to its address space, of which it uses
// only a part.
const (
	convertTime       = time.Minute
	convertMemory     = 768 << 20
	convertPixelBytes = 64
)

// convert converts a HEIF file to a type that prepare reads.
func (s *Processor) convert(ctx context.Context, kind string, file io.Reader) (converted []byte, as string, err error) {
	if len(s.converter) == 0 {
		return nil, "", social.InvalidField("file", "is %s, which this node cannot convert; send it as JPEG", kind).
			WithCode(social.CodeFileUnreadable)
	}
	data, err := io.ReadAll(file)
	if err != nil {
		return nil, "", fmt.Errorf("read the image: %w", err)
	}
	h := parseHEIF(data)
	kind = h.kind()
	width, height := largest(h.properties)
	if width == 0 {
		return nil, "", unreadable(errors.New("it has no dimensions"))
	}
	if width > s.pixels/height {
		return nil, "", tooManyPixels(width, height, s.pixels)
	}
	if _, rows := largest(h.of(h.primary)); kind == HEIC && rows < 2 { // see decodeItem
		return nil, "", social.InvalidField("file", "is a HEIC image with a single row of pixels; send it as JPEG or PNG").
			WithCode(social.CodeFileUnreadable)
	}
	memory := convertMemory + convertPixelBytes*width*height
	converter := exec.CommandContext(ctx, s.converter[0], slices.Concat(s.converter[1:], []string{kind, strconv.Itoa(memory)})...)
	converter.Stdin, converter.Env = bytes.NewReader(data), []string{} // the node's environment contains secrets
	if converted, err = converter.Output(); err != nil && s.ConversionFailed != nil {
		s.ConversionFailed()
	}
	switch {
	case errors.As(err, new(*exec.ExitError)):
		return nil, "", social.InvalidField("file",
			"the image is damaged, or needs too much time or memory to convert; send it as JPEG").
			WithCode(social.CodeFileUnreadable)
	case err != nil:
		return nil, "", fmt.Errorf("convert an image: %w", err)
	case bytes.HasPrefix(converted, []byte("\x89PNG")):
		return converted, PNG, nil
	}
	return converted, JPEG, nil
}

// prepareHEIF is Prepare for an image that needs conversion. Conversions run one at a time.
func (s *Processor) prepareHEIF(ctx context.Context, kind string, file io.Reader, side int) (Picture, error) {
	if err := s.converting.Acquire(ctx, 1); err != nil {
		return Picture{}, fmt.Errorf("wait for other images: %w", err)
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

// sample is a small HEIC image.
//
//go:embed sample.heic
var sample []byte

// Probe fails unless the converter can convert a sound image.
func (s *Processor) Probe(ctx context.Context) error {
	_, err := s.prepareHEIF(ctx, HEIC, bytes.NewReader(sample), PreviewSide)
	if social.KindOf(err) == social.Invalid {
		return errors.New("the converter's process fails even on a sound image")
	}
	return err
}

// Decoder decodes HEIC or AVIF.
type Decoder func(io.Reader) (image.Image, error)

// Convert implements the converter process, given the decoder for a type. It writes the image
// upright, with its colour profile and no other metadata.
func Convert(w io.Writer, r io.Reader, kind string, decode Decoder) error {
	file, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	h := parseHEIF(file)
	var m image.Image
	if kind == HEIC {
		m, err = h.decodeHEIC(decode)
	} else {
		m, err = h.decodeAVIF(decode)
	}
	if err != nil {
		return err
	}
	if file, _, err = encode(transformed(m, h.of(h.primary)), h.colours(), false, quality); err != nil {
		return err
	}
	_, err = w.Write(file)
	return err
}

// transformed crops, rotates and mirrors an image according to its properties.
func transformed(m image.Image, properties []box) image.Image {
	for _, p := range properties {
		switch f := fields(p.content); p.kind {
		case "clap":
			m = cropped(m, f)
		case "irot": // quarter turns, anticlockwise
			m = upright(m, [...]int{1, 8, 3, 6}[f.next(1)&3])
		case "imir": // swaps top and bottom, or left and right
			m = upright(m, [...]int{4, 2}[f.next(1)&1])
		}
	}
	return m
}

// cropped returns the clean aperture of m. Clap has its size and the offset of its centre, as fractions.
func cropped(m image.Image, clap fields) image.Image {
	fraction := func() float64 { return float64(int32(clap.next(4))) / float64(max(clap.next(4), 1)) }
	width, height, right, down := int(fraction()), int(fraction()), fraction(), fraction()
	b := m.Bounds()
	whole, ok := m.(interface {
		SubImage(image.Rectangle) image.Image
	})
	if !ok || width < 1 || height < 1 || width > b.Dx() || height > b.Dy() {
		return m
	}
	start := func(spare int, offset float64) int { return min(max(int(float64(spare)/2+offset), 0), spare) }
	at := b.Min.Add(image.Pt(start(b.Dx()-width, right), start(b.Dy()-height, down)))
	return whole.SubImage(image.Rectangle{at, at.Add(image.Pt(width, height))})
}

func (h *heif) decodeAVIF(decode Decoder) (image.Image, error) {
	m, err := decode(bytes.NewReader(h.file))
	if err != nil {
		return nil, err
	}
	if h.alpha == 0 && !isOpaque(m) {
		return nil, errors.New("pixels are missing") // the decoder has no other way to report damage
	}
	return m, nil
}
