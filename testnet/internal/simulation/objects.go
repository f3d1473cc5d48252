package simulation

import (
	"context"
	"crypto/md5"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"grapevine/node"
	"grapevine/services/integrations/objects"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// bucketSlot holds the objects, and no rows of a schedule.
const bucketSlot = 5

// keysOfObjects are few, so that sessions collide.
var keysOfObjects = []string{"a", "a/b", "c"}

var bucket = social.Bucket{Owner: social.DerivedID(bucketSlot, time.Unix(0, 0), "owner"), Name: "shared"}

// objectWrite is a session's change to an object: a put of content with this MD5, or a deletion if
// that is "".
type objectWrite struct {
	key, content string
	acknowledged bool // a reply confirmed it
}

func (w *world) putObject(a Action) {
	text := string(w.value())
	w.contents[sumOf([]byte(text))] = text
	w.changeObject(a, func(_ context.Context, _ *node.Node, p *objectWrite) error {
		p.content = sumOf([]byte(text))
		return nil
	}, func(ctx context.Context, n *node.Node, p objectWrite) error {
		_, err := n.Objects().Put(ctx, bucket, social.Object{Key: p.key}, strings.NewReader(text), 1<<10, nil, nil)
		return err
	})
}

// copyObject copies the object of another key.
func (w *world) copyObject(a Action) {
	var from social.Object
	w.changeObject(a, func(ctx context.Context, n *node.Node, p *objectWrite) (err error) {
		from, err = n.Objects().Get(ctx, bucket, keysOfObjects[(a.Row+1)%len(keysOfObjects)])
		p.content = from.ETag
		return err
	}, func(ctx context.Context, n *node.Node, p objectWrite) error {
		_, err := n.Objects().Copy(ctx, from, bucket, social.Object{Key: p.key}, nil)
		return err
	})
}

func (w *world) deleteObject(a Action) {
	w.changeObject(a, func(context.Context, *node.Node, *objectWrite) error { return nil }, func(ctx context.Context, n *node.Node, p objectWrite) error {
		return n.Objects().Delete(ctx, bucket, &objects.Deletion{Key: p.key})
	})
}

// changeObject changes an object with do, unless prepare fails, and records the reply that the
// session got.
func (w *world) changeObject(a Action, prepare func(context.Context, *node.Node, *objectWrite) error, do func(context.Context, *node.Node, objectWrite) error) {
	s := w.session(a)
	s.queue <- func() {
		request := &store.Request{Durability: a.N}
		p, begun := objectWrite{key: keysOfObjects[a.Row%len(keysOfObjects)]}, false
		replied, err := s.call(a, request, "a change of an object", func(ctx context.Context, n *node.Node) error {
			err := n.Objects().CreateBucket(ctx, bucket.Owner, bucket.Name, nil)
			if err == nil || errors.Is(err, objects.ErrYours) {
				err = prepare(ctx, n, &p)
			}
			if err != nil {
				return err
			}
			begun = true
			return do(ctx, n, p)
		})
		w.trace.event("  %s placed %q at %q: replied %v, error %v", s.name, p.content, p.key, replied, err)
		if begun {
			p.acknowledged = replied && err == nil
			s.objectWrites = append(s.objectWrites, p)
		}
	}
}

func sumOf(content []byte) string {
	sum := md5.Sum(content)
	return hex.EncodeToString(sum[:])
}

// judgeObjects compares the objects with the replies that sessions got, while the sessions are
// idle. Conflicting changes to one object from the two sides of a split may take propagationTime to
// be resolved.
func (w *world) judgeObjects() {
	deadline := time.Now().Add(propagationTime)
	for {
		f := w.wrongObject()
		if f == nil {
			break
		}
		if time.Now().After(deadline) {
			w.trace.fail(f.invariant, "%s", f.detail)
			return
		}
		time.Sleep(settlePoll)
	}
	for _, s := range w.sessions {
		s.objectWrites = nil
	}
}

func (w *world) wrongObject() *fault {
	reader, referred, now := w.anyUp(), []string{}, map[string]string{}
	for _, key := range keysOfObjects {
		o, err := reader.Objects().Get(context.Background(), bucket, key)
		if err == nil {
			referred = append(referred, o.File)
		}
		if err == nil && !w.hasLostBlock(w.contents[o.ETag]) && !w.ledger.hasLost(schema.File(o.File)) {
			err = readObject(reader, o)
		}
		if errors.Is(err, objects.ErrNoObject) {
			o, err = social.Object{}, nil
		}
		if allowed := w.allowed(key); err != nil || !slices.Contains(allowed, o.ETag) {
			return &fault{AcknowledgedKept, fmt.Sprintf("the object %q is %q, %v, on %s, and may be one of %q", key, o.ETag, err, reader.ID(), allowed)}
		}
		now[key] = o.ETag
	}
	files, err := reader.Store().Scan(context.Background(), store.Range{Slot: bucketSlot, Family: schema.FamilyFile, Limit: 1000})
	if err != nil {
		return &fault{CopiesRestored, err.Error()}
	}
	for _, f := range files {
		if schema.IsKept(f.Row) && !slices.Contains(referred, f.Key.Sort) {
			return &fault{FilesReferred, fmt.Sprintf("the file %s is kept, and no object has it", f.Key.Sort)}
		}
	}
	w.objects = now
	return nil
}

// readObject reads the content of an object to its end.
func readObject(n *node.Node, o social.Object) error {
	r, err := n.Objects().Open(context.Background(), o)
	if err != nil {
		return fmt.Errorf("it cannot be opened: %v", err) //nolint:errorlint // a file that is missing must not pass for an object that is
	}
	defer r.Close()
	content, err := io.ReadAll(r)
	if err == nil && sumOf(content) != o.ETag {
		err = fmt.Errorf("its content is %q", content)
	}
	return err
}

// allowed returns the contents that an object may have: any that a session wrote since the last
// check, or the content at that check, unless a change was acknowledged since. If a write to its row
// was lost, it may also be as it was, or absent.
func (w *world) allowed(key string) (contents []string) {
	if slices.Contains(w.harmed, schema.Object(bucket.Owner, bucket.Name, key)) {
		contents = []string{w.objects[key], ""}
	}
	changed := false
	for _, s := range w.sessions {
		for _, p := range s.objectWrites {
			if p.key == key {
				contents, changed = append(contents, p.content), changed || p.acknowledged
			}
		}
	}
	if !changed {
		contents = append(contents, w.objects[key])
	}
	return contents
}
