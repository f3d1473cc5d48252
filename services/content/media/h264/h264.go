// Package h264 encodes short animations as MP4 files with H.264, the one kind of video that every
// phone and browser plays. The existing encoders need cgo or a separate program.
//
// It writes a small part of the Constrained Baseline profile: one key frame, then frames whose
// macroblocks are predicted from the same place in the previous frame or from their neighbours.
// There is no motion search, so every pixel takes about the same time. Numbers such as 7.3.5 refer
// to ITU-T H.264.
package h264

import (
	"image"
	"time"
)

// The limits within which a video conforms to level 4.
const (
	MaxSide   = 1280
	MaxPixels = 1280 * 720
	// MinDelay is the least time for which a frame is shown.
	MinDelay = 20 * time.Millisecond
)

const (
	profile, constraints, levelCode = 66, 0xc0, 40

	// The quantization parameter starts at bestQP, and rises while the video exceeds bytesPerSecond.
	bestQP, worstQP = 24, 51
	bytesPerSecond  = 1 << 20

	// The headers of NAL units.
	nalFrame, nalKeyFrame, nalSequence, nalPicture = 0x41, 0x65, 0x67, 0x68
)

// Encoder collects the frames of one video.
type Encoder struct {
	width, height int // even, as chroma requires
	columns, rows int // of macroblocks
	planes        [3]plane
	qp            int

	samples  []sample
	data     []byte // of all samples
	duration time.Duration
}

// sample describes an encoded frame.
type sample struct {
	size  int
	delay time.Duration
}

// NewEncoder returns an Encoder for frames of a size. An odd width or height grows by a pixel.
func NewEncoder(width, height int) *Encoder {
	e := &Encoder{width: width + width&1, height: height + height&1, columns: (width + 15) / 16, rows: (height + 15) / 16, qp: bestQP}
	for i, side := range []int{16, 8, 8} {
		e.planes[i] = newPlane(e.columns*side, e.rows*side)
	}
	return e
}

// Size returns the number of bytes that the frames take so far.
func (e *Encoder) Size() int { return len(e.data) }

// Duration returns the sum of their delays.
func (e *Encoder) Duration() time.Duration { return e.duration }

// Add appends an opaque frame, which is shown for a time of at least MinDelay.
func (e *Encoder) Add(frame *image.RGBA, delay time.Duration) {
	e.load(frame)
	unit := e.slice()
	e.data = append(be.AppendUint32(e.data, uint32(len(unit))), unit...)
	e.samples, e.duration = append(e.samples, sample{4 + len(unit), delay}), e.duration+delay
	if float64(len(unit)) > bytesPerSecond*delay.Seconds() {
		e.qp = min(e.qp+2, worstQP)
	} else {
		e.qp = max(e.qp-1, bestQP)
	}
}

// load converts a frame to the limited range of BT.709. It repeats the edges to fill the macroblocks.
func (e *Encoder) load(frame *image.RGBA) {
	luma, cb, cr := &e.planes[0], &e.planes[1], &e.planes[2]
	right, bottom := frame.Rect.Dx()-1, frame.Rect.Dy()-1
	for y := range e.rows * 8 {
		for x := range e.columns * 8 {
			var red, green, blue int // of the four pixels that share their chroma
			for i := range 4 {
				x, y := 2*x+i&1, 2*y+i>>1
				pixel := frame.Pix[min(y, bottom)*frame.Stride+min(x, right)*4:][:3]
				r, g, b := int(pixel[0]), int(pixel[1]), int(pixel[2])
				luma.source[y*luma.stride+x] = byte(16 + (47*r+157*g+16*b+128)>>8)
				red, green, blue = red+r, green+g, blue+b
			}
			cb.source[y*cb.stride+x] = byte(128 + (112*blue-26*red-86*green+512)>>10)
			cr.source[y*cr.stride+x] = byte(128 + (112*red-102*green-10*blue+512)>>10)
		}
	}
}

// slice encodes the frame that was loaded (7.3.3 and 7.3.4).
func (e *Encoder) slice() []byte {
	var w writer
	isKey := len(e.samples) == 0
	header, sliceType, intraType := byte(nalFrame), 5, 5
	if isKey {
		header, sliceType, intraType = nalKeyFrame, 7, 0
	}
	w.unsigned(0, sliceType, 0) // between the first macroblock and the picture parameter set
	w.put(len(e.samples)%16, 4) // frame_num
	if isKey {
		w.unsigned(0) // idr_pic_id
		w.put(0, 2)   // the default marking of reference pictures
	} else {
		w.put(0, 3) // the default number, order and marking of reference pictures
	}
	w.signed(e.qp - 26)
	w.unsigned(1) // no deblocking filter
	for _, p := range e.planes {
		clear(p.counts)
	}
	skipped := 0
	for i := range e.columns * e.rows {
		m := macroblock{x: i % e.columns * 16, y: i / e.columns * 16}
		m.intra = isKey || e.planes[0].isNew(m.x, m.y)
		m.encodeLuma(&e.planes[0], e.qp)
		m.encodeChroma(0, &e.planes[1], e.qp)
		m.encodeChroma(1, &e.planes[2], e.qp)
		if !m.intra && m.lumaPattern+m.chromaPattern == 0 {
			skipped++
			continue
		}
		if !isKey {
			w.unsigned(skipped)
		}
		skipped = 0
		m.write(&w, &e.planes, intraType)
	}
	if skipped > 0 {
		w.unsigned(skipped)
	}
	return w.unit(header)
}

// sequenceParameters returns the sequence parameter set (7.3.2.1 and E.1.1).
func (e *Encoder) sequenceParameters() []byte {
	var w writer
	w.put(profile<<16|constraints<<8|levelCode, 24)
	w.unsigned(0, 0, 2, 1) // its id; frame_num has 4 bits; frames are shown in order; one reference frame
	w.put(0, 1)            // no gaps in frame_num
	w.unsigned(e.columns-1, e.rows-1)
	w.put(0b111, 3) // not interlaced; direct_8x8_inference_flag; cropped
	w.unsigned(0, (e.columns*16-e.width)/2, 0, (e.rows*16-e.height)/2)
	w.put(0b1_00_1_101_0_1, 9)   // VUI; no aspect ratio or overscan; a signal of no particular format, with limited range and these colours:
	w.put(0x010101, 24)          // BT.709
	w.put(0b00000_1_1, 7)        // no chroma position or timing; restrictions, of which only the last two matter:
	w.unsigned(0, 0, 9, 9, 0, 1) // no frame is reordered, and a buffer for one is enough
	return w.unit(nalSequence)
}

// pictureParameters returns the picture parameter set (7.3.2.2).
func pictureParameters() []byte {
	var w writer
	w.unsigned(0, 0)    // its id, and that of the sequence parameter set
	w.put(0, 2)         // CAVLC; no fields
	w.unsigned(0, 0, 0) // one slice group; one reference frame
	w.put(0, 3)         // no weighted prediction
	w.unsigned(0, 0, 0) // the initial QPs are 26, without an offset for chroma
	w.put(0b100, 3)     // slices control the deblocking filter
	return w.unit(nalPicture)
}
