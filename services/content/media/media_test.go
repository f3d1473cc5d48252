package media_test

import (
	"bytes"
	"encoding/binary"
	"image"
	"image/color"
	"image/jpeg"
	"io"
	"os"
	"testing"
	"time"

	"grapevine/services/accounts/users"
	"grapevine/services/content/media"
	"grapevine/services/content/posts"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/testenv"
)

// world has the services over one store, and an account.
type world struct {
	*testing.T
	*media.Service
	rows  *servicetest.Store
	users *users.Service
	posts *posts.Service
	ann   social.Identity
}

func newWorld(t *testing.T) *world {
	t.Parallel()
	w := &world{T: t, rows: servicetest.New(nil)}
	var err error
	w.users, err = users.New(users.Config{Secrets: secrets.NewKeyring(secrets.Secret{1}), Rows: w.rows, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1}})
	w.must(err)
	w.posts = posts.New(posts.Config{Rows: w.rows, Users: w.users, Cache: w.rows.NewCache()})
	w.Service = media.New(media.Config{
		Rows: w.rows, Files: files.New(files.Config{Rows: w.rows, Blocks: &servicetest.Blocks{}}), Dir: t.TempDir(), MaxBytes: 1 << 20, MaxPixels: 1_000_000,
	})
	w.ann = w.signUp("ann")
	return w
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) signUp(name string) social.Identity {
	w.Helper()
	s, err := w.users.Create(w.Context(), social.NewUser{Username: name, Password: "correct horse"})
	w.must(err)
	return social.Identity{User: s.User.ID}
}

// photo returns a JPEG as a phone saves it: rotated, and with a location in its EXIF data.
func photo(t *testing.T, width, height int) []byte {
	t.Helper()
	m := image.NewRGBA(image.Rect(0, 0, width, height))
	for i := range width * height {
		m.Set(i%width, i/width, color.RGBA{uint8(i), 90, 160, 255})
	}
	var b bytes.Buffer
	if err := jpeg.Encode(&b, m, nil); err != nil {
		t.Fatal(err)
	}
	exif := []byte("Exif\x00\x00MM\x00*\x00\x00\x00\x08\x00\x01\x01\x12\x00\x03\x00\x00\x00\x01\x00\x06\x00\x00\x00\x00\x00\x00in my garden")
	segment := append(binary.BigEndian.AppendUint16([]byte{0xff, 0xe1}, uint16(len(exif)+2)), exif...)
	return append(append([]byte{0xff, 0xd8}, segment...), b.Bytes()[2:]...)
}

func (w *world) upload(who social.Identity, file []byte) social.Media {
	w.Helper()
	m, err := w.Upload(w.Context(), who, bytes.NewReader(file), "a garden")
	w.must(err)
	return m
}

func (w *world) load(id string, preview bool) []byte {
	w.Helper()
	c, err := w.Open(w.Context(), id, preview)
	w.must(err)
	defer c.Close()
	b, err := io.ReadAll(c)
	w.must(err)
	if size, err := c.Seek(0, io.SeekEnd); err != nil || size != int64(len(b)) || c.Size != size {
		w.Errorf("%d bytes are called %d and %d, %v", len(b), c.Size, size, err)
	}
	return b
}

func TestPhotoIsRotatedAndLocationIsRemoved(t *testing.T) {
	w := newWorld(t)
	m := w.upload(w.ann, photo(t, 1000, 500))
	if m.Width != 500 || m.Height != 1000 || m.Type != "image/jpeg" || m.BlurHash == "" || m.Description != "a garden" {
		t.Errorf("the photo is described as %+v", m)
	}
	original, preview := w.load(m.ID, false), w.load(m.ID, true)
	if bytes.Contains(original, []byte("garden")) || int64(len(original)) != m.Size {
		t.Errorf("the photo of %d bytes still tells where it was taken, or is called %d bytes long", len(original), m.Size)
	}
	for name, c := range map[string]struct {
		file   []byte
		height int
	}{"original": {original, 1000}, "preview": {preview, 800}} {
		if shown, _, err := image.DecodeConfig(bytes.NewReader(c.file)); err != nil || shown.Height != c.height || shown.Width != c.height/2 {
			t.Errorf("the %s is %d × %d, %v", name, shown.Width, shown.Height, err)
		}
	}
}

func TestARecordingIsStoredWithoutWhatPlaybackDoesNotNeed(t *testing.T) {
	w := newWorld(t)
	const place = "$GPRMC,4851.5,N,00217.7,E"
	for _, name := range []string{"red.m4v", "red.mkv", "red.ogv", "voice.mp3", "voice.aac", "voice.flac", "voice.wav"} {
		file, err := os.ReadFile("testdata/" + name)
		w.must(err)
		m := w.upload(w.ann, append(file, "\x00\x00\x00\x21free"+place...))
		if stored := w.load(m.ID, false); bytes.Contains(stored, []byte(place)) || m.Size != int64(len(stored)) {
			t.Errorf("%s of %d bytes became %q", name, m.Size, stored)
		} else if again := w.upload(w.ann, stored); again.Type != m.Type || again.Duration != m.Duration {
			t.Errorf("%s was %+v, and is %+v when it is imported", name, m, again)
		}
	}
}

// The file was made with ffmpeg.
func TestAnAnimatedPNGIsAPicture(t *testing.T) {
	w := newWorld(t)
	file, err := os.ReadFile("testdata/red.apng")
	w.must(err)
	if m := w.upload(w.ann, file); m.Type != "image/png" || m.Width != 8 || m.Height != 6 {
		t.Errorf("the file became %+v", m)
	}
}

// The files were made with ffmpeg. All are one second long, and the videos have 64 × 48 pixels.
func TestRecordingTypeIsDeterminedByTracks(t *testing.T) {
	w := newWorld(t)
	for name, want := range map[string]social.Media{
		"voice.3gp": {Type: "audio/mp4"}, "voice.mp4": {Type: "audio/mp4"}, "voice.mov": {Type: "audio/mp4"}, "voice.webm": {Type: "audio/webm"},
		"fragments.mp4": {Type: "audio/mp4"}, "live.webm": {Type: "audio/webm"}, "voice.opus": {Type: "audio/ogg"},
		"voice.mp3": {Type: "audio/mpeg"}, "voice.aac": {Type: "audio/aac"}, "voice.flac": {Type: "audio/flac"}, "voice.wav": {Type: "audio/wav"},
		"red.m4v": {Type: "video/mp4", Width: 64, Height: 48}, "turned.mp4": {Type: "video/mp4", Width: 48, Height: 64},
		"red.mkv": {Type: "video/webm", Width: 64, Height: 48}, "red.ogv": {Type: "video/ogg", Width: 64, Height: 48},
	} {
		file, err := os.ReadFile("testdata/" + name)
		w.must(err)
		m := w.upload(w.ann, file)
		if m.Type != want.Type || m.Width != want.Width || m.Height != want.Height || m.Duration < 0.95 || m.Duration > 1.25 || m.PreviewURL != "" {
			t.Errorf("%s became %+v", name, m)
		}
		p, err := w.posts.Create(t.Context(), w.ann, social.NewPost{Media: []string{m.ID}})
		w.must(err)
		if p, err = w.posts.Get(t.Context(), w.ann, p.ID); err != nil || p.Media[0] != m {
			t.Errorf("the post of %s shows %+v, %v", name, p.Media, err)
		}
	}
}

func TestAVideoHasAPreviewWhereFFmpegWorks(t *testing.T) {
	ffmpeg := testenv.Program(t, "ffmpeg")
	w := newWorld(t)
	use := func(program string) {
		w.Service = media.New(media.Config{Rows: w.rows, Files: files.New(files.Config{Rows: w.rows, Blocks: &servicetest.Blocks{}}), Dir: t.TempDir(), FFmpeg: program})
	}
	for _, name := range []string{"turned.mp4", "red.mkv"} {
		file, err := os.ReadFile("testdata/" + name)
		w.must(err)
		use(ffmpeg)
		m := w.upload(w.ann, file)
		preview, err := jpeg.Decode(bytes.NewReader(w.load(m.ID, true)))
		w.must(err)
		if r, g, _, _ := preview.At(9, 9).RGBA(); r < 0xf000 || g > 0x1000 || preview.Bounds().Size() != image.Pt(m.Width, m.Height) {
			t.Errorf("the preview of %s is %v, of %v", name, preview.At(9, 9), preview.Bounds())
		}
		if m.PreviewURL == "" || m.BlurHash == "" || int64(len(w.load(m.ID, false))) != m.Size {
			t.Errorf("%s became %+v", name, m)
		}
		use(ffmpeg + "-that-was-removed")
		if m := w.upload(w.ann, file); m.PreviewURL != "" {
			t.Errorf("without ffmpeg, %s became %+v", name, m)
		}
	}
}

// The file has two frames with a location between them, as a subtitle.
func TestDroneFlightPathIsRemovedFromVideo(t *testing.T) {
	w := newWorld(t)
	file, err := os.ReadFile("testdata/drone.mp4")
	w.must(err)
	m := w.upload(w.ann, file)
	if got, place := w.load(m.ID, false), []byte("48.8N"); !bytes.Contains(file, place) || bytes.Contains(got, place) {
		t.Errorf("%q became %q", file, got)
	}
	w.must(w.Delete(t.Context(), w.ann, m.ID))
	if left := w.rows.Keys(schema.FamilyFile); len(left) > 0 {
		t.Errorf("%v are still there", left)
	}
}

func TestUnsupportedOrOversizedUploadIsRejected(t *testing.T) {
	w := newWorld(t)
	large := photo(t, 2000, 1000) // pixels
	for name, c := range map[string]struct {
		file []byte
		kind social.Kind
	}{
		"nothing":            {nil, social.Invalid},
		"a page":             {[]byte("<!doctype html><script>alert(1)</script>"), social.Invalid},
		"a drawing":          {[]byte(`<svg xmlns="http://www.w3.org/2000/svg"><script/></svg>`), social.Invalid},
		"half a photo":       {photo(t, 500, 500)[:3000], social.Invalid},
		"too many pixels":    {large, social.Invalid},
		"too many bytes":     {append(photo(t, 10, 10), make([]byte, 2<<20)...), social.TooLarge},
		"a video that is so": {append([]byte("\x00\x00\x00\x18ftypmp42\x00\x00\x00\x00mp42isom"), make([]byte, 2<<20)...), social.TooLarge},
		"a video, no index":  {[]byte("\x00\x00\x00\x10ftypmp42\x00\x00\x00\x00\x00\x00\x00\x0amdat.."), social.Invalid},
	} {
		if _, err := w.Upload(t.Context(), w.ann, bytes.NewReader(c.file), ""); social.KindOf(err) != c.kind {
			t.Errorf("%s: %v", name, err)
		}
	}
	if left := w.rows.Keys(schema.FamilyFile); len(left) > 0 {
		t.Errorf("files are left: %v", left)
	}
}

func TestMediaIsAttachedToPostAndDeletedWithIt(t *testing.T) {
	w := newWorld(t)
	ctx, bob := t.Context(), w.signUp("bob")
	first, second, foreign := w.upload(w.ann, photo(t, 20, 10)), w.upload(w.ann, photo(t, 20, 10)), w.upload(bob, photo(t, 20, 10))
	sound := w.upload(w.ann, testenv.Sound([]byte("la")))
	made, err := w.posts.Create(ctx, w.ann, social.NewPost{Media: []string{first.ID}})
	w.must(err)
	for name, ids := range map[string][]string{
		"of another account": {foreign.ID}, "of another post": {first.ID}, "a picture and a sound": {second.ID, sound.ID},
		"twice": {second.ID, second.ID}, "unknown": {made.ID}, "no id": {"x"},
	} {
		if _, err := w.posts.Create(ctx, w.ann, social.NewPost{Text: "t", Media: ids}); social.KindOf(err) != social.Invalid {
			t.Errorf("media %s: %v", name, err)
		}
	}
	described, err := w.Describe(ctx, w.ann, first.ID, "a tree")
	w.must(err)
	if p, err := w.posts.Get(ctx, bob, made.ID); err != nil || len(p.Media) != 1 || p.Media[0] != described || described.Description != "a tree" {
		t.Errorf("the post shows %+v, %v, want %+v", p.Media, err, described)
	}
	if err := w.Delete(ctx, w.ann, first.ID); social.KindOf(err) != social.Conflict {
		t.Errorf("what a post shows was deleted: %v", err)
	}
	if _, err := w.posts.Revise(ctx, w.ann, made.ID, social.PostPatch{Media: &[]string{}}); social.KindOf(err) != social.Invalid {
		t.Errorf("nothing is left of the post: %v", err)
	}
	changed, err := w.posts.Revise(ctx, w.ann, made.ID, social.PostPatch{Media: &[]string{second.ID}})
	w.must(err)
	if changed.EditedAt == nil || len(changed.Media) != 1 || changed.Media[0] != second {
		t.Errorf("the changed post is %+v", changed)
	}
	gone := func(id string) {
		t.Helper()
		if _, err := w.Open(ctx, id, false); social.KindOf(err) != social.NotFound {
			t.Errorf("the file outlived its use: %v", err)
		}
	}
	gone(first.ID)
	w.must(w.posts.Delete(ctx, w.ann, made.ID))
	gone(second.ID)
	w.must(w.Delete(ctx, w.ann, sound.ID))
	gone(sound.ID)
}

func TestExpiringUploadCannotBeAttached(t *testing.T) {
	w := newWorld(t)
	m := w.upload(w.ann, photo(t, 20, 10))
	tomorrow := posts.New(posts.Config{Rows: w.rows, Users: w.users, Now: func() time.Time { return time.Now().Add(24 * time.Hour) }})
	if _, err := tomorrow.Create(t.Context(), w.ann, social.NewPost{Media: []string{m.ID}}); social.KindOf(err) != social.Invalid {
		t.Errorf("a day later: %v", err)
	}
}

func TestProfileHasOneUploadedOrExternalImage(t *testing.T) {
	w := newWorld(t)
	ctx := t.Context()
	get := func() social.User {
		t.Helper()
		u, err := w.users.Get(ctx, w.ann.User)
		w.must(err)
		return u
	}
	first, err := w.SetPicture(ctx, w.ann, get(), media.Avatar, bytes.NewReader(photo(t, 1000, 500)))
	w.must(err)
	if size, _, err := image.DecodeConfig(bytes.NewReader(w.load(social.MediaOf(first.Avatar), false))); err != nil || size.Height != 400 || get().Avatar != first.Avatar {
		t.Errorf("the avatar %q has a height of %d, %v", first.Avatar, size.Height, err)
	}
	_, err = w.SetPicture(ctx, w.ann, get(), media.Avatar, bytes.NewReader(photo(t, 20, 20)))
	w.must(err)
	for _, url := range []string{first.Avatar, get().Avatar, "https://example.org/a.png"} {
		_, err := w.users.Update(ctx, w.ann, w.ann.User, social.UserPatch{Avatar: &url})
		if taken := err == nil; taken != (url != first.Avatar) {
			t.Errorf("the avatar %s: %v", url, err)
		}
	}
	if left := append(w.rows.Keys(schema.FamilyProfilePicture), w.kept()...); len(left) > 0 {
		t.Errorf("pictures that nobody sees are left: %v", left)
	}
	if _, err := w.SetPicture(ctx, w.signUp("bob"), get(), media.Header, bytes.NewReader(photo(t, 9, 9))); social.KindOf(err) != social.Forbidden {
		t.Errorf("bob gave ann a header: %v", err)
	}
}

// kept returns the files that still exist.
func (w *world) kept() (kept []store.Key) {
	w.Helper()
	for _, k := range w.rows.Keys(schema.FamilyFile) {
		row, err := w.rows.Get(w.Context(), k)
		w.must(err)
		if schema.IsKept(row) {
			kept = append(kept, k)
		}
	}
	return kept
}
