package accountarchive_test

import (
	"bytes"
	"image"
	"image/png"
	"strings"
	"testing"

	"grapevine/services/content/media"
	"grapevine/services/social"
	"grapevine/testnet/testenv"
)

func (w *world) upload(who social.Identity, file []byte, description string) social.Media {
	w.t.Helper()
	m, err := w.media.Upload(w.t.Context(), who, bytes.NewReader(file), description)
	w.must(err)
	return m
}

func (w *world) load(id string) []byte {
	w.t.Helper()
	var b bytes.Buffer
	w.must(w.media.Copy(w.t.Context(), id, &b))
	return b.Bytes()
}

func TestMediaIsImportedIntoAnotherCluster(t *testing.T) {
	t.Parallel()
	old, w := newWorld(t), newWorld(t)
	ann := old.signUp("ann")
	var picture bytes.Buffer
	old.must(png.Encode(&picture, image.NewGray(image.Rect(0, 0, 3, 2))))
	sound := testenv.Sound(bytes.Repeat([]byte("la"), 200_000))
	song := old.upload(ann, sound, "A song")
	old.post(ann, social.NewPost{Media: []string{song.ID}})
	profile, err := old.users.Get(t.Context(), ann.User)
	old.must(err)
	_, err = old.media.SetPicture(t.Context(), ann, profile, media.Avatar, &picture)
	old.must(err)
	file := old.export(ann)

	w.at = old.at
	me := w.signUp("mia")
	if done := w.importFile(me, file); done.Files != 2 || done.Posts != 1 || len(done.Skipped) != 0 || !done.Complete {
		t.Fatalf("done %+v", done)
	}
	shown := w.shown(me, me)[0].Media
	if len(shown) != 1 || shown[0].Description != "A song" || !bytes.Equal(w.load(shown[0].ID), sound) {
		t.Errorf("the post has %+v", shown)
	}
	if mia, err := w.users.Get(t.Context(), me.User); err != nil || len(w.load(social.MediaOf(mia.Avatar))) == 0 {
		t.Errorf("the avatar is %q, %v", mia.Avatar, err)
	}

	// A truncated file and an invalid one are skipped; a post that uses them is imported if it has
	// text.
	first := strings.Split(file, "\n")[0]
	part := func(id, more string) string {
		return `{"type":"file","id":"` + id + `","data":"aGVsbG8="` + more + "}\n"
	}
	post := `{"type":"post","id":"` + song.ID + `","text":"Listen.","visibility":"public","media":[{"id":"a"},{"id":"b"}]}` + "\n"
	done := w.importFile(w.signUp("moe"), first+"\n"+part("a", `,"more":true`)+part("b", "")+part("b", "")+post)
	if done.Files != 0 || done.Posts != 1 || skipped(done, "file", social.SkipMalformed) != 1 || skipped(done, "file", social.SkipInvalid) != 1 {
		t.Errorf("done %+v", done)
	}
}
