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

// errPresent refuses a put with If-None-Match.
var errPresent = errors.New("the object exists")

func objectKey(row int) string { return keysOfObjects[row%len(keysOfObjects)] }

func (w *world) putObject(a Action) { w.putObjectIf(a, nil) }

// createObject is a put with If-None-Match: *.
func (w *world) createObject(a Action) {
	w.putObjectIf(a, func(present *social.Object) error {
		if present != nil {
			return errPresent
		}
		return nil
	})
}

func (w *world) putObjectIf(a Action, condition objects.Condition) {
	text, s := string(w.value()), w.session(a)
	op := &objectOp{key: objectKey(a.Row), content: sumOf([]byte(text)), writes: true, creates: condition != nil}
	w.contents[op.content] = text
	s.queue <- func() {
		s.useObject(a, op, func(ctx context.Context, n *node.Node) error {
			o, err := n.Objects().Put(ctx, bucket, social.Object{Key: op.key}, strings.NewReader(text), 1<<10, nil, condition)
			op.file = o.File
			return err
		})
	}
}

// copyObject copies the object of another key.
func (w *world) copyObject(a Action) {
	s := w.session(a)
	s.queue <- func() {
		from := s.getObject(a, objectKey(a.Row+1))
		if from.ETag == "" {
			return
		}
		op := &objectOp{key: objectKey(a.Row), content: from.ETag, writes: true}
		s.useObject(a, op, func(ctx context.Context, n *node.Node) error {
			o, err := n.Objects().Copy(ctx, from, bucket, social.Object{Key: op.key}, nil)
			op.file = o.File
			return err
		})
	}
}

func (w *world) deleteObject(a Action) {
	s, op := w.session(a), &objectOp{key: objectKey(a.Row), writes: true}
	s.queue <- func() {
		s.useObject(a, op, func(ctx context.Context, n *node.Node) error {
			return n.Objects().Delete(ctx, bucket, &objects.Deletion{Key: op.key})
		})
	}
}

func (w *world) getObject(a Action) {
	s := w.session(a)
	s.queue <- func() { s.getObject(a, objectKey(a.Row)) }
}

// getObject returns the zero Object if there is none, or no answer.
func (s *session) getObject(a Action, key string) (o social.Object) {
	op := &objectOp{key: key}
	s.useObject(a, op, func(ctx context.Context, n *node.Node) (err error) {
		o, err = n.Objects().Get(ctx, bucket, key)
		if op.content = o.ETag; errors.Is(err, objects.ErrNoObject) {
			return nil
		}
		return err
	})
	return o
}

// useObject makes a call as S3's clients do, with neither a session nor a durability, and adds it to the history.
func (s *session) useObject(a Action, op *objectOp, do func(context.Context, *node.Node) error) {
	w, client := s.w, &session{w: s.w, name: s.name}
	if !w.peer(a.Node).up() {
		return
	}
	if op.writes {
		_, _ = client.call(a, new(store.Request), "a new bucket", func(ctx context.Context, n *node.Node) error {
			return n.Objects().CreateBucket(ctx, bucket.Owner, bucket.Name, nil) // mostly it exists
		})
	}
	client.token, op.began = "", time.Now()
	replied, err := client.call(a, new(store.Request), "a request for an object", do)
	if op.isRefused = replied && errors.Is(err, errPresent); op.isRefused || replied && err == nil {
		op.ended = time.Now()
	}
	w.trace.event("  %s: %v: replied %v, error %v", s.name, op, replied, err)
	w.objects.add(*op)
}

func sumOf(content []byte) string {
	sum := md5.Sum(content)
	return hex.EncodeToString(sum[:])
}

// judgeObjects compares the objects with the replies that sessions got, while the sessions are
// idle. The files of changes that were not confirmed may take propagationTime to be removed.
func (w *world) judgeObjects() {
	if wrong := w.objects.contradiction(); wrong != "" {
		w.trace.fail(ObjectsConsistent, "%s", wrong)
		return
	}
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
		isHarmed := slices.Contains(w.harmed, schema.Object(bucket.Owner, bucket.Name, key))
		if allowed := w.objects.allowed(key, isHarmed); err != nil || !slices.Contains(allowed, o.ETag) {
			return &fault{AcknowledgedKept, fmt.Sprintf("the object %q is %q, %v, on %s, and may be one of %q", key, o.ETag, err, reader.ID(), allowed)}
		}
		now[key] = o.ETag
	}
	files, err := reader.Store().Scan(context.Background(), store.Range{Slot: bucketSlot, Family: schema.FamilyFile, Limit: 1000})
	if err != nil {
		return &fault{CopiesRestored, err.Error()}
	}
	for _, f := range files {
		if schema.IsKept(f.Row) && !slices.Contains(referred, f.Key.Sort) && !w.objects.mayBeUnseen(f.Key.Sort) {
			return &fault{FilesReferred, fmt.Sprintf("the file %s is kept, and no object has it", f.Key.Sort)}
		}
	}
	w.objects.restart(now)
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
