package recordings

import (
	"bytes"
	"slices"
)

// Some cameras put their position into the frames themselves, beside the picture. The functions in this file overwrite
// that, and keep the length of a frame.

// nalCodec describes H.264 or HEVC, whose frames consist of NAL units.
type nalCodec struct {
	lengthAt int // the byte of the codec's configuration that says how long the length of a unit is
	header   int // bytes of a unit
	// classify takes the first byte of a unit. It neither belongs to the picture nor has messages if both are false.
	classify func(first byte) (isPicture, hasMessages bool)
}

var (
	h264 = nalCodec{lengthAt: 4, header: 1, classify: func(first byte) (bool, bool) {
		t := first & 31
		return t >= 1 && t <= 15 && t != 6 && t != 12 || t >= 19 && t <= 21, t == 6
	}}
	hevc = nalCodec{lengthAt: 21, header: 2, classify: func(first byte) (bool, bool) {
		const dolbyVision = 62 // and the next
		t := first >> 1 & 63
		return t <= 37 || t >= dolbyVision, t == 39 || t == 40
	}}
)

// cleaner returns the function that cleans a frame, given the first bytes of the configuration, or nil if those are
// not one.
func (n nalCodec) cleaner(config []byte) func(frame []byte) {
	if len(config) <= n.lengthAt || config[0] > 1 {
		return nil
	}
	width := int(config[n.lengthAt]&3) + 1
	return func(frame []byte) {
		if bytes.HasPrefix(frame, []byte("\x00"+startCode)) { // it has start codes in place of lengths
			n.cleanUnits(frame)
			return
		}
		for len(frame) >= width && bigEndian(frame[:width]) <= int64(len(frame)-width) {
			end := width + int(bigEndian(frame[:width]))
			n.cleanUnits(frame[width:end])
			frame = frame[end:]
		}
		clear(frame)
	}
}

// cleanAVCConfig cleans the units in the configuration of H.264, and empties what follows its end (ISO/IEC 14496-15).
func cleanAVCConfig(config []byte) {
	const countAt, extension, reservedBits = 5, 4, 0xfc
	if len(config) <= countAt || config[0] != 1 {
		return
	}
	rest := h264.cleanList(config[countAt+1:], int64(config[countAt]&31)) // sequence parameter sets
	if len(rest) > 0 {
		rest = h264.cleanList(rest[1:], int64(rest[0])) // picture parameter sets
	}
	if len(rest) >= extension && rest[0]&reservedBits == reservedBits { // the High profiles may have a third list
		rest = h264.cleanList(rest[extension:], int64(rest[extension-1]))
	}
	clear(rest)
}

// cleanHEVCConfig is cleanAVCConfig for HEVC, which has a list for each type of unit, and so also for SEI messages.
func cleanHEVCConfig(config []byte) {
	const countAt, listHeader = 22, 3
	if len(config) <= countAt || config[0] != 1 {
		return
	}
	rest := config[countAt+1:]
	for lists := config[countAt]; lists > 0 && len(rest) >= listHeader; lists-- {
		rest = hevc.cleanList(rest[listHeader:], bigEndian(rest[1:listHeader]))
	}
	clear(rest)
}

// cleanList cleans a number of units in a configuration, and returns what follows them.
func (n nalCodec) cleanList(b []byte, count int64) (rest []byte) {
	const width = 2 // of a length
	for ; count > 0 && len(b) >= width && bigEndian(b[:width]) <= int64(len(b)-width); count-- {
		end := width + bigEndian(b[:width])
		n.cleanUnits(b[width:end])
		b = b[end:]
	}
	return b
}

// configBytes is enough of a configuration for nalCodec.cleaner.
const configBytes = 22

// The bytes that fill a unit, and that end it.
const filler, unitEnd = 0xff, 0x80

// startCode separates units that have no lengths. It cannot occur within one.
const startCode = "\x00\x00\x01"

// cleanUnits cleans what has one length. Older phones put several units there, and some cameras append zeros.
func (n nalCodec) cleanUnits(b []byte) {
	for len(b) > 0 {
		unit, rest, _ := bytes.Cut(b, []byte(startCode))
		if unit = bytes.TrimRight(unit, "\x00"); n.isCutShort(unit) {
			unit, rest = b, nil
		}
		n.cleanUnit(unit)
		b = rest
	}
}

// isCutShort reports whether a unit is a camera's data that goes on, because it only happens to contain a start code.
func (n nalCodec) isCutShort(unit []byte) bool {
	if len(unit) == 0 {
		return false
	}
	isPicture, _ := n.classify(unit[0])
	return !isPicture && unit[len(unit)-1] != unitEnd
}

func (n nalCodec) cleanUnit(unit []byte) {
	if len(unit) <= n.header {
		return
	}
	content := unit[n.header : len(unit)-1]
	switch isPicture, hasMessages := n.classify(unit[0]); {
	case isPicture:
		return
	case hasMessages && len(content) >= 2:
		cleanMessages(content)
	default:
		copy(content, bytes.Repeat([]byte{filler}, len(content)))
	}
	unit[len(unit)-1] = unitEnd
}

// shownMessages are the types of SEI message that affect playback: timing, cropping, recovery points, film grain,
// stereo, orientation, parameter sets, colour, light, and transparency.
var shownMessages = []int{0, 1, 2, 6, 19, 45, 47, 129, 137, 141, 142, 144, 147, 148, 149, 165, 176}

// shownUserData has the beginnings of the user data that affects playback, by its type of message. The rest is up to a
// vendor, or captions, which can have a position as subtitles do.
var shownUserData = map[int][]string{
	4: { // registered with the ITU, by country and provider
		"\xb5\x00\x3c", "\xb5\x00\x3b", "\xb5\x00\x3a", "\x26\x00\x04", // HDR10+, Dolby Vision, SL-HDR, HDR Vivid
		"\xb5\x00\x90", "\xb5\x00\x31GA94\x09", // SMPTE ST 2094
		"\xb5\x58\x90", // film grain
	},
	// The version of x264, by which decoders work around its faults.
	5: {"\xdc\x45\xe9\xbd\xe6\xd9\x48\xb7\x96\x2c\xd8\x20\xd9\x23\xee\xef"},
}

func isShown(kind int, payload []byte) bool {
	begins := func(prefix string) bool { return bytes.HasPrefix(payload, []byte(prefix)) }
	return slices.Contains(shownMessages, kind) || slices.ContainsFunc(shownUserData[kind], begins)
}

// cleanMessages keeps the SEI messages that affect playback, and puts filler messages after them.
func cleanMessages(content []byte) {
	const fillerType = 3
	var kept []byte
	all := bytes.ReplaceAll(content, []byte{0, 0, 3}, []byte{0, 0})
	for rest := all; len(rest) > 0; {
		kind, afterKind := summedNumber(rest)
		size, payload := summedNumber(afterKind)
		if len(afterKind) == 0 || size > len(payload) {
			break
		}
		if isShown(kind, payload[:size]) {
			kept = append(kept, rest[:len(rest)-len(payload)+size]...)
		}
		rest = payload[size:]
	}
	if len(kept) == len(all) {
		return
	}
	out := escaped(append(kept, fillerType))
	if len(out) >= len(content) { // no room for the filler's size
		out = []byte{fillerType}
	}
	// The size takes a byte more for every 255, so one message cannot have every length.
	if (len(content)-len(out))%256 == 0 {
		out = append(out, 0, fillerType)
	}
	room := len(content) - len(out) - 1
	copy(content, bytes.Repeat([]byte{filler}, len(content)))
	copy(content, out)
	content[len(out)+room/256] = byte(room % 256)
}

// summedNumber reads a number as SEI messages and Vorbis code it: the sum of all bytes up to the first below 255.
func summedNumber(b []byte) (n int, rest []byte) {
	for i, part := range b {
		if n += int(part); part < 255 {
			return n, b[i+1:]
		}
	}
	return n, nil
}

// escaped inserts the bytes that keep the content of a unit from looking like the start of another.
func escaped(b []byte) (out []byte) {
	for _, next := range b {
		if next <= 3 && bytes.HasSuffix(out, []byte{0, 0}) {
			out = append(out, 3)
		}
		out = append(out, next)
	}
	return out
}

// cleanJPEG empties the comments and application segments of a frame of Motion JPEG, except those about its colours.
func cleanJPEG(frame []byte) {
	const scan, jfif, adobe = 0xda, 0xe0, 0xee
	for b := frame[min(2, len(frame)):]; len(b) >= 4 && b[0] == 0xff && b[1] != scan; {
		if b[1] == 0xff { // padding before a marker
			b = b[1:]
			continue
		}
		end := min(max(2+int(bigEndian(b[2:4])), 4), len(b))
		if b[1] > jfif && b[1] != adobe {
			clear(b[4:end])
		}
		b = b[end:]
	}
}
