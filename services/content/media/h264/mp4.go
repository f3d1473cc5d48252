package h264

import (
	"encoding/binary"
	"slices"
)

var be = binary.BigEndian

func box(kind string, content ...[]byte) []byte {
	all := slices.Concat(content...)
	return slices.Concat(words(8+len(all)), []byte(kind), all)
}

// words encodes numbers of 32 bits. The first of most boxes holds their version and flags.
func words(values ...int) (b []byte) {
	for _, v := range values {
		b = be.AppendUint32(b, uint32(v))
	}
	return b
}

// MP4 returns the video as a file. Its index comes first, so that it plays while it loads.
func (e *Encoder) MP4() []byte {
	kind := box("ftyp", []byte("isom"), words(0x200), []byte("isomiso2avc1mp41"))
	const header = 8 // of the box with the samples
	return slices.Concat(kind, e.movie(len(kind)+len(e.movie(0))+header), words(header+len(e.data)), []byte("mdat"), e.data)
}

// movie returns the index of a file whose samples begin at an offset (ISO/IEC 14496-12).
func (e *Encoder) movie(offset int) []byte {
	const (
		perSecond  = 1000
		one        = 1 << 16 // as a fixed-point number
		enabled    = 3
		noLanguage = 0x55c4 << 16
	)
	duration, matrix := int(e.duration.Milliseconds()), words(one, 0, 0, 0, one, 0, 0, 0, 1<<30)
	return box("moov",
		box("mvhd", words(0, 0, 0, perSecond, duration, one, 1<<24, 0, 0), matrix, make([]byte, 24), words(2)),
		box("trak",
			box("tkhd", words(enabled, 0, 0, 1, 0, duration, 0, 0, 0, 0), matrix, words(e.width*one, e.height*one)),
			box("mdia",
				box("mdhd", words(0, 0, 0, perSecond, duration, noLanguage)),
				box("hdlr", words(0, 0), []byte("vide"), make([]byte, 13)),
				box("minf",
					box("vmhd", words(1, 0, 0)),
					box("dinf", box("dref", words(0, 1), box("url ", words(1)))), // the samples are in this file
					e.sampleTable(offset)))))
}

func (e *Encoder) sampleTable(offset int) []byte {
	var delays, sizes []byte
	for _, s := range e.samples {
		delays, sizes = append(delays, words(1, int(s.delay.Milliseconds()))...), append(sizes, words(s.size)...)
	}
	n := len(e.samples)
	return box("stbl",
		box("stsd", words(0, 1), e.sampleEntry()),
		box("stts", words(0, n), delays),
		box("stss", words(0, 1, 1)),       // only the first is a key frame
		box("stsc", words(0, 1, 1, n, 1)), // one chunk has them all
		box("stsz", words(0, 0, n), sizes),
		box("stco", words(0, 1, offset)))
}

// sampleEntry describes the codec (ISO/IEC 14496-15).
func (e *Encoder) sampleEntry() []byte {
	const dpi = 72 << 16
	sequence, picture := e.sequenceParameters(), pictureParameters()
	return box("avc1",
		words(0, 1, 0, 0, 0, 0, e.width<<16|e.height, dpi, dpi, 0),
		[]byte{0, 1}, make([]byte, 32), []byte{0, 24, 0xff, 0xff}, // one frame per sample; no name; in colour
		box("avcC", []byte{1, profile, constraints, levelCode, 0xff}, // the length of a NAL unit has four bytes
			[]byte{0xe1, 0, byte(len(sequence))}, sequence, []byte{1, 0, byte(len(picture))}, picture))
}
