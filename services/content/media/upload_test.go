package media

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"grapevine/services/content/media/pictures"
	"grapevine/services/social"
)

func TestAGIFThatGetsNoTurnIsRefusedRatherThanStoredWithoutItsVideo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(Config{FFmpeg: "ffmpeg"})
		if !s.ffmpeg.TryAcquire(1) {
			t.Fatal("ffmpeg is busy already")
		}
		_, err := s.animate(t.Context(), pictures.Picture{Width: 2, Height: 2, Frames: 2})
		if social.KindOf(err) != social.Overloaded {
			t.Errorf("got %v, want an overload", err)
		}
	})
}

func TestTheTemporaryFilesOfACrashAreRemoved(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"upload-123", "secret"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	New(Config{Dir: dir})
	if left, err := os.ReadDir(dir); err != nil || len(left) != 1 || left[0].Name() != "secret" {
		t.Errorf("left are %v, %v; want only the secret", left, err)
	}
}
