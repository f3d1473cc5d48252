package node_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/store"
	"grapevine/store/archive"
)

// handlerTransport sends requests to the handler of a simulated node.
type handlerTransport struct{ http.Handler }

// RoundTrip implements http.RoundTripper.
func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	reply := httptest.NewRecorder()
	in := httptest.NewRequest(r.Method, r.URL.RequestURI(), r.Body)
	in.Header = r.Header
	h.ServeHTTP(reply, in)
	return reply.Result(), nil
}

func TestBackupRestoresFilesIntoClusterOfAnotherSize(t *testing.T) {
	t.Parallel()
	v := newBackupDir(t)
	data := make([]byte, 2*store.MaxBlock+9)
	rand.NewChaCha8([32]byte{3}).Read(data)
	var id string
	simulateBackedUp(t, 3, lan, v.of, func(s *simulation) {
		id = s.upload(1, data)
		time.Sleep(backupEvery + time.Minute)
	})
	made, err := filepath.Glob(filepath.Join(v.dir, "*.gvb"))
	if err != nil || len(made) < 2 {
		t.Fatalf("backups %v, %v", made, err)
	}
	f, err := os.Open(made[len(made)-1])
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if s, err := archive.Verify(f); err != nil || s.Blocks != 3 || s.Lacking != 0 {
		t.Errorf("the backup holds %+v, %v", s, err)
	}
	simulate(t, 2, lan, func(s *simulation) {
		operator := client.New("http://node", client.WithToken(config.Secret{1}.OperatorToken()),
			client.WithHTTPClient(&http.Client{Transport: handlerTransport{s.Nodes[0].Handler()}}))
		if _, err := operator.RestoreAll(s.T.Context(), f, false, nil); err != nil {
			t.Fatal(err)
		}
		s.Eventually("every node serves the file", func() error {
			for i := range s.Nodes {
				if got, err := s.download(i, id); err != nil || !bytes.Equal(got, data) {
					return fmt.Errorf("node %d has %d bytes, %w", i, len(got), err)
				}
			}
			return nil
		})
	})
}
