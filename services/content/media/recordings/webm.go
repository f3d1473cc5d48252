package recordings

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
	"strings"
)

// number returns the variable-length integer at the start of b, and its length: one more than the
// number of leading zero bits. length is 0 if b is too short.
func number(b []byte) (n uint64, length int) {
	if len(b) == 0 || b[0] == 0 {
		return 0, 0
	}
	length = bits.LeadingZeros8(b[0]) + 1
	if len(b) < length {
		return 0, 0
	}
	for _, c := range b[:length] {
		n = n<<8 | uint64(c)
	}
	return n, length
}

// playable lists the Matroska codecs that browsers record or play.
var playable = []string{"V_VP8", "V_VP9", "V_AV1", "V_MPEG4/ISO/AVC", "V_MPEGH/ISO/HEVC", "A_OPUS", "A_VORBIS", "A_AAC", "A_MPEG/L3", "A_FLAC", "A_PCM/"}

// probeWebM reads the elements in order, ignoring their nesting. Browsers write segments and
// clusters of unknown size and no duration, so the time of the last block is used instead.
func (s *source) probeWebM() (info Info) {
	const (
		video, projection, roll                    = 0xe0, 0x7670, 0x7675
		tickLength, length, nanosPerSecond         = 0x2ad7b1, 0x4489, 1e9
		width, height, displayWidth, displayHeight = 0xb0, 0xba, 0x54b0, 0x54ba
	)
	values := map[uint64]float64{tickLength: 1e6}
	var last, videoTrack, frames float64
	for at := int64(0); at < s.size; {
		b := s.bytes(at, 16)
		id, idBytes := number(b)
		coded, sizeBytes := number(b[idBytes:])
		if idBytes == 0 || sizeBytes == 0 {
			break
		}
		size := int64(coded &^ (1 << (7 * sizeBytes)))
		at += int64(idBytes + sizeBytes)
		switch id {
		case ebmlSegment, ebmlInfo, ebmlCluster, ebmlTracks, ebmlTrack, video, projection, ebmlBlockGroup:
			continue
		case ebmlCodec:
			name := string(s.bytes(at, min(size, 32)))
			if !info.Video {
				videoTrack = values[ebmlTrackNumber]
			}
			info.Video, info.Audio = info.Video || strings.HasPrefix(name, "V_"), info.Audio || strings.HasPrefix(name, "A_")
			info.Unplayable = info.Unplayable || !slices.ContainsFunc(playable, func(p string) bool { return strings.HasPrefix(name, p) })
		case ebmlTrackNumber, tickLength, ebmlClusterTime, width, height, displayWidth, displayHeight:
			values[id] = float64(s.big(at, min(size, 8)))
		case length, roll:
			if values[id] = math.Float64frombits(uint64(s.big(at, 8))); size == 4 {
				values[id] = float64(math.Float32frombits(uint32(s.big(at, 4))))
			}
		case ebmlBlock, ebmlSimpleBlock: // the number of its track, then its time within the cluster
			of, n := number(s.bytes(at, 8))
			if info.Video && float64(of&^(1<<(7*n))) == videoTrack {
				frames++
			}
			last = max(last, values[ebmlClusterTime]+float64(int16(s.big(at+int64(n), 2))))
		}
		at += size
	}
	info.Duration = duration(cmp.Or(values[length], last), nanosPerSecond/values[tickLength])
	info.Width, info.Height, info.FrameRate = int(values[width]), int(values[height]), frameRate(frames, info.Duration)
	if values[displayWidth] > 0 && values[displayHeight] > 0 {
		info.Width = int(math.Round(values[height] * values[displayWidth] / values[displayHeight]))
	}
	if math.Abs(values[roll]) == 90 {
		info.Width, info.Height = info.Height, info.Width
	}
	return info
}
