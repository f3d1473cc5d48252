package pictures_test

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"os"
	"slices"
	"strings"
	"testing"

	"grapevine/services/content/media/pictures"
)

const secret = "Secret 48.8N 2.2"

func before(file []byte, mark, more string) []byte {
	return slices.Insert(bytes.Clone(file), bytes.Index(file, []byte(mark)), []byte(more)...)
}

// beforeEnd returns a PNG with a further last chunk.
func beforeEnd(file []byte, id, data string) []byte {
	chunk := append(binary.BigEndian.AppendUint32(nil, uint32(len(data))), id+data...)
	chunk = binary.BigEndian.AppendUint32(chunk, crc32.ChecksumIEEE(chunk[4:]))
	return before(file, "\x00\x00\x00\x00IEND", string(chunk))
}

// withinChunk returns a WebP with more bytes at the end of its first chunk with an ID.
func withinChunk(file []byte, id, more string) []byte {
	le, at := binary.LittleEndian, bytes.Index(file, []byte(id))
	size := le.Uint32(file[at+4:])
	file = slices.Insert(bytes.Clone(file), at+8+int(size), []byte(more)...)
	le.PutUint32(file[at+4:], size+uint32(len(more)))
	le.PutUint32(file[4:], uint32(len(file)-8))
	return file
}

func TestAPictureKeepsOnlyWhatIsNeededToShowIt(t *testing.T) {
	t.Parallel()
	cleaned := func(name string) []byte { return prepare(t, must(os.ReadFile("testdata/"+name)), 0).Data }
	jpg, cmyk, png := cleaned("progressive.jpg"), cleaned("looks/cmyk.jpg"), cleaned("looks/linear.png")
	gif, moving, still := cleaned("moving.gif"), cleaned("moving.webp"), cleaned("looks/lossy.webp")
	odd := cleaned("looks/subsampled.jpg")
	adobe := bytes.Index(cmyk, []byte("Adobe"))
	longAdobe := slices.Insert(bytes.Clone(cmyk), adobe+12, []byte(secret)...)
	longAdobe[adobe-1] += byte(len(secret))
	const timing, loop = "\x21\xf9\x04", "\x21\xff\x0bNETSCAPE2.0\x03\x01\x00\x00"
	for place, c := range map[string]struct{ file, want []byte }{
		"between the segments of a JPEG": {before(jpg, "\xff\xc4", secret), jpg},
		"after the pixels of a JPEG":     {before(cmyk, "\xff\xd9", secret), cmyk},
		"after subsampled pixels":        {before(odd, "\xff\xd9", secret), odd},
		"in Adobe's segment":             {longAdobe, cmyk},
		"after a JPEG":                   {slices.Concat(jpg, []byte(secret)), jpg},
		"after the pixels of a PNG":      {beforeEnd(png, "IDAT", secret), png},
		"in a known chunk":               {beforeEnd(png, "pHYs", secret), png},
		"in a frame of a still PNG":      {beforeEnd(png, "fdAT", secret), png},
		"after a PNG":                    {slices.Concat(png, []byte(secret)), png},
		"in the text of a GIF":           {before(gif, timing, "\x21\x01\x0c123456789012\x10"+secret+"\x00"), gif},
		"after its loop count":           {bytes.Replace(gif, []byte(loop), []byte(loop+"\x10"+secret), 1), gif},
		"after a GIF":                    {slices.Concat(gif, []byte(secret)), gif},
		"in a frame of a WebP":           {withinChunk(moving, "ANMF", "gps \x10\x00\x00\x00"+secret), moving},
		"after its loop":                 {withinChunk(moving, "ANIM", secret), moving},
		"as a second image":              {slices.Concat(still, []byte("VP8 \x10\x00\x00\x00"+secret)), still},
	} {
		t.Run(place, func(t *testing.T) {
			if got := prepare(t, c.file, 0).Data; !bytes.Contains(c.file, []byte(secret)) || !bytes.Equal(got, c.want) {
				t.Errorf("%q became %q", c.file, got)
			}
		})
	}
}

func TestAWebPKeepsTheFramesAfterAnEmptyChunk(t *testing.T) {
	t.Parallel()
	moving := prepare(t, must(os.ReadFile("testdata/moving.webp")), 0).Data
	file := slices.Insert(bytes.Clone(moving), bytes.LastIndex(moving, []byte("ANMF")), []byte("XMP \x00\x00\x00\x00")...)
	if got := prepare(t, file, 0).Data; !bytes.Equal(got, moving) {
		t.Errorf("%d bytes became %d", len(moving), len(got))
	}
}

func TestAWebPOfCountlessChunksIsRefused(t *testing.T) {
	t.Parallel()
	file := string(must(os.ReadFile("testdata/moving.webp"))) + strings.Repeat("tiny\x02\x00\x00\x00..", 300_000)
	if _, err := pictures.New(1<<20).Prepare(t.Context(), pictures.WebP, strings.NewReader(file), 0); err == nil {
		t.Error("it is accepted")
	}
}

func TestAColourProfileKeepsItsColoursButNotItsDevice(t *testing.T) {
	t.Parallel()
	plain, linear := must(os.ReadFile("testdata/looks/subsampled.jpg")), profile("RGB ", 1)
	ofDevice := slices.Concat(linear, []byte(secret))
	entry := bytes.Index(ofDevice, []byte("kTRC")) // RGB does not need it
	copy(ofDevice[entry:], "mmod")
	binary.BigEndian.PutUint64(ofDevice[entry+4:], uint64(len(linear))<<32|uint64(len(secret)))
	binary.BigEndian.PutUint32(ofDevice, uint32(len(ofDevice)))
	for _, side := range []int{0, 400} {
		got, want := prepare(t, withProfile(plain, ofDevice), side), prepare(t, withProfile(plain, linear), side)
		if bytes.Contains(got.Data, []byte(secret)) || prepare(t, got.Data, 0).BlurHash != prepare(t, want.Data, 0).BlurHash {
			t.Errorf("at a size of %d, it became %q", side, got.Data)
		}
	}
}
