package media_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"grapevine/services/content/media"
	"grapevine/services/content/media/recordings"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/testnet/testenv"
)

func TestAnInterruptedConversionIsRetriedForADay(t *testing.T) {
	ffmpeg, interrupted := testenv.Program(t, "ffmpeg"), filepath.Join(t.TempDir(), "ffmpeg")
	if err := os.WriteFile(interrupted, []byte("#!/bin/sh\nexit 255\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	w := newWorld(t)
	cfg := media.Config{Rows: w.rows, Files: files.New(files.Config{Rows: w.rows, Blocks: &servicetest.Blocks{}}), Dir: t.TempDir(), FFmpeg: interrupted}
	w.Service = media.New(cfg)
	for wait, codec := range map[time.Duration]string{time.Hour: "avc1", 25 * time.Hour: "hvc1"} {
		timer := schema.Timer{Subject: w.upload(w.ann, testenv.Must(os.ReadFile("testdata/hevc.mov"))).ID}
		if w.Convert(t.Context(), timer) == nil {
			t.Fatal("the conversion was given up")
		}
		cfg.FFmpeg, cfg.Now = ffmpeg, func() time.Time { return time.Now().Add(wait) }
		w.must(media.New(cfg).Convert(t.Context(), timer))
		if !bytes.Contains(w.load(timer.Subject, false), []byte(codec)) {
			t.Errorf("after %s, the video is not in %s", wait, codec)
		}
	}
}

func TestTheProbeOfFFmpegPassesOnlyWithAWorkingOne(t *testing.T) {
	t.Parallel()
	if err := recordings.TryEncoder(t.Context(), testenv.Program(t, "ffmpeg")); err != nil {
		t.Error(err)
	}
	if recordings.TryEncoder(t.Context(), filepath.Join(t.TempDir(), "gone")) == nil {
		t.Error("a program that is missing passes")
	}
	// It stands for a version before 5.1, which converts videos but no GIFs.
	const script = "#!/bin/sh\ncase $* in *-fps_mode*) exit 1 ;; esac\n"
	old := filepath.Join(t.TempDir(), "ffmpeg")
	if err := os.WriteFile(old, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	if recordings.TryEncoder(t.Context(), old) == nil {
		t.Error("a version that lacks an option passes")
	}
}
