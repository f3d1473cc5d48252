package recordings

import (
	"bytes"
	"encoding/binary"
	"io"
	"math"
	"time"
)

// Info describes a recording. Fields that the file does not specify are zero.
type Info struct {
	Video, Audio  bool
	Unplayable    bool // it has a Matroska track that browsers cannot play
	RareCodec     bool // it is MP4 with video that some browsers cannot decode, such as HEVC
	Width, Height int  // as displayed: rotated, and with square pixels
	Duration      time.Duration
	FrameRate     float64 // the average, in frames a second
}

// Probe reads the headers of a recording, whose container is given by a media type. It decodes
// nothing, and returns only errors from the reader.
func Probe(kind string, r io.ReadSeeker) (info Info, err error) {
	s := open(r)
	switch {
	case isMP4(kind):
		info = s.probeMP4()
	case kind == "video/webm":
		info = s.probeWebM()
	case kind == "audio/ogg", kind == "video/ogg":
		info = s.probeOgg()
	case kind == "audio/wav":
		info = s.probeWAV()
	default:
		info = s.probeTagged()
	}
	const maxSide = 1 << 16
	if min(info.Width, info.Height) < 1 || max(info.Width, info.Height) > maxSide {
		info.Width, info.Height = 0, 0
	}
	return info, s.err
}

// duration converts ticks to a duration, or returns 0 if the result is implausible.
func duration(ticks, perSecond float64) time.Duration {
	const longest = 1000 * time.Hour
	if seconds := ticks / perSecond; seconds > 0 && seconds < longest.Seconds() {
		return time.Duration(seconds * float64(time.Second))
	}
	return 0
}

// frameRate returns the frames a second, to three decimal places, or 0 if the length is unknown.
func frameRate(frames float64, length time.Duration) float64 {
	if length <= 0 {
		return 0
	}
	return math.Round(frames/length.Seconds()*1000) / 1000
}

// source provides random access to a file. It records the first error, and returns zeros after
// that.
type source struct {
	r      io.ReadSeeker
	size   int64
	err    error
	window []byte // the file's content at offset from
	from   int64
}

func open(r io.ReadSeeker) *source {
	s := &source{r: r}
	s.size, s.err = r.Seek(0, io.SeekEnd)
	return s
}

// maxAhead limits how much more is read than was asked for. That serves the next calls, which often overlap.
const maxAhead = 4 << 20

// bytes returns n bytes, which are zeros beyond the end of the file. They stay valid, and must not be changed.
func (s *source) bytes(at, n int64) []byte {
	if at < 0 || at >= s.size { // the window stays
		return make([]byte, n)
	}
	if at < s.from || at-s.from > int64(len(s.window))-n {
		s.from, s.window = at, make([]byte, max(n+min(n, maxAhead), 4096))
		if s.err == nil {
			if _, s.err = s.r.Seek(at, io.SeekStart); s.err == nil {
				_, s.err = io.ReadFull(s.r, s.window[:min(int64(len(s.window)), s.size-at)])
			}
		}
	}
	return s.window[at-s.from:][:n]
}

// has reports whether the file contains text at an offset.
func (s *source) has(at int64, text string) bool {
	return string(s.bytes(at, int64(len(text)))) == text
}

// big returns a big-endian number of up to 8 bytes.
func (s *source) big(at, size int64) int64 { return bigEndian(s.bytes(at, size)) }

func bigEndian(digits []byte) (n int64) {
	for _, b := range digits {
		n = n<<8 | int64(b)
	}
	return n
}

// little returns a little-endian number of up to 8 bytes.
func (s *source) little(at, size int64) int64 {
	var b [8]byte
	copy(b[:], s.bytes(at, size))
	return int64(binary.LittleEndian.Uint64(b[:]))
}

// probeTagged reads FLAC, MP3 and AAC, after their ID3 tags.
func (s *source) probeTagged() Info {
	at := s.afterTags()
	if s.has(at, flacSignature) {
		stream := uint64(s.big(at+18, 8)) // 20 bits of sample rate, 8 other bits, and 36 bits of sample count
		return Info{Audio: true, Duration: duration(float64(stream&(1<<36-1)), float64(stream>>44))}
	}
	seconds := 0.0
	for at < s.size {
		size, length := audioFrame(s.bytes(at, audioHeader))
		at, seconds = at+max(size, 1), seconds+length
	}
	return Info{Audio: true, Duration: duration(seconds, 1)}
}

// audioFrame returns the size and duration in seconds of the MP3 or AAC frame at the start of b, or
// 0 if there is none.
func audioFrame(b []byte) (size int64, seconds float64) {
	const mpeg1, layer3, layer2 = 3, 1, 2
	if b[0] != 0xff || b[1]&0xe0 != 0xe0 {
		return 0, 0
	}
	if b[1]&0x16 == 0x10 { // AAC in ADTS
		rate := [16]float64{96000, 88200, 64000, 48000, 44100, 32000, 24000, 22050, 16000, 12000, 11025, 8000, 7350}[b[2]>>2&15]
		if rate == 0 {
			return 0, 0
		}
		return int64(b[3]&3)<<11 | int64(b[4])<<3 | int64(b[5]>>5), 1024 * float64(b[6]&3+1) / rate
	}
	version := b[1] >> 3 & 3
	rate := [4]int64{44100, 48000, 32000}[b[2]>>2&3] >> [4]int{2, 63, 1, 0}[version]
	samples, kbits := int64(576), [16]int64{0, 8, 16, 24, 32, 40, 48, 56, 64, 80, 96, 112, 128, 144, 160}[b[2]>>4]
	if version == mpeg1 {
		samples, kbits = 1152, [16]int64{0, 32, 40, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320}[b[2]>>4]
	}
	layer := b[1] >> 1 & 3
	if layer == layer2 {
		if samples = 1152; version == mpeg1 {
			kbits = [16]int64{0, 32, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320, 384}[b[2]>>4]
		}
	}
	if layer != layer3 && layer != layer2 || rate == 0 || kbits == 0 {
		return 0, 0
	}
	return samples*kbits*125/rate + int64(b[2]>>1&1), float64(samples) / float64(rate)
}

// probeOgg reads the first page of each stream, which names its codec, and the positions in the others.
func (s *source) probeOgg() (info Info) {
	clocks := map[int64]func(position int64) time.Duration{}
	for at := int64(0); s.has(at, "OggS"); {
		serial := s.little(at+14, 4)
		body, size := s.oggPage(at)
		if s.big(at+5, 1)&firstPage != 0 && len(clocks) < maxTracks {
			clocks[serial] = s.oggStream(at+body, &info)
		} else if clock, position := clocks[serial], s.little(at+6, 8); clock != nil && position > 0 {
			info.Duration = max(info.Duration, clock(position))
		}
		at += size
	}
	return info
}

// oggStream adds the stream whose first packet is at an offset to info, and returns a function that
// converts its positions to times.
func (s *source) oggStream(at int64, info *Info) func(position int64) time.Duration {
	var rate, skipped int64
	switch head := s.bytes(at, 8); {
	case bytes.HasPrefix(head, []byte("\x80theora")):
		info.Video, info.Width, info.Height = true, int(s.big(at+14, 3)), int(s.big(at+17, 3))
		perSecond, shift := float64(s.big(at+22, 4))/float64(s.big(at+26, 4)), s.big(at+40, 2)>>5&31
		info.FrameRate = frameRate(1000, duration(1000, perSecond))
		return func(p int64) time.Duration { return duration(float64(p>>shift+p&(1<<shift-1)), perSecond) }
	case bytes.HasPrefix(head, []byte("\x01vorbis")):
		rate = s.little(at+12, 4)
	case bytes.HasPrefix(head, []byte("OpusHead")):
		rate, skipped = 48000, s.little(at+10, 2)
	case bytes.HasPrefix(head, []byte("\x7fFLAC")):
		rate = s.big(at+27, 3) >> 4
	case bytes.HasPrefix(head, []byte("Speex")):
		rate = s.little(at+36, 4)
	default:
		return nil
	}
	info.Audio = true
	return func(p int64) time.Duration { return duration(float64(p-skipped), float64(rate)) }
}
