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

// cleanedFrame cleans a frame of H.264 whose lengths have four bytes.
func cleanedFrame(frame string) string {
	b := []byte(frame)
	h264.cleaner([]byte{1, 0, 0, 0, 3})(b)
	return string(b)
}

func withLength(units string) string {
	return "\x00\x00\x00" + string([]byte{byte(len(units))}) + units
}

func TestAFrameKeepsItsPictureAndLosesItsPositionHoweverItsUnitsAreSeparated(t *testing.T) {
	t.Parallel()
	const start, picture, place, filled = "\x00\x00\x00\x01", "\x65\x88\x84", "\x05\x03GPS", "\x03\x03\xff\xff\xff"
	for name, frame := range map[string]string{
		"before the picture, under one length": withLength("\x06" + place + "\x80" + start + picture),
		"after the picture, under one length":  withLength(picture + start + "\x06" + place + "\x80"),
		"without lengths":                      start + "\x06" + place + "\x80" + start + picture,
		"with a zero appended":                 withLength("\x06"+place+"\x80\x00") + withLength(picture),
	} {
		if got, want := cleanedFrame(frame), strings.Replace(frame, place, filled, 1); got != want {
			t.Errorf("%s: it became %q, want %q", name, got, want)
		}
	}
	unescaped := withLength("\x06\x05\x08\x07"+start+"GPS\x80") + withLength(picture)
	if got := cleanedFrame(unescaped); strings.Contains(got, "GPS") || !strings.HasSuffix(got, withLength(picture)) {
		t.Errorf("with a start code in the position, it became %q", got)
	}
}

func TestOfRegisteredUserDataAFrameKeepsOnlyWhatChangesThePicture(t *testing.T) {
	t.Parallel()
	const hdr, captions, ofVendor = "\xb5\x00\x3c\x00\x01\x04", "\xb5\x00\x31GA94\x03GPS", "\x26\x12\x34GPS"
	messages := slices.Concat(message(4, captions), message(4, hdr), message(4, ofVendor))
	got := cleanedFrame(withLength("\x06" + string(messages) + "\x80"))
	if strings.Contains(got, "GPS") || !strings.Contains(got, hdr) {
		t.Errorf("it became %q", got)
	}
}

func TestAFrameOfMotionJPEGLosesItsEXIFData(t *testing.T) {
	t.Parallel()
	const picture = "\xff\xdb\x00\x03q\xff\xdapixels"
	for _, padding := range []string{"", "\xff"} {
		frame := []byte("\xff\xd8\xff\xe1\x00\x05GPS" + padding + picture)
		if cleanJPEG(frame); string(frame) != "\xff\xd8\xff\xe1\x00\x05\x00\x00\x00"+padding+picture {
			t.Errorf("it became %q", frame)
		}
	}
}
