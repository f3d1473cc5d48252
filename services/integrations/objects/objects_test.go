package objects_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/services/accounts/users"
	"grapevine/services/integrations/objects"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// errChanged is how a condition of the tests refuses a write.
var errChanged = social.Errorf(social.Conflict, "the object has changed")

type world struct {
	t       *testing.T
	rows    *servicetest.Store
	users   *users.Service
	objects *objects.Service
	now     time.Time
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{t: t, now: time.Now()}
	w.rows = servicetest.New(func() time.Time { return w.now })
	var err error
	w.users, err = users.New(users.Config{Secrets: secrets.NewKeyring(secrets.Secret{1}), Rows: w.rows, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1}})
	w.must(err)
	w.objects = objects.New(objects.Config{
		Rows: w.rows, Users: w.users, Files: files.New(files.Config{Rows: w.rows, Blocks: &servicetest.Blocks{}}), Secrets: secrets.NewKeyring(secrets.Secret{1}),
		Now: func() time.Time { return w.now },
	})
	return w
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) signUp(name string) social.Identity {
	w.t.Helper()
	session, err := w.users.Create(w.t.Context(), social.NewUser{Username: name, Password: "correct horse"})
	w.must(err)
	return social.Identity{User: session.User.ID, TokenID: "token"}
}

func (w *world) bucket(owner social.Identity, name string) social.Bucket {
	w.t.Helper()
	w.must(w.objects.CreateBucket(w.t.Context(), owner.User, name, nil))
	b, err := w.objects.Bucket(w.t.Context(), name)
	w.must(err)
	return b
}

func (w *world) put(b social.Bucket, key string, condition objects.Condition) error {
	_, err := w.objects.Put(w.t.Context(), b, social.Object{Key: key}, strings.NewReader(key), 1<<20, nil, condition)
	return err
}

func TestSecretIsNotStoredAndKeyIsValidUntilRevoked(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ctx, ada := t.Context(), w.signUp("ada")
	k, err := w.objects.NewKey(ctx, ada, "@ada", "laptop", "once")
	w.must(err)
	if again, err := w.objects.NewKey(ctx, ada, "@ada", "laptop", "once"); err != nil || again != k {
		t.Errorf("a repetition returns %+v, %v, want %+v", again, err, k)
	}
	user, secret, err := w.objects.Authenticate(ctx, k.AccessKey)
	if err != nil || user != ada.User || secret != k.SecretKey || len(secret) != 40 {
		t.Errorf("the key is of %s with %q, %v", user, secret, err)
	}
	page, err := w.objects.Keys(ctx, ada, ada.User)
	if err != nil || len(page.Items) != 1 || page.Items[0].SecretKey != "" || page.Items[0].Description != "laptop" {
		t.Errorf("the keys are %+v, %v, want one without its secret", page.Items, err)
	}
	for f := range schema.Kinds() {
		for _, at := range w.rows.Keys(f) {
			row, err := w.rows.Get(ctx, at)
			w.must(err)
			if last, _ := row.Last(); bytes.Contains(last.Value, []byte(secret)) || strings.Contains(at.Sort, secret) {
				t.Errorf("%v has the secret", at)
			}
		}
	}
	if _, err := w.objects.Keys(ctx, w.signUp("bob"), "@ada"); social.KindOf(err) != social.Forbidden {
		t.Errorf("another account's keys: %v", err)
	}
	w.must(w.objects.RevokeKey(ctx, ada, "@ada", k.AccessKey))
	if _, _, err := w.objects.Authenticate(ctx, k.AccessKey); social.KindOf(err) != social.NotFound {
		t.Errorf("a revoked key: %v", err)
	}
}

func TestBucketsWithSameNameFromASplitAreBothFound(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ctx, ada, bob := t.Context(), w.signUp("ada"), w.signUp("bob")
	first := w.bucket(ada, "photos")
	w.now = w.now.Add(time.Second)
	w.rows.Concurrently(schema.BucketName("photos"), []byte(bob.User))
	w.rows.Concurrently(schema.Bucket(bob.User, "photos"), nil)
	if b, err := w.objects.Bucket(ctx, "photos"); err != nil || b.Owner != ada.User {
		t.Errorf("the name leads to %+v, %v, want the earlier claim", b, err)
	}
	buckets, err := w.objects.Buckets(ctx, bob.User)
	w.must(err)
	if len(buckets) != 1 || buckets[0].Name == "photos" {
		t.Fatalf("the other account has %+v, want its bucket under a substitute", buckets)
	}
	b, err := w.objects.Bucket(ctx, buckets[0].Name)
	if err != nil || b.Owner != bob.User {
		t.Errorf("the substitute leads to %+v, %v", b, err)
	}
	w.must(w.put(b, "k", nil))
	if _, err := w.objects.Get(ctx, first, "k"); !errors.Is(err, objects.ErrNoObject) {
		t.Errorf("an object of the one is in the other: %v", err)
	}
	w.must(w.objects.DeleteBucket(ctx, first))
	if b, err := w.objects.Bucket(ctx, "photos"); err != nil || b.Owner != bob.User {
		t.Errorf("once the earlier bucket is deleted, the name leads to %+v, %v", b, err)
	}
}

func TestANameWhoseBucketWasNeverMadeIsFreeAfterAMinute(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ctx, ada, bob := t.Context(), w.signUp("ada"), w.signUp("bob")
	w.rows.Concurrently(schema.BucketName("photos"), []byte(ada.User))
	if err := w.objects.CreateBucket(ctx, bob.User, "photos", nil); !errors.Is(err, objects.ErrTaken) {
		t.Errorf("at once: %v", err)
	}
	w.now = w.now.Add(2 * time.Minute)
	w.bucket(bob, "photos")
}

func TestConcurrentPutsLeaveOneFileAndOneConditionalWinner(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := w.bucket(w.signUp("ada"), "photos")
	var won atomic.Int32
	var all sync.WaitGroup
	for range 20 {
		all.Go(func() {
			if err := w.put(b, "k", nil); err != nil {
				t.Error(err)
			}
		})
		all.Go(func() {
			err := w.put(b, "once", func(present *social.Object) error {
				if present != nil {
					return errChanged
				}
				return nil
			})
			if err == nil {
				won.Add(1)
			}
		})
	}
	all.Wait()
	if n := won.Load(); n != 1 {
		t.Errorf("%d of those that put only if there is nothing succeeded, want 1", n)
	}
	if left := w.rows.Keys(schema.FamilyFile); len(left) != 2 {
		t.Errorf("%d files are left of two objects", len(left))
	}
}

func TestTheLongestKeyFitsInARow(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := w.bucket(w.signUp("ada"), strings.Repeat("b", social.MaxBucketName))
	long := strings.Repeat("k", social.MaxObjectKey)
	if k := schema.Object(b.Owner, b.Name, long); len(k.Sort) > store.MaxSort {
		t.Errorf("the row of the longest key has %d bytes, more than %d", len(k.Sort), store.MaxSort)
	}
	w.must(w.put(b, long, nil))
}

// The pages of any listing add up to the result of naively filtering all keys.
func TestPagesAddUpToTheFullListing(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := w.bucket(w.signUp("ada"), "photos")
	var keys []string
	for i := range 400 {
		keys = append(keys, strings.Repeat("a/", i%4)+fmt.Sprint(rand.N(30))+strings.Repeat("/", rand.N(3))+fmt.Sprint(i))
	}
	keys = append(keys, "a/\U0010FFFF", "a/\U0010FFFF\U0010FFFFz", "a/"+strings.Repeat("\U0010FFFF", 255)+"\u07FF")
	slices.Sort(keys)
	for _, key := range keys {
		at := store.Mutation{Key: schema.Object(b.Owner, b.Name, key), Op: store.Put, Value: schema.EncodeObject(social.Object{})}
		_, err := w.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{at}})
		w.must(err)
	}
	for _, cut := range []objects.Query{{}, {Delimiter: "/"}, {Prefix: "a/", Delimiter: "/"}, {Prefix: "a/a"}, {Prefix: "1", Delimiter: "/"}, {Prefix: "zz"}, {Delimiter: "/1"}} {
		var want []string
		for _, key := range keys {
			if !strings.HasPrefix(key, cut.Prefix) {
				continue
			}
			if common, ok := cut.Common(key); ok {
				key = common
			}
			if !slices.Contains(want, key) {
				want = append(want, key)
			}
		}
		for _, limit := range []int{1, 7, 1000} {
			var got []string
			cut.Limit, cut.After = limit, ""
			for more := true; more; more = cut.After != "" {
				page, err := w.objects.List(t.Context(), b, cut)
				w.must(err)
				for _, o := range page.Objects {
					got = append(got, o.Key)
				}
				got = append(got, page.Prefixes...)
				if n := len(page.Objects) + len(page.Prefixes); n > limit || n == 0 && len(want) > 0 {
					t.Fatalf("a page of %+v has %d items", cut, n)
				}
				cut.After = page.Next
			}
			slices.Sort(got)
			slices.Sort(want)
			if !slices.Equal(got, want) {
				t.Errorf("%+v by %d: %d items, want %d", cut, limit, len(got), len(want))
			}
		}
	}
}

func TestAnEarlierClaimWithoutABucketDoesNotTakeTheName(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ada, bob := w.signUp("ada"), w.signUp("bob")
	w.rows.Concurrently(schema.BucketName("photos"), []byte(ada.User))
	w.now = w.now.Add(time.Second)
	w.rows.Concurrently(schema.BucketName("photos"), []byte(bob.User))
	w.rows.Concurrently(schema.Bucket(bob.User, "photos"), nil)
	if b, err := w.objects.Bucket(t.Context(), "photos"); err != nil || b.Owner != bob.User {
		t.Errorf("the name leads to %+v, %v, want the account with the bucket", b, err)
	}
}

func TestAPutIntoADeletedBucketFails(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := w.bucket(w.signUp("ada"), "photos")
	w.must(w.objects.DeleteBucket(t.Context(), b))
	if err := w.put(b, "k", nil); !errors.Is(err, objects.ErrNoBucket) {
		t.Errorf("the put returns %v", err)
	}
}
