package recordings_test

import (
	"bytes"
	"encoding/binary"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"grapevine/testnet/testenv"
)

// Options of ffmpeg for the files below.
const (
	video     = "-map 0 -pix_fmt yuv420p -color_primaries bt2020 -color_trc smpte2084 -colorspace bt2020nc "
	sound     = "-map 1 "
	subtitles = "-map 2 "
	dashcam   = "-c:v libx264 -bsf:v h264_metadata=sei_user_data=086f3693-b7b3-4f2c-9653-21492feee5b8+Secret "
	x265      = "-c:v libx265 -x265-params log-level=none -tag:v hvc1 "
	fragments = "-frag_duration 300000 -movflags empty_moov"
)

// recorded has the options for files of each layout and codec.
var recorded = map[string]string{
	"dashcam.mp4":   video + sound + subtitles + dashcam + "-c:s mov_text",
	"front.mp4":     video + sound + dashcam + "-movflags faststart",
	"fragments.mp4": video + sound + subtitles + dashcam + "-c:s mov_text " + fragments,
	"dash.mp4":      video + sound + dashcam + fragments + "+dash+global_sidx",
	"implicit.mp4":  video + sound + dashcam + fragments + "+omit_tfhd_offset",
	"hevc.mov":      video + sound + x265 + "-timecode 01:02:03:04",
	"vp9.mp4":       video + sound + "-c:v libvpx-vp9 -c:a libopus",
	"mjpeg.mov":     sound + "-map 0 -c:v mjpeg -c:a pcm_s16le",
	"prores.mov":    sound + "-map 0 -c:v prores -c:a pcm_s24le",
	"mpeg4.mp4":     video + sound + "-c:v mpeg4 -c:a ac3",
	"ima4.mov":      sound + "-c:a adpcm_ima_qt",
	"ima.mov":       sound + "-c:a adpcm_ima_wav",
	"ulaw.mov":      sound + "-c:a pcm_mulaw",
	"fast.mov":      sound + "-c:a pcm_s16le -ar 96000",
	"alac.m4a":      sound + "-c:a alac",
	"flac.mp4":      sound + "-c:a flac -strict experimental",
	"vp8.webm":      video + sound + subtitles + "-c:v libvpx -c:a libvorbis",
	"alpha.webm":    sound + "-map 0 -pix_fmt yuva420p -c:v libvpx-vp9 -live 1",
	"matroska.webm": video + sound + subtitles + dashcam + "-c:a flac -f matroska",
	"theora.ogg":    sound + "-map 0 -c:v libtheora -c:a libvorbis",
	"flac.ogg":      sound + "-c:a flac",
	"long.opus":     sound + "-metadata comment=" + strings.Repeat("Secret", 12_000),
	"tagged.mp3":    sound + "-write_id3v1 1",
	"variable.mp3":  sound + "-q:a 4 -ar 11025",
	"layer2.mp3":    sound + "-c:a mp2 -f mp2",
	"adts.mp3":      sound + "-c:a aac -f adts -write_id3v2 1 -write_apetag 1",
	"stereo.flac":   sound + "-ac 2",
	"deep.flac":     sound + "-ac 8 -sample_fmt s32 -compression_level 0 -ar 11000",
	"deep.wav":      sound + "-ac 6 -c:a pcm_s24le -write_bext 1",
	"adpcm.wav":     sound + "-c:a adpcm_ms",
}

// edited has the files that ffmpeg plays, but does not write.
var edited = map[string]struct {
	options string
	edit    func(file []byte) []byte
}{
	"joined.mp4":   {video + dashcam, joinFirstUnits},
	"high.mp4":     {video + dashcam, appendSecret("avc1 avcC")},
	"baseline.mp4": {video + dashcam + "-profile:v baseline", appendSecret("avc1 avcC")},
	"aspect.mp4":   {video + dashcam + "-aspect 2", appendSecret("avc1 pasp")},
	"appended.mp4": {video + x265, appendSecret("hvc1 hvcC")},
	"message.mp4":  {video + x265, replaceVersion},
	"message.webm": {video + x265 + "-f matroska", replaceVersion},
}

// appendSecret returns the edit that lengthens a box in the description of the first codec.
func appendSecret(path string) func([]byte) []byte {
	return func(file []byte) []byte {
		return withinBox(file, strings.Fields("moov trak mdia minf stbl stsd "+path), []byte(secret))
	}
}

// replaceVersion puts a secret into the message that x265 has in its configuration.
func replaceVersion(file []byte) []byte {
	copy(file[bytes.Index(file, []byte("x265 (build")):], secret)
	return file
}

// joinFirstUnits puts the units of H.264 up to the first picture under one length, with start codes between them.
func joinFirstUnits(file []byte) []byte {
	const picture = 5
	be, first := binary.BigEndian, bytes.Index(file, []byte("mdat"))+4
	for at := first; ; {
		end := at + 4 + int(be.Uint32(file[at:]))
		if be.PutUint32(file[at:], 1); file[at+4]&31 == picture {
			be.PutUint32(file[first:], uint32(end-first-4))
			return file
		}
		at = end
	}
}

func TestFFmpegPlaysACleanedFileAsItPlaysTheOriginal(t *testing.T) {
	t.Parallel()
	ffmpeg, ffprobe, dir := testenv.Program(t, "ffmpeg"), testenv.Program(t, "ffprobe"), t.TempDir()
	run := func(t *testing.T, program, options string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), program, strings.Fields("-v error "+options)...)
		cmd.Dir = dir
		said, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, said)
		}
		return string(said)
	}
	played := func(t *testing.T, name string) (all string) {
		const shown = "-show_entries stream=codec_name,color_primaries,color_transfer,color_space," +
			"sample_aspect_ratio:stream_side_data=rotation -of compact -select_streams v "
		return run(t, ffmpeg, "-i "+name+" -map 0:v? -map 0:a? -f framemd5 -") + run(t, ffprobe, shown+name)
	}
	write := func(name string, content []byte) { os.WriteFile(filepath.Join(dir, name), content, 0o600) }
	expectAlike := func(t *testing.T, name string) {
		file := append(read(filepath.Join(dir, name)), secret...)
		cleaned := clean(t, kinds[filepath.Ext(name)], file)
		write("cleaned-"+name, cleaned)
		got, want := played(t, "cleaned-"+name), played(t, name)
		if framesOf(got) != framesOf(want) || bytes.Contains(cleaned, []byte("Secret")) {
			t.Errorf("it has %d secrets, and plays as\n%s\nwant\n%s", bytes.Count(cleaned, []byte("Secret")), got, want)
		}
	}
	write("route.srt", []byte("1\n00:00:00,000 --> 00:00:00,900\nSecret\n"))
	const inputs = "-f lavfi -i testsrc=s=64x48:r=10:d=1 -f lavfi -i anoisesrc=d=1:c=pink -i route.srt " +
		"-metadata title=Secret -metadata:s title=Secret -metadata:s handler_name=Secret "
	for name, options := range recorded {
		t.Run(name, func(t *testing.T) {
			run(t, ffmpeg, inputs+options+" "+name)
			expectAlike(t, name)
		})
	}
	for name, e := range edited {
		t.Run(name, func(t *testing.T) {
			run(t, ffmpeg, inputs+e.options+" "+name)
			write(name, e.edit(read(filepath.Join(dir, name))))
			expectAlike(t, name)
		})
	}
	t.Run("turned.mp4", func(t *testing.T) {
		write("turned.mp4", read("../testdata/turned.mp4"))
		expectAlike(t, "turned.mp4")
	})
}

// framesOf leaves out the checksums of the codecs' configurations, which may have had comments.
func framesOf(played string) (frames string) {
	for line := range strings.Lines(played) {
		if !strings.HasPrefix(line, "#extradata") {
			frames += line
		}
	}
	return frames
}
