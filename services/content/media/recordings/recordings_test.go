package recordings_test

import (
	"bytes"
	"io"
	"math"
	"os"
	"path/filepath"
	"testing"
	"testing/iotest"

	"grapevine/services/content/media/recordings"
)

// kinds maps the name suffixes of the files in testdata to media types.
var kinds = map[string]string{
	".mp4": "video/mp4", ".mov": "video/quicktime", ".m4a": "audio/mp4", ".webm": "video/webm", ".ogg": "audio/ogg", ".opus": "audio/ogg",
	".mp3": "audio/mpeg", ".flac": "audio/flac", ".wav": "audio/wav",
}

func clean(t *testing.T, kind string, file io.Reader) []byte {
	t.Helper()
	cleaned, err := io.ReadAll(recordings.Clean(kind, file))
	if err != nil {
		t.Fatal(err)
	}
	return cleaned
}

// The files in testdata were made with ffmpeg, with the word Secret in all metadata: title,
// location, comments. The tests of node/front/console play the cleaned files.
func TestCleanRemovesMetadataAndKeepsLength(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("testdata/*.*")
	if err != nil || len(files) < len(kinds) {
		t.Fatalf("%d files, %v", len(files), err)
	}
	for _, name := range files {
		file, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		kind := kinds[filepath.Ext(name)]
		cleaned := clean(t, kind, bytes.NewReader(file))
		if len(cleaned) != len(file) || !bytes.Contains(file, []byte("Secret")) || bytes.Contains(cleaned, []byte("Secret")) {
			t.Errorf("%s has %d bytes of %d, and %d secrets of %d", name, len(cleaned), len(file), bytes.Count(cleaned, []byte("Secret")), bytes.Count(file, []byte("Secret")))
		}
		if slowly := clean(t, kind, iotest.OneByteReader(bytes.NewReader(file))); !bytes.Equal(slowly, cleaned) {
			t.Errorf("%s becomes another file when it arrives slowly", name)
		}
		if again := clean(t, kind, bytes.NewReader(cleaned)); !bytes.Equal(again, cleaned) {
			t.Errorf("%s changes again", name)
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
		if cleaned := clean(t, kind, bytes.NewReader(file)); len(cleaned) != len(file) {
			t.Errorf("%d bytes became %d", len(file), len(cleaned))
		}
		if info, err := recordings.Probe(kind, bytes.NewReader(file)); err != nil || info.Duration < 0 || info.Width < 0 {
			t.Errorf("it is described as %+v, %v", info, err)
		}
	})
}
