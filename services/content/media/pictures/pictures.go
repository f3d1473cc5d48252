// Package pictures prepares uploaded images for display. It rotates them upright, removes metadata
// (location, time, camera), and creates a preview and a BlurHash.
//
// An image that would decode to too many pixels is rejected before memory is allocated, and
// concurrent images share a fixed memory budget.
package pictures

import (
	"bytes"
	"compress/zlib"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"image"
	"image/draw"
	"image/jpeg"
	"image/png"
	"io"
	"runtime"
	"slices"

	"github.com/bbrks/go-blurhash"
	"golang.org/x/sync/semaphore"

	"grapevine/services/social"
)

// The image types that browsers display.
const (
	JPEG = "image/jpeg"
	PNG  = "image/png"
	GIF  = "image/gif"
	WebP = "image/webp"
)

// PreviewSide is the maximum width and height of a preview.
const PreviewSide = 800

const (
	quality        = 92 // for a JPEG that had to be rotated or converted
	previewQuality = 80
	reducedQuality = 85
	// smallBytes is the file size up to which an image within the preview dimensions needs no
	// preview.
	smallBytes = 256 << 10
	// pixelBytes is the memory budget per pixel of the largest image. Formats that need more have a
	// lower pixel limit.
	pixelBytes = 6
	hashSide   = 64 // size of the image from which a BlurHash is computed
)

// Picture is an image that is ready for display.
type Picture struct {
	Type          string
	Data          []byte
	Width, Height int
	BlurHash      string
	// Preview is nil if the image is small enough to be its own preview.
	Preview     []byte
	PreviewType string
	// Frames is the number of frames of a GIF.
	Frames int
}

// Processor prepares images. It is safe for concurrent use.
type Processor struct {
	// ConversionFailed, if set before the first use, is called when the converter's process has failed.
	ConversionFailed func()

	pixels int
	memory int64
	budget *semaphore.Weighted

	converter  []string
	converting *semaphore.Weighted
}

// New returns a Processor for images of up to the given number of pixels. converter is the command
// that calls Convert; the image type and its memory limit in bytes are appended as arguments.
// Without a converter, HEIC and AVIF are rejected.
func New(pixels int, converter ...string) *Processor {
	memory := int64(pixels) * pixelBytes
	return &Processor{pixels: pixels, memory: memory, budget: semaphore.NewWeighted(memory), converter: converter, converting: semaphore.NewWeighted(1)}
}

// Supports reports whether Prepare supports an image type.
func Supports(kind string) bool {
	switch kind {
	case JPEG, PNG, GIF, WebP, HEIC, AVIF:
		return true
	}
	return false
}

// Prepare processes an image of a supported type. The file must fit into memory. If other images
// are being processed, it waits for its turn until ctx ends. side, if not 0, is the maximum width
// and height of the result, which then has no preview and is not animated.
func (s *Processor) Prepare(ctx context.Context, kind string, file io.ReadSeeker, side int) (Picture, error) {
	if kind == HEIC || kind == AVIF {
		return s.prepareHEIF(ctx, kind, file, side)
	}
	return s.load(ctx, kind, file, func(data []byte) (Picture, error) { return prepare(kind, data, side) })
}

// Reduce returns a prepared image as a still JPEG or PNG of at most side pixels each way. A JPEG gets
// a white background. It waits for its turn as Prepare does.
func (s *Processor) Reduce(ctx context.Context, kind string, file io.ReadSeeker, to string, side int) (Picture, error) {
	return s.load(ctx, kind, file, func(data []byte) (p Picture, _ error) {
		m, err := formats[kind].decode(data)
		if err != nil {
			return p, unreadable(err)
		}
		c := clean(kind, data)
		if c == nil {
			return p, unreadable(io.ErrUnexpectedEOF)
		}
		if m = shrink(m, side); to == JPEG && !isOpaque(m) {
			flat := image.NewRGBA(m.Bounds())
			draw.Draw(flat, flat.Rect, image.White, image.Point{}, draw.Src)
			draw.Draw(flat, flat.Rect, m, flat.Rect.Min, draw.Over)
			m = flat
		}
		p.Width, p.Height = m.Bounds().Dx(), m.Bounds().Dy()
		p.Data, p.Type, err = encode(m, c.space, to == PNG, reducedQuality)
		return p, err
	})
}

// load passes the content of an image to use, once there is memory to decode it.
func (s *Processor) load(ctx context.Context, kind string, file io.ReadSeeker, use func([]byte) (Picture, error)) (Picture, error) {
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
	release, err := s.reserve(ctx, int64(m.Width)*int64(m.Height)*int64(m.bytes))
	if err != nil {
		return Picture{}, err
	}
	defer release()
	data, err := io.ReadAll(file)
	if err != nil {
		return Picture{}, fmt.Errorf("read the image: %w", err)
	}
	return use(data)
}

// reserve waits for memory. At most one image per CPU is processed at a time.
func (s *Processor) reserve(ctx context.Context, bytes int64) (release func(), err error) {
	bytes = max(bytes, s.memory/int64(min(runtime.GOMAXPROCS(0), runtime.NumCPU())))
	if err := s.budget.Acquire(ctx, bytes); err != nil {
		return nil, fmt.Errorf("wait for other images: %w", err)
	}
	return func() { s.budget.Release(bytes) }, nil
}

func tooManyPixels(width, height, most int) error {
	return social.InvalidField("file", "the image is %d × %d pixels; resize it to at most %d pixels", width, height, most)
}

func unreadable(err error) error {
	if isUnsupported(err) {
		return social.InvalidField("file", "is an unsupported kind of JPEG (%v); save it as a standard JPEG or as PNG", err).
			WithCode(social.CodeFileUnreadable)
	}
	return social.InvalidField("file", "the image is unreadable or truncated (%v); save it again as JPEG or PNG", err).
		WithCode(social.CodeFileUnreadable)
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
	p := Picture{Type: kind, Data: c.data, Frames: c.frames}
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

// encode encodes an image as PNG if it is lossless or has transparency, and otherwise as JPEG.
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
	const header = 2 // the start-of-image marker
	if err := jpeg.Encode(&b, m, &jpeg.Options{Quality: quality}); err != nil {
		return nil, "", err
	}
	return slices.Insert(b.Bytes(), header, jpegProfile(profile)...), JPEG, nil
}

func isOpaque(m image.Image) bool {
	o, ok := m.(interface{ Opaque() bool })
	return !ok || o.Opaque()
}

// jpegProfile returns the segments with an ICC profile, if there is one.
func jpegProfile(profile []byte) (b []byte) {
	parts := slices.Collect(slices.Chunk(profile, maxEmbedded))
	for i, part := range parts {
		content := append(append([]byte("ICC_PROFILE\x00"), byte(i+1), byte(len(parts))), part...)
		b = append(binary.BigEndian.AppendUint16(append(b, 0xff, 0xe2), uint16(len(content)+2)), content...)
	}
	return b
}

// pngProfile returns the chunk with an ICC profile, if there is one.
func pngProfile(profile []byte) []byte {
	if profile == nil {
		return nil
	}
	b := bytes.NewBufferString("ICC\x00\x00") // its name and the method of compression
	deflater := zlib.NewWriter(b)
	_, _ = deflater.Write(profile) // writing to a buffer cannot fail
	_ = deflater.Close()
	return appendPNGChunk(nil, "iCCP", b.Bytes())
}

// hash returns the BlurHash of an image, with more detail along its longer side.
func hash(m image.Image, space colourSpace) (string, error) {
	x, y := 4, 3
	if b := m.Bounds(); b.Dy() > b.Dx() {
		x, y = y, x
	}
	return blurhash.Encode(x, y, space.toSRGB(shrink(m, hashSide)))
}
