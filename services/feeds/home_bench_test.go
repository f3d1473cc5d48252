package feeds_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/simcluster"
)

// as sends a request for an account and decodes the reply, which must be a success.
func as(b *testing.B, n *node.Node, who *simcluster.Account, method, path string, body, out any) {
	b.Helper()
	var text bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&text).Encode(body); err != nil {
			b.Fatal(err)
		}
	}
	r := httptest.NewRequest(method, path, &text)
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Authorization", "Bearer "+who.Session.Token)
	w := httptest.NewRecorder()
	n.Handler().ServeHTTP(w, r)
	if w.Code >= 300 {
		b.Fatalf("%s %s: %d %s", method, path, w.Code, w.Body)
	}
	if out != nil {
		if err := json.Unmarshal(w.Body.Bytes(), out); err != nil {
			b.Fatal(err)
		}
	}
}

func join(b *testing.B, n *node.Node, name string) *simcluster.Account {
	b.Helper()
	a := &simcluster.Account{}
	as(b, n, a, "POST", "/v1/users", map[string]string{"username": name, "password": "a long password"}, a)
	return a
}

// idle waits until the fan-out of all nodes has processed the whole change log.
func idle(b *testing.B, nodes []*node.Node) {
	b.Helper()
	for _, n := range nodes {
		idles(b, n)
	}
}

func idles(b *testing.B, n *node.Node) {
	b.Helper()
	for deadline := time.Now().Add(5 * time.Minute); ; time.Sleep(100 * time.Millisecond) {
		at, err := n.Store().Cursor(b.Context(), "fanout")
		if err != nil {
			b.Fatal(err)
		}
		left, err := n.Store().Changes(b.Context(), at, 1)
		if err != nil {
			b.Fatal(err)
		}
		if len(left) == 0 {
			return
		}
		if time.Now().After(deadline) {
			b.Fatal("fan-out does not come to an end")
		}
	}
}

// followAll writes the follows of a reader.
func followAll(ms *[]store.Mutation, reader string, authors []string) {
	for _, author := range authors {
		*ms = append(*ms, store.Mutation{Key: schema.Following(reader, author), Op: store.Put})
	}
}

// authorsWithPosts writes n accounts with ten posts each, from the last month.
func authorsWithPosts(ms *[]store.Mutation, n int) (authors []string) {
	for i := range n {
		author, m := simcluster.UserRow(i)
		authors, *ms = append(authors, author), append(*ms, m)
		for range 10 {
			p := social.Post{ID: social.NewID(uint16(m.Key.Slot), time.Now().Add(-rand.N(30*24*time.Hour))), Author: author, Text: "hello", Visibility: social.Public}
			*ms = append(*ms, schema.NewAuthorPost(p, ""), store.Mutation{Key: schema.Post(p.ID), Op: store.Put, Value: schema.EncodePost(p)})
		}
	}
	return authors
}

// readHome returns the time that the first page of a home timeline takes, in milliseconds.
func readHome(b *testing.B, n *node.Node, reader *simcluster.Account) float64 {
	var p simcluster.PostPage
	began := time.Now()
	if as(b, n, reader, "GET", "/v1/timelines/home?limit=20", nil, &p); len(p.Items) != 20 {
		b.Errorf("%d posts", len(p.Items))
	}
	return time.Since(began).Seconds() * 1000
}

// BenchmarkColdHome measures the first page of a home timeline on each of six nodes: with empty caches, when
// only the authors' lists are cached, and from its view. Caches are empty only once, so it ignores b.N.
func BenchmarkColdHome(b *testing.B) {
	for _, follows := range []int{50, 500, 5000} {
		b.Run(fmt.Sprint(follows, " follows"), func(b *testing.B) {
			nodes := simcluster.BenchCluster(b, 6)
			var ms []store.Mutation
			authors, first, second := authorsWithPosts(&ms, follows), join(b, nodes[0], "first"), join(b, nodes[0], "second")
			followAll(&ms, first.ID, authors)
			followAll(&ms, second.ID, authors)
			simcluster.PutRows(b, nodes[0], ms)
			idle(b, nodes)
			var cold, merged, warm float64
			for _, n := range nodes {
				cold += readHome(b, n, first) / 6
				readHome(b, n, first)
				merged += readHome(b, n, second) / 6
				readHome(b, n, second)
				warm += readHome(b, n, second) / 6
			}
			b.ReportMetric(cold, "ms-cold")
			b.ReportMetric(merged, "ms-without-view")
			b.ReportMetric(warm, "ms-warm")
		})
	}
}

// BenchmarkReadersReturn measures how long 2,000 readers, who each follow 100 of 10,000 authors, wait when they all
// come to one of six nodes with empty caches, 64 at a time. It ignores b.N.
func BenchmarkReadersReturn(b *testing.B) {
	nodes := simcluster.BenchCluster(b, 6)
	var ms []store.Mutation
	authors, readers := authorsWithPosts(&ms, 10_000), make([]*simcluster.Account, 2000)
	for i := range readers {
		readers[i] = join(b, nodes[0], fmt.Sprint("reader", i))
		for _, at := range rand.Perm(len(authors))[:100] {
			followAll(&ms, readers[i].ID, authors[at:at+1])
		}
	}
	simcluster.PutRows(b, nodes[0], ms)
	idle(b, nodes)
	for _, round := range []string{"cold", "warm"} {
		began, waits := time.Now(), make([]float64, len(readers))
		var all errgroup.Group
		all.SetLimit(64)
		for i, reader := range readers {
			all.Go(func() error {
				waits[i] = readHome(b, nodes[5], reader)
				return nil
			})
		}
		_ = all.Wait()
		slices.Sort(waits)
		b.ReportMetric(time.Since(began).Seconds(), "s-"+round)
		b.ReportMetric(waits[len(waits)*99/100], "ms-p99-"+round)
	}
}

// BenchmarkCountsOfAPage measures three kinds of counts for each of 40 posts, none of them cached:
// with one call per count, and with one call for all.
func BenchmarkCountsOfAPage(b *testing.B) {
	n := simcluster.SingleNode(b)
	var ms []store.Mutation
	var ranges []store.Range
	for range 40 {
		post := social.NewID(social.RandomSlot(), time.Now())
		for i := range 5 {
			id, _ := simcluster.UserRow(i)
			ms = append(ms, store.Mutation{Key: schema.Like(post, id), Op: store.Put})
		}
		for _, family := range []store.Family{schema.FamilyLike, schema.FamilyRepost, schema.FamilyReply} {
			ranges = append(ranges, schema.Of(family, post, "", false, social.MaxCount))
		}
	}
	simcluster.PutRows(b, n, ms)
	b.Run("each", func(b *testing.B) {
		for range b.N {
			for _, r := range ranges {
				if _, err := n.Store().Count(b.Context(), r); err != nil {
					b.Fatal(err)
				}
			}
		}
	})
	b.Run("at once", func(b *testing.B) {
		for range b.N {
			if _, err := n.Store().CountMany(b.Context(), ranges); err != nil {
				b.Fatal(err)
			}
		}
	})
}
