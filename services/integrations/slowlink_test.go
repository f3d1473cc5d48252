package integrations_test

import (
	"bytes"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

const twoMbit = 2_000_000 / 8 // in bytes per second

// sound returns an audio file whose blocks all differ.
func sound(size int) []byte {
	b := make([]byte, size-len(testenv.Sound(nil)))
	rand.NewChaCha8([32]byte{}).Read(b)
	return testenv.Sound(b)
}

// postsStayPrompt posts through a node while transfer runs, and checks that each post soon has two copies.
func postsStayPrompt(w *simcluster.Simulation, node int, transfer func()) {
	var done atomic.Bool
	var poster sync.WaitGroup
	defer poster.Wait()
	defer done.Store(true)
	poster.Go(func() {
		for ; !done.Load(); time.Sleep(300 * time.Millisecond) {
			var reply client.Reply
			began := time.Now()
			_, err := w.As("ada", node).Post(client.Capture(w.T.Context(), &reply), client.NewPost{Text: "hello"})
			if took := time.Since(began); err != nil || reply.Copies < 2 || took > 500*time.Millisecond {
				w.T.Errorf("a post has %d copies after %v: %v", reply.Copies, took, err)
				return
			}
		}
	})
	transfer()
}

func TestAnUploadOverASlowLinkDoesNotDelayPosts(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(w *simcluster.Simulation) {
		who := w.SignUp(0, "uploader")
		w.Net.SetUplink(w.Nodes[0].Name, twoMbit)
		postsStayPrompt(w, 0, func() {
			const size = 12_000_000
			began := time.Now()
			reply := w.Transfer(http.StatusCreated, 0, who, "POST", "/v1/media", sound(size))
			copies, took := reply.Header().Get("Grapevine-Copies"), time.Since(began)
			if least := size * time.Second / twoMbit; copies != "2" || took > least*5/4 {
				w.T.Errorf("the file has %s copies after %v, and the link needs %v", copies, took, least)
			}
			w.Settle() // the third owner fetches its copies
		})
	})
}

func TestANewNodeThatFillsUpOverASlowLinkDoesNotDelayPosts(t *testing.T) {
	simcluster.WithCommunity(t, 2, func(w *simcluster.Simulation) {
		w.Upload(0, sound(4_000_000))
		w.Converge()
		for _, n := range w.Nodes {
			w.Net.SetUplink(n.Name, twoMbit)
		}
		postsStayPrompt(w, 0, func() {
			added := w.Add()
			w.Converge()
			if got, want := w.BlockCount(added), w.BlockCount(0); got != want {
				w.T.Errorf("the new node has %d of %d blocks", got, want)
			}
		})
	})
}

func TestADownloadFromOtherNodesOverSlowLinksDoesNotDelayPosts(t *testing.T) {
	simcluster.WithCommunity(t, 5, func(w *simcluster.Simulation) {
		content := sound(12_000_000)
		file := w.Upload(0, content)
		time.Sleep(time.Minute) // all owners have their blocks, and no transfer goes on
		for _, n := range w.Nodes {
			w.Net.SetUplink(n.Name, twoMbit)
		}
		owners := w.OwnersOf("ada") // through any other node, a post would cross four slow links instead of two
		postsStayPrompt(w, owners[0], func() {
			began := time.Now()
			got, err := w.Download((owners[0]+1)%len(w.Nodes), file)
			if took := time.Since(began); err != nil || !bytes.Equal(got, content) || took < time.Second {
				w.T.Errorf("%d bytes, some from other nodes, after %v: %v", len(got), took, err)
			}
		})
	})
}
