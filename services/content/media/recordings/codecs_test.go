package recordings

import (
	"bytes"
	"slices"
	"strings"
	"testing"
)

func message(kind byte, payload string) []byte {
	size := append(bytes.Repeat([]byte{255}, len(payload)/255), byte(len(payload)%255))
	return slices.Concat([]byte{kind}, size, []byte(payload))
}

func TestAFrameLosesACamerasMessageOfAnySizeAndKeepsItsColour(t *testing.T) {
	t.Parallel()
	colour, picture := message(144, "\x00\x00\x00\x00"), []byte("\x00\x03\x65\x88\x84")
	for size := 1; size < 800; size++ {
		place := message(5, strings.Repeat("GPS\x00\x00\x01", 200)[:size])
		unit := slices.Concat([]byte{6}, escaped(slices.Concat(colour, place)), []byte{unitEnd})
		frame := slices.Concat([]byte{byte(len(unit) >> 8), byte(len(unit))}, unit, picture)
		h264.cleaner([]byte{1, 0, 0, 0, 1})(frame)

		rest := bytes.ReplaceAll(frame[3:1+len(unit)], []byte{0, 0, 3}, []byte{0, 0})
		rest, hasColour := bytes.CutPrefix(rest, colour)
		if !hasColour || !bytes.HasSuffix(frame, append([]byte{unitEnd}, picture...)) {
			t.Fatalf("with %d bytes, it became %x", size, frame)
		}
		for len(rest) > 0 {
			n, payload := summedNumber(rest[1:])
			if rest[0] != 3 || n > len(payload) || bytes.Count(payload[:n], []byte{filler}) != n {
				t.Fatalf("with %d bytes, %x is no filler", size, rest)
			}
			rest = payload[n:]
		}
	}
}

func TestAFrameOfMotionJPEGLosesItsEXIFData(t *testing.T) {
	t.Parallel()
	frame := []byte("\xff\xd8\xff\xe1\x00\x05GPS\xff\xdb\x00\x03q\xff\xdapixels")
	if cleanJPEG(frame); string(frame) != "\xff\xd8\xff\xe1\x00\x05\x00\x00\x00\xff\xdb\x00\x03q\xff\xdapixels" {
		t.Errorf("it became %q", frame)
	}
}
