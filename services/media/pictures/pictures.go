// Package pictures gets pictures that people upload ready to be shown: upright, without
// what they tell besides (place, time, camera), with a preview and a BlurHash. It says what
// other files are.
//
// A picture is refused before memory is spent if it would unpack to too many pixels, and the
// pictures at work at once share a bounded amount of memory.
package pictures

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"image"
	"image/gif"
	"image/jpeg"
	"image/png"
	"io"
	"runtime"

	"github.com/bbrks/go-blurhash"
	"golang.org/x/image/webp"
	"golang.org/x/sync/semaphore"

	"grapevine/services/social"
)

// The media types of pictures that browsers show.
const (
	JPEG = "image/jpeg"
	PNG  = "image/png"
	GIF  = "image/gif"
	WebP = "image/webp"
)

// formats are the decoders that run in a node. With image.Decode, a file would choose among all
// that the program has.
var formats = map[string]struct {
	measure func(io.Reader) (image.Config, error)
	decode  func(io.Reader) (image.Image, error)
}{
	JPEG: {jpeg.DecodeConfig, jpeg.Decode}, PNG: {png.DecodeConfig, png.Decode},
	GIF: {gif.DecodeConfig, gif.Decode}, WebP: {webp.DecodeConfig, webp.Decode},
}

// PreviewSide bounds the width and the height of a preview.
const PreviewSide = 800

const (
	quality        = 92 // of a JPEG that had to be turned or converted
	previewQuality = 80
	// smallBytes is up to which size a picture that fits into a preview needs none.
	smallBytes = 256 << 10
	// pixelBytes is the memory for a pixel of the largest picture. Where a format needs more,
	// the most pixels are fewer.
	pixelBytes = 6
	hashSide   = 64 // of the picture that a BlurHash is made from
)

// Picture is a picture that is ready to be shown.
type Picture struct {
	Type          string
	Data          []byte
	Width, Height int
	BlurHash      string
	// Preview is nil if the picture is small enough to be its own.
	Preview     []byte
	PreviewType string
}

// Studio prepares pictures. It is safe for concurrent use.
type Studio struct {
	pixels int
	memory int64
	room   *semaphore.Weighted

	converter  []string
	converting *semaphore.Weighted
}

// New returns a Studio for pictures of up to so many pixels. Converter is the command that calls
// Convert; it gets the type of a picture and the bytes of memory that it may use as further
// arguments. Without one, HEIC and AVIF are refused.
func New(pixels int, converter ...string) *Studio {
	memory := int64(pixels) * pixelBytes
	return &Studio{pixels: pixels, memory: memory, room: semaphore.NewWeighted(memory), converter: converter, converting: semaphore.NewWeighted(1)}
}

// Reads reports whether Prepare reads a type of pictures.
func Reads(kind string) bool {
	switch kind {
	case JPEG, PNG, GIF, WebP, HEIC, AVIF:
		return true
	}
	return false
}

// Prepare reads a picture of one of the types above. The file must fit into memory. If
// others are at work, it waits for its turn until ctx ends. Side, if it is not 0, bounds the
// width and height of the result, which then has no preview and does not move.
func (s *Studio) Prepare(ctx context.Context, kind string, file io.ReadSeeker, side int) (Picture, error) {
	if kind == HEIC || kind == AVIF {
		return s.prepareHEIF(ctx, kind, file, side)
	}
	m, err := measure(kind, file)
	if err != nil {
		return Picture{}, unreadable(err)
	}
	if m.Width == 0 || m.Height == 0 {
		return Picture{}, unreadable(errors.New("it has no pixels"))
	}
	if most := min(s.pixels, int(s.memory)/m.bytes); m.Width > most/m.Height {
		return Picture{}, tooManyPixels(m.Width, m.Height, most)
	}
	// No more are at work than there are processors.
	need := max(int64(m.Width)*int64(m.Height)*int64(m.bytes), s.memory/int64(min(runtime.GOMAXPROCS(0), runtime.NumCPU())))
	if err := s.room.Acquire(ctx, need); err != nil {
		return Picture{}, fmt.Errorf("wait for other pictures: %w", err)
	}
	defer s.room.Release(need)
	data, err := io.ReadAll(file)
	if err != nil {
		return Picture{}, fmt.Errorf("read the picture: %w", err)
	}
	return prepare(kind, data, side)
}

func tooManyPixels(width, height, most int) error {
	return social.InvalidField("file", "the picture has %d × %d pixels; make it smaller: at most %d are taken", width, height, most)
}

func unreadable(err error) error {
	return social.InvalidField("file", "the picture cannot be read, or is not complete: %v", err)
}

func prepare(kind string, file []byte, side int) (Picture, error) {
	m, err := decode(kind, file)
	if err != nil {
		return Picture{}, unreadable(err)
	}
	c := clean(kind, file)
	if c == nil {
		return Picture{}, unreadable(io.ErrUnexpectedEOF)
	}
	p := Picture{Type: kind, Data: c.data}
	if c.orientation != 1 {
		m = upright(m, c.orientation)
	}
	if side > 0 {
		m = shrink(m, side)
	}
	if c.orientation != 1 || side > 0 {
		if p.Data, p.Type, err = encode(m, kind == PNG && side == 0, quality, c.profile); err != nil {
			return Picture{}, err
		}
	}
	p.Width, p.Height = m.Bounds().Dx(), m.Bounds().Dy()
	small := shrink(m, PreviewSide)
	if side == 0 && (kind == GIF || small != m || len(p.Data) > smallBytes) {
		if p.Preview, p.PreviewType, err = encode(small, false, previewQuality, c.profile); err != nil {
			return Picture{}, err
		}
	}
	p.BlurHash, err = hash(small)
	return p, err
}

// decode returns the first picture of a file.
func decode(kind string, file []byte) (image.Image, error) {
	if kind == WebP {
		file = firstFrame(file)
	}
	return formats[kind].decode(bytes.NewReader(file))
}

// encode encodes a picture as PNG if it is lossless or has transparent parts, else as JPEG,
// with the colour profile of another one.
func encode(m image.Image, lossless bool, quality int, profile []byte) (file []byte, kind string, err error) {
	var b bytes.Buffer
	if o, ok := m.(interface{ Opaque() bool }); lossless || ok && !o.Opaque() {
		err = png.Encode(&b, m)
		return b.Bytes(), PNG, err
	}
	if err := jpeg.Encode(&b, m, &jpeg.Options{Quality: quality}); err != nil {
		return nil, "", err
	}
	const start = 2 // the marker of a JPEG's start
	file = b.Bytes()
	if len(profile) > 0 {
		file = bytes.Join([][]byte{file[:start], profile, file[start:]}, nil)
	}
	return file, JPEG, nil
}

// hash returns the BlurHash of a picture, with more detail along its longer side.
func hash(m image.Image) (string, error) {
	x, y := 4, 3
	if b := m.Bounds(); b.Dy() > b.Dx() {
		x, y = y, x
	}
	return blurhash.Encode(x, y, shrink(m, hashSide))
}
