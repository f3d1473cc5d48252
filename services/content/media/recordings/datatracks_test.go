package recordings_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"grapevine/services/content/media/recordings"
)

// mp4Box returns an MP4 box.
func mp4Box(name string, content ...[]byte) []byte {
	all := slices.Concat(content...)
	return slices.Concat(numbers(uint32(len(all)+8)), []byte(name), all)
}

func numbers(all ...uint32) (b []byte) {
	for _, n := range all {
		b = binary.BigEndian.AppendUint32(b, n)
	}
	return b
}

// track returns a track whose samples have these sizes, two in each chunk.
func track(handler string, sizes, chunks []uint32) []byte {
	return mp4Box("trak", mp4Box("mdia",
		mp4Box("hdlr", numbers(0, 0), []byte(handler), numbers(0, 0, 0)),
		mp4Box("minf", mp4Box("stbl",
			mp4Box("stsc", numbers(0, 1, 1, 2, 1)),
			mp4Box("stsz", numbers(0, 0, uint32(len(sizes))), numbers(sizes...)),
			mp4Box("stco", numbers(0, uint32(len(chunks))), numbers(chunks...)),
		)),
	))
}

// A drone has written its positions between the frames, and the index at the end.
func TestDataTracksAreBlank(t *testing.T) {
	t.Parallel()
	trackFinder := mp4Box("mdat", []byte("PICTURE1 48.8N 2.2E PICTURE2 48.9N "))
	moov := mp4Box("moov", track("vide", []uint32{5, 4, 5, 4}, []uint32{8, 28}), track("meta", []uint32{6, 5, 6}, []uint32{17, 37}))
	file := slices.Concat(trackFinder, moov)
	dataTracks, err := recordings.DataTracks("video/mp4", bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	var got bytes.Buffer
	if _, err := got.ReadFrom(recordings.Blank(bytes.NewReader(file), dataTracks)); err != nil {
		t.Fatal(err)
	}
	zeros := func(n int) string { return strings.Repeat("\x00", n) }
	if want := string(trackFinder[:8]) + "PICTURE1 " + zeros(11) + "PICTURE2 " + zeros(6) + string(moov); got.String() != want {
		t.Errorf("%v makes %q of %q", dataTracks, got.Bytes()[:len(trackFinder)], trackFinder)
	}

	fragments := slices.Concat(moov, mp4Box("moof"), trackFinder)
	if _, err := recordings.DataTracks("video/mp4", bytes.NewReader(fragments)); !errors.Is(err, recordings.ErrUnclear) {
		t.Errorf("in fragments: %v", err)
	}
}

func FuzzDataTracks(f *testing.F) {
	for _, name := range []string{"film.mp4", "phone.mov", "sound.m4a"} {
		file, err := os.ReadFile("testdata/" + name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(file)
	}
	f.Add(mp4Box("moov", track("meta", []uint32{6, 5, 6}, []uint32{17, 37})))
	f.Fuzz(func(t *testing.T, file []byte) {
		dataTracks, err := recordings.DataTracks("video/mp4", bytes.NewReader(file))
		if err != nil {
			return
		}
		var got bytes.Buffer
		if _, err := got.ReadFrom(recordings.Blank(bytes.NewReader(file), dataTracks)); err != nil || got.Len() != len(file) {
			t.Errorf("%d bytes became %d, %v", len(file), got.Len(), err)
		}
	})
}
