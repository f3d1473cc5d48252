package accounts_test

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"grapevine/node"
	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// benchRequests measures requests to a node.
func benchRequests(b *testing.B, n *node.Node, targets func(i int) string) {
	b.Helper()
	b.ResetTimer()
	for i := range b.N {
		w := httptest.NewRecorder()
		n.Handler().ServeHTTP(w, httptest.NewRequest("GET", targets(i), nil))
		if w.Code != http.StatusOK && w.Code != http.StatusNotFound {
			b.Fatalf("%s: %d %s", targets(i), w.Code, w.Body)
		}
	}
}

// BenchmarkAccountWith100000Followers measures a page of 40 of its followers, and its
// counts where they are not cached.
func BenchmarkAccountWith100000Followers(b *testing.B) {
	n := simcluster.SingleNode(b)
	hub, m := simcluster.UserRow(0)
	ms := []store.Mutation{m}
	for i := range 100_000 {
		id, m := simcluster.UserRow(i + 1)
		ms = append(ms, m, store.Mutation{Key: schema.Follower(hub, id), Op: store.Put})
	}
	simcluster.PutRows(b, n, ms)
	b.Run("page", func(b *testing.B) {
		benchRequests(b, n, func(int) string { return "/v1/users/" + hub + "/followers" })
	})
	b.Run("profile", func(b *testing.B) { benchRequests(b, n, func(int) string { return "/v1/users/" + hub }) })
	b.Run("count", func(b *testing.B) {
		for range b.N {
			got, err := n.Store().Count(b.Context(), schema.Of(schema.FamilyFollower, hub, "", false, 1_000_000))
			if err != nil || got != 100_000 {
				b.Fatalf("%d, %v", got, err)
			}
		}
	})
}

// BenchmarkFacebookGraph measures suggestions and paths in the ego-Facebook graph, with each edge
// as a mutual follow.
func BenchmarkFacebookGraph(b *testing.B) {
	f, err := os.Open(testenv.Data(b, "graph-facebook/edges.txt"))
	if err != nil {
		b.Fatal(err)
	}
	defer f.Close()
	var ids []string
	var ms []store.Mutation
	for lines := bufio.NewScanner(f); lines.Scan(); {
		var from, to int
		if _, err := fmt.Sscan(lines.Text(), &from, &to); err != nil {
			b.Fatal(err)
		}
		for len(ids) <= max(from, to) {
			id, m := simcluster.UserRow(len(ids))
			ids, ms = append(ids, id), append(ms, m)
		}
		x, y := ids[from], ids[to]
		for _, k := range []store.Key{schema.Following(x, y), schema.Following(y, x), schema.Follower(x, y), schema.Follower(y, x)} {
			ms = append(ms, store.Mutation{Key: k, Op: store.Put})
		}
	}
	n := simcluster.SingleNode(b)
	simcluster.PutRows(b, n, ms)
	random := rand.New(rand.NewPCG(1, 2))
	any := func() string { return ids[random.IntN(len(ids))] }
	b.Run("suggestions", func(b *testing.B) {
		benchRequests(b, n, func(int) string { return "/v1/users/" + any() + "/suggestions" })
	})
	b.Run("path", func(b *testing.B) {
		benchRequests(b, n, func(int) string { return "/v1/users/" + any() + "/path/" + any() })
	})
}
