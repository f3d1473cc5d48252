package recordings_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"grapevine/services/content/media/recordings"
	"grapevine/testnet/testenv"
)

// kinds maps the name suffixes of the files in testdata to media types.
var kinds = map[string]string{
	".mp4": "video/mp4", ".mov": "video/quicktime", ".m4a": "audio/mp4", ".webm": "video/webm", ".ogg": "audio/ogg", ".opus": "audio/ogg",
	".mp3": "audio/mpeg", ".flac": "audio/flac", ".wav": "audio/wav",
}

func clean(t *testing.T, kind string, file []byte) []byte {
	t.Helper()
	var cleaned bytes.Buffer
	if err := recordings.Clean(&cleaned, kind, bytes.NewReader(file)); err != nil {
		t.Fatal(err)
	}
	return cleaned.Bytes()
}

func read(name string) []byte { return testenv.Must(os.ReadFile(name)) }

func probe(kind string, file []byte) recordings.Info {
	return testenv.Must(recordings.Probe(kind, bytes.NewReader(file)))
}

// secret is what no result may contain.
const secret = "Secret $GPRMC,4851.5,N,00217.7,E"

// expectClean checks that a file with a secret loses it, and is measured like the file that it was made of.
func expectClean(t *testing.T, kind string, file, madeOf []byte) (cleaned []byte) {
	t.Helper()
	cleaned = clean(t, kind, file)
	if word := []byte("Secret"); !bytes.Contains(file, word) || bytes.Contains(cleaned, word) {
		t.Errorf("%d secrets of %d are left", bytes.Count(cleaned, word), bytes.Count(file, word))
	}
	if got, want := probe(kind, cleaned), probe(kind, madeOf); got != want {
		t.Errorf("it is %+v, want %+v", got, want)
	}
	if !bytes.Equal(clean(t, kind, cleaned), cleaned) {
		t.Error("it changes again")
	}
	return cleaned
}

// The files in testdata were made with ffmpeg, with the word Secret in all metadata: title,
// location, comments. The tests of node/front/console play the cleaned files.
func TestEveryFormatLosesItsMetadataAndWhatIsAppended(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("testdata/*.*")
	if err != nil || len(files) < len(kinds) {
		t.Fatalf("%d files, %v", len(files), err)
	}
	for _, name := range files {
		t.Run(filepath.Base(name), func(t *testing.T) {
			file, kind := read(name), kinds[filepath.Ext(name)]
			cleaned := expectClean(t, kind, file, file)
			for _, trailer := range [][]byte{[]byte(secret), mp4Box("free", secret), []byte("APETAGEX" + secret)} {
				if got := expectClean(t, kind, slices.Concat(cleaned, trailer), file); !bytes.Equal(got, cleaned) {
					t.Errorf("%q changes the result", trailer)
				}
			}
		})
	}
}

func mp4Box(name, content string) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(content)+8)), name+content...)
}

// withinBox returns a file with more bytes at the end of the last of some nested boxes. That moves no samples if
// they come first.
func withinBox(file []byte, path []string, more []byte) []byte {
	file, at, end := bytes.Clone(file), bytes.Index(file, []byte("mdat")), 0
	for _, name := range path {
		at += bytes.Index(file[at:], []byte(name))
		size := binary.BigEndian.Uint32(file[at-4:])
		binary.BigEndian.PutUint32(file[at-4:], size+uint32(len(more)))
		end = at - 4 + int(size)
	}
	return slices.Insert(file, end, more...)
}

func TestAnMP4KeepsNothingInAnyBoxThatPlaybackDoesNotNeed(t *testing.T) {
	t.Parallel()
	const kind, tables = "video/quicktime", "moov trak mdia minf stbl"
	file := read("testdata/phone.mov")
	samples := file[bytes.Index(file, []byte("mdat"))+4 : bytes.Index(file, []byte("moov"))-4]
	for _, path := range []string{
		"mdat", "moov", "moov mvhd", "moov trak", "moov trak tkhd", "moov trak edts", "moov trak mdia",
		"moov trak mdia hdlr", "moov trak mdia minf", "moov trak mdia minf dinf dref", tables, tables + " stco",
		tables + " stsz", tables + " stsd avc1", tables + " stsd avc1 avcC",
	} {
		t.Run(path, func(t *testing.T) {
			for _, more := range [][]byte{mp4Box("free", secret), mp4Box("gps ", secret), []byte(secret)} {
				if !bytes.Contains(expectClean(t, kind, withinBox(file, strings.Fields(path), more), file), samples) {
					t.Errorf("with %q, the samples have changed", more)
				}
			}
		})
	}
}

func TestWhatLiesBetweenFramesOrPagesIsRemoved(t *testing.T) {
	t.Parallel()
	for name, next := range map[string]string{
		"sound.mp3": "\xff\xf3", "sound.flac": "\xff\xf8", "sound.ogg": "OggS", "sound.opus": "OggS",
	} {
		t.Run(name, func(t *testing.T) {
			kind := kinds[filepath.Ext(name)]
			file := clean(t, kind, read("testdata/"+name))
			at := len(file) / 4
			if name == "sound.flac" {
				at = 0
			}
			at += bytes.Index(file[at:], []byte(next))
			if !bytes.Equal(clean(t, kind, slices.Insert(bytes.Clone(file), at, []byte(secret)...)), file) {
				t.Error("the result has changed")
			}
		})
	}
}

func TestAWebMKeepsNothingInVoidOrUnknownElements(t *testing.T) {
	t.Parallel()
	file := read("../testdata/live.webm") // its segment has no size, so it can grow
	at := bytes.Index(file, []byte("\x1f\x43\xb6\x75"))
	for _, header := range []string{"\xec\xa0", "\x4f\x11\xa0", "\x00"} {
		expectClean(t, "video/webm", slices.Insert(bytes.Clone(file), at, []byte(header+secret)...), file)
	}
}

func TestAFileWithoutVideoOrAudioIsRefused(t *testing.T) {
	t.Parallel()
	for end, kind := range kinds {
		file := read(testenv.Must(filepath.Glob("testdata/*" + end))[0])
		err := recordings.Clean(io.Discard, kind, strings.NewReader(string(file[:12])+strings.Repeat(secret, 100)))
		if !errors.Is(err, recordings.ErrUnplayable) {
			t.Errorf("%s: %v", end, err)
		}
	}
}

func TestTheFrameRateOfAVideoIsMeasured(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]float64{"film.mp4": 5, "film.webm": 5, "front.mp4": 5, "phone.mov": 5, "sound.m4a": 0} {
		file, err := os.ReadFile("testdata/" + name)
		if err != nil {
			t.Fatal(err)
		}
		if info, err := recordings.Probe(kinds[filepath.Ext(name)], bytes.NewReader(file)); err != nil || math.Abs(info.FrameRate-want) > want/10 {
			t.Errorf("%s: %v frames a second, %v, want %v", name, info.FrameRate, err, want)
		}
	}
}

func FuzzClean(f *testing.F) {
	for end, kind := range kinds {
		files, _ := filepath.Glob("testdata/*" + end)
		for _, name := range files {
			file, err := os.ReadFile(name)
			if err != nil {
				f.Fatal(err)
			}
			f.Add(kind, file)
		}
	}
	f.Fuzz(func(t *testing.T, kind string, file []byte) {
		var cleaned bytes.Buffer
		err := recordings.Clean(&cleaned, kind, bytes.NewReader(file))
		if err != nil && !errors.Is(err, recordings.ErrUnplayable) || err == nil && cleaned.Len() > len(file)+1 {
			t.Errorf("%d bytes became %d, %v", len(file), cleaned.Len(), err)
		}
		if info, err := recordings.Probe(kind, bytes.NewReader(file)); err != nil || info.Duration < 0 || info.Width < 0 {
			t.Errorf("it is described as %+v, %v", info, err)
		}
	})
}
