// Package pictures gets pictures that people upload ready to be shown: upright, without
// what they tell besides (place, time, camera), with a preview and a BlurHash. It says what
// other files are.
//
// A picture is refused before memory is spent if it would unpack to too many pixels, and the
// pictures at work at once share a bounded amount of memory.
package pictures

import (
	"bytes"
	"compress/zlib"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"image"
	"image/jpeg"
	"image/png"
	"io"
	"runtime"
	"slices"

	"github.com/bbrks/go-blurhash"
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
		return Picture{}, fmt.Errorf("wait for other images: %w", err)
	}
	defer s.room.Release(need)
	data, err := io.ReadAll(file)
	if err != nil {
		return Picture{}, fmt.Errorf("read the image: %w", err)
	}
	return prepare(kind, data, side)
}

func tooManyPixels(width, height, most int) error {
	return social.InvalidField("file", "the image is %d × %d pixels; resize it to at most %d pixels", width, height, most)
}

func unreadable(err error) error {
	if isUnsupported(err) {
		return social.InvalidField("file", "is an unsupported kind of JPEG (%v); save it as a standard JPEG or as PNG", err)
	}
	return social.InvalidField("file", "the image is unreadable or truncated (%v); save it again as JPEG or PNG", err)
}

func prepare(kind string, file []byte, side int) (Picture, error) {
	m, err := formats[kind].decode(file)
	if err != nil {
		return Picture{}, unreadable(err)
	}
	c := clean(kind, file)
	if c == nil {
		return Picture{}, unreadable(io.ErrUnexpectedEOF)
	}
	p := Picture{Type: kind, Data: c.data}
	m = upright(m, c.orientation)
	if side > 0 {
		m = shrink(m, side)
	}
	if c.orientation != 1 || side > 0 {
		if p.Data, p.Type, err = encode(m, c.space, kind == PNG && side == 0, quality); err != nil {
			return Picture{}, err
		}
	}
	p.Width, p.Height = m.Bounds().Dx(), m.Bounds().Dy()
	small := shrink(m, PreviewSide)
	if side == 0 && (kind == GIF || small != m || len(p.Data) > smallBytes) {
		if p.Preview, p.PreviewType, err = encode(small, c.space, false, previewQuality); err != nil {
			return Picture{}, err
		}
	}
	p.BlurHash, err = hash(small, c.space)
	return p, err
}

// encode encodes a picture as PNG if it is lossless or has transparent parts, else as JPEG.
func encode(m image.Image, space colourSpace, lossless bool, quality int) (file []byte, kind string, err error) {
	m, profile := space.portable(m)
	var b bytes.Buffer
	if lossless || !isOpaque(m) {
		const header = 33 // the signature and IHDR
		if err := png.Encode(&b, m); err != nil {
			return nil, "", err
		}
		return slices.Insert(b.Bytes(), header, pngProfile(profile)...), PNG, nil
	}
	const header = 2 // the marker of the start
	if err := jpeg.Encode(&b, m, &jpeg.Options{Quality: quality}); err != nil {
		return nil, "", err
	}
	return slices.Insert(b.Bytes(), header, jpegProfile(profile)...), JPEG, nil
}

func isOpaque(m image.Image) bool {
	o, ok := m.(interface{ Opaque() bool })
	return !ok || o.Opaque()
}

// jpegProfile returns the segment with an ICC profile, if there is one.
func jpegProfile(profile []byte) []byte {
	if profile == nil {
		return nil
	}
	content := append([]byte("ICC_PROFILE\x00\x01\x01"), profile...) // part 1 of 1
	return append(binary.BigEndian.AppendUint16([]byte{0xff, 0xe2}, uint16(len(content)+2)), content...)
}

// pngProfile returns the chunk with an ICC profile, if there is one.
func pngProfile(profile []byte) []byte {
	if profile == nil {
		return nil
	}
	b := bytes.NewBufferString("iCCP" + "ICC\x00\x00") // its name and the method of compression
	packer := zlib.NewWriter(b)
	_, _ = packer.Write(profile) // a buffer takes everything
	_ = packer.Close()
	chunk := append(binary.BigEndian.AppendUint32(nil, uint32(b.Len()-4)), b.Bytes()...)
	return binary.BigEndian.AppendUint32(chunk, crc32.ChecksumIEEE(b.Bytes()))
}

// hash returns the BlurHash of a picture, with more detail along its longer side.
func hash(m image.Image, space colourSpace) (string, error) {
	x, y := 4, 3
	if b := m.Bounds(); b.Dy() > b.Dx() {
		x, y = y, x
	}
	return blurhash.Encode(x, y, space.toSRGB(shrink(m, hashSide)))
}
