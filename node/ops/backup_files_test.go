package ops_test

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
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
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
	v := simcluster.NewBackupDir(t)
	data := make([]byte, 2*store.MaxBlock+9)
	rand.NewChaCha8([32]byte{3}).Read(data)
	var id string
	simcluster.SimulateBackedUp(t, 3, simcluster.LAN, v.Of, func(s *simcluster.Simulation) {
		id = s.Upload(1, data)
		time.Sleep(simcluster.BackupEvery + time.Minute)
	})
	made, err := filepath.Glob(filepath.Join(v.Dir, "*.gvb"))
	if err != nil || len(made) < 2 {
		t.Fatalf("backups %v, %v", made, err)
	}
	f, err := os.Open(made[len(made)-1])
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	opened := testenv.Must(archive.Open(t.Context(), v.Of(0), filepath.Base(f.Name()), simcluster.BackupKeys()))
	defer opened.Close()
	if s, err := archive.Verify(opened); err != nil || s.Blocks != 3 || s.Lacking != 0 {
		t.Errorf("the backup holds %+v, %v", s, err)
	}
	simcluster.Simulate(t, 2, simcluster.LAN, func(s *simcluster.Simulation) {
		operator := client.New("http://node", client.WithToken(config.Secret{1}.OperatorToken()),
			client.WithSecrets(config.Secret{1}),
			client.WithHTTPClient(&http.Client{Transport: handlerTransport{s.Nodes[0].Handler()}}))
		if _, err := operator.RestoreAll(s.T.Context(), f, false, nil); err != nil {
			t.Fatal(err)
		}
		s.Eventually("every node serves the file", func() error {
			for i := range s.Nodes {
				if got, err := s.Download(i, id); err != nil || !bytes.Equal(got, data) {
					return fmt.Errorf("node %d has %d bytes, %w", i, len(got), err)
				}
			}
			return nil
		})
	})
}
