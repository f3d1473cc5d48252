package fanout_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/integrations/objects"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
)

func (w *fixture) objects() *objects.Service {
	return objects.New(objects.Config{
		Rows: w.rows, Users: w.users, Files: files.New(files.Config{Rows: w.rows, Blocks: &servicetest.Blocks{}}), Secrets: secrets.NewKeyring(secrets.Secret{1}),
	})
}

func (w *fixture) put(b social.Bucket, key, content string) social.Object {
	w.t.Helper()
	o, err := w.objects().Put(w.t.Context(), b, social.Object{Key: key}, strings.NewReader(content), 100, nil, nil)
	w.must(err)
	return o
}

func (w *fixture) bucket(who social.Identity, name string) social.Bucket {
	w.t.Helper()
	w.must(w.objects().CreateBucket(w.t.Context(), who.User, name, nil))
	b, err := w.objects().Bucket(w.t.Context(), name)
	w.must(err)
	return b
}

// addObjects creates one of each kind of object store row.
func (w *fixture) addObjects(who social.Identity) {
	w.t.Helper()
	ctx, kept := w.t.Context(), w.objects()
	_, err := kept.NewKey(ctx, who, who.User, "", "")
	w.must(err)
	b := w.bucket(who, "the-bucket")
	w.put(b, "a/b", "hello")
	id, err := kept.Begin(ctx, b, social.Object{Key: "c"})
	w.must(err)
	u, err := kept.Upload(ctx, b, "c", id)
	w.must(err)
	_, err = kept.PutPart(ctx, b, u, 1, strings.NewReader("part"), 100, func() (c social.Checksum) { return c })
	w.must(err)
}

// filesLeft returns the number of files once all work is done.
func (w *fixture) filesLeft() int {
	time.Sleep(time.Minute)
	synctest.Wait()
	return len(w.rows.Keys(schema.FamilyFile))
}

func TestConflictingPutsInSplitKeepOneFile(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		b := w.bucket(w.signUp("ann"), "the-bucket")
		w.put(b, "k", "one")
		other := w.put(b, "elsewhere", "two")
		w.rows.Concurrently(schema.Object(b.Owner, b.Name, "k"), schema.EncodeObject(other))
		if n := w.filesLeft(); n != 1 {
			// The object elsewhere refers to the file that stays.
			t.Errorf("%d files are left, want that of the later put", n)
		}
		if o, err := w.objects().Get(t.Context(), b, "k"); err != nil || o.File != other.File {
			t.Errorf("the object is %+v, %v, want the later one", o, err)
		}
	})
}

func TestRemovingUploadRemovesPartFiles(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann := w.signUp("ann")
		w.addObjects(ann)
		if n := w.filesLeft(); n != 2 {
			t.Fatalf("there are %d files, want that of an object and that of a part", n)
		}
		b, err := w.objects().Bucket(t.Context(), "the-bucket")
		w.must(err)
		uploads, err := w.objects().Uploads(t.Context(), b)
		w.must(err)
		w.must(w.objects().Abort(t.Context(), b, uploads[0]))
		if n, parts := w.filesLeft(), w.rows.Keys(schema.FamilyUploadPart); n != 1 || len(parts) > 0 {
			t.Errorf("%d files and the parts %v are left, want the object's file alone", n, parts)
		}
	})
}
