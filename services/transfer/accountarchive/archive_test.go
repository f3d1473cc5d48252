package accountarchive_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"fmt"
	"image"
	"image/png"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"grapevine/services/social"
)

// mastodonArchive returns the files of an archive with a reply that precedes its parent, a picture and a repost.
func mastodonArchive(w *world) map[string]string {
	const actor = "https://old.example/users/ann"
	note := func(id, day int, rest string) string {
		return fmt.Sprintf(`{"type":"Create","actor":%q,"object":{"type":"Note","id":"%[1]s/statuses/%d","attributedTo":%[1]q,"published":"2021-03-0%[3]dT10:00:00Z",%s}}`, actor, id, day, rest)
	}
	var picture bytes.Buffer
	w.must(png.Encode(&picture, image.NewGray(image.Rect(0, 0, 3, 2))))
	return map[string]string{
		"actor.json": `{"type":"Person","id":"` + actor + `","inbox":"` + actor + `/inbox","preferredUsername":"ann","name":"Änn"}`,
		"outbox.json": `{"type":"OrderedCollection","orderedItems":[` + "\n" +
			note(2, 2, `"content":"<p>for followers</p>","to":["`+actor+`/followers"],"inReplyTo":"`+actor+`/statuses/1"`) + ",\n" +
			note(1, 1, `"content":"<p>grün 🍇</p>","to":["https://www.w3.org/ns/activitystreams#Public"],`+
				`"attachment":[{"type":"Document","mediaType":"image/png","url":"/system/media_attachments/files/1/a.png","name":"grey"}]`) + ",\n" +
			`{"type":"Announce","actor":"` + actor + `","object":"https://far.example/1"}]}` + "\n",
		"media_attachments/files/1/a.png": picture.String(),
	}
}

func (w *world) zipped(files map[string]string, rename func(string) string) string {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		f, err := z.Create(rename(name))
		w.must(err)
		_, err = io.WriteString(f, files[name])
		w.must(err)
	}
	w.must(z.Close())
	return b.String()
}

func (w *world) tarred(files map[string]string, rename func(string) string) string {
	var b bytes.Buffer
	t := tar.NewWriter(&b)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		w.must(t.WriteHeader(&tar.Header{Name: rename(name), Size: int64(len(files[name])), Mode: 0o600}))
		_, err := io.WriteString(t, files[name])
		w.must(err)
	}
	w.must(t.Close())
	return b.String()
}

func (w *world) gzipped(file string) string {
	var b bytes.Buffer
	z, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed)
	_, err := io.WriteString(z, file)
	w.must(err)
	w.must(z.Close())
	return b.String()
}

func below(folder string) func(string) string {
	return func(name string) string { return folder + name }
}

func with(files map[string]string, name, content string) map[string]string {
	files = maps.Clone(files)
	files[name] = content
	return files
}

func TestMastodonsArchiveIsImportedHoweverItWasPacked(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.Dir = t.TempDir()
	files := mastodonArchive(w)
	archives := map[string]string{
		"zip": w.zipped(files, below("")), "tar.gz": w.gzipped(w.tarred(files, below(""))), "tar": w.tarred(files, below("./")),
		"zip of its folder":      w.zipped(with(files, "__MACOSX/old/outbox.json", "\x00"), below("archive-2021/")),
		"zip from Windows":       w.zipped(files, func(name string) string { return strings.ReplaceAll("archive/"+name, "/", `\`) }),
		"zip with unsafe names":  w.zipped(files, below("../../")),
		"tar with absolute name": w.tarred(files, below("/home/ann/")),
	}
	const stored = "media_attachments/files/1/a.png"
	for how, c := range map[string]struct{ entry, url string }{
		"only the file has an absolute name": {"/home/mastodon/live/public/system/" + stored, stored},
		"a bucket in the URL":                {stored, "/bucket/" + stored},
		"other prefixes on each side":        {"./site/" + stored, "https://files.example/bucket/" + stored + "?1614592800"},
		"another server's folders":           {"media/2021/a b.png", "https://old.example/files/2021/a%20b.png"},
	} {
		moved := with(with(files, c.entry, files[stored]), "other/"+path.Base(c.entry), "another file")
		if c.entry != stored {
			delete(moved, stored)
		}
		moved["outbox.json"] = strings.Replace(files["outbox.json"], "/system/"+stored, c.url, 1)
		archives[how+", tar"], archives[how+", zip"] = w.tarred(moved, below("")), w.zipped(moved, below(""))
	}
	for how, outbox := range saved(files["outbox.json"]) {
		archives["outbox "+how] = w.zipped(with(files, "outbox.json", outbox), below(""))
	}
	for i, how := range slices.Sorted(maps.Keys(archives)) {
		me := w.signUp(fmt.Sprint("ann", i))
		done := w.importFile(me, archives[how])
		shown := w.shown(me, me)
		if !done.Complete || !done.Profile || done.Posts != 2 || done.Files != 1 || skipped(done, "repost", social.SkipNotImportable) != 1 || len(shown) != 2 {
			t.Fatalf("%s: %+v", how, done)
		}
		reply, first := shown[0], shown[1]
		if got := fmt.Sprint(first.CreatedAt.Day(), first.Text, first.Media[0].Description, reply.CreatedAt.Day(), reply.Visibility, reply.ReplyTo == first.ID); got != "1grün 🍇grey2followerstrue" {
			t.Errorf("%s: %s", how, got)
		}
		if again := w.importFile(me, archives[how]); again.Posts+again.Files != 0 || skipped(again, "post", social.SkipExists) != 2 {
			t.Errorf("%s, again: %+v", how, again)
		}
	}
	if left, err := os.ReadDir(w.Dir); len(left) > 0 || err != nil {
		t.Errorf("the imports have left %v, %v", left, err)
	}
}

func TestThePostsOfAnArchiveKeepTheirLimits(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.Dir = t.TempDir()
	files := mastodonArchive(w)
	const public, followers = `"content":"<p>grün 🍇</p>",`, `"https://old.example/users/ann/followers"`
	for i, c := range []struct{ properties, want string }{
		{public, "public false "},
		{public + `"localOnly":true,`, "public true "},
		{`"content":"<p>here 👁️</p>",`, "public true "},
		{public + `"directMessage":true,`, "direct false "},
		{public + `"interactionPolicy":{"canQuote":{"automaticApproval":[` + followers + `]}},`, "public false followers"},
		{public + `"interactionPolicy":{"canQuote":{"automaticApproval":["https://old.example/users/ann"]}},`, "public false nobody"},
	} {
		me := w.signUp(fmt.Sprint("ann", i))
		w.importFile(me, w.zipped(with(files, "outbox.json", strings.Replace(files["outbox.json"], public, c.properties, 1)), below("")))
		shown := w.shown(me, me)
		if p := shown[len(shown)-1]; fmt.Sprintf("%s %t %s", p.Visibility, p.LocalOnly, p.QuotePolicy) != c.want {
			t.Errorf("%s: got %+v, want %s", c.properties, p, c.want)
		}
	}
}

func TestAnArchiveThatCannotBeReadIsRefusedWithTheCause(t *testing.T) {
	if testing.Short() {
		t.Skip("a long computation")
	}
	t.Parallel()
	w := newWorld(t)
	ann := w.signUp("ann")
	files := mastodonArchive(w)
	zipped, packed := w.zipped(files, below("")), w.gzipped(w.tarred(files, below("")))
	for _, c := range []struct{ file, says string }{
		{zipped[:len(zipped)/2], "the zip file is damaged or incomplete"},
		{packed[:len(packed)/2], "the tar.gz file is damaged or incomplete"},
		{w.zipped(map[string]string{"xl/workbook.xml": "<workbook/>"}, below("")), "save a spreadsheet as CSV"},
		{w.zipped(with(files, "outbox.json", files["outbox.json"][:400]), below("")), "outbox.json is damaged or incomplete"},
		{w.zipped(with(files, "outbox.json", `{"type":"Person"}`), below("")), "it has no orderedItems"},
		{w.gzipped(w.tarred(with(files, "zeros", strings.Repeat("\x00", 80<<20)), below(""))), "more than 40 times its size"},
	} {
		done, err := w.Import(t.Context(), strings.NewReader(c.file), ann, ann.User, "")
		if kind := social.KindOf(err); kind != social.Invalid && kind != social.TooLarge || !strings.Contains(err.Error(), c.says) || done.Posts > 0 {
			t.Errorf("%+v, %v, want a refusal with %q", done, err, c.says)
		}
	}

	done := w.importFile(ann, w.zipped(with(files, "media_attachments/files/1/a.png", "no picture"), below("")))
	if done.Posts != 2 || skipped(done, "file", social.SkipInvalid) != 1 {
		t.Errorf("with a damaged picture: %+v", done)
	}
}

func TestAnArchivesLikesOfItsOwnPostsAreImported(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.Dir = t.TempDir()
	const likes = `{"orderedItems":["https://old.example/users/ann/statuses/1","https://far.example/1"]}`
	done := w.importFile(w.signUp("ann"), w.zipped(with(mastodonArchive(w), "likes.json", likes), below("")))
	if done.Likes != 1 || skipped(done, "like", social.SkipNotImportable) != 1 {
		t.Errorf("got %+v", done)
	}
}
