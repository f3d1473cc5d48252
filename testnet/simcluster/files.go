package simcluster

import (
	"bytes"
	"encoding/json"
	"io"
	"math"
	"time"

	"grapevine/services/platform/files"
	"grapevine/services/social"
	"grapevine/store"
)

// Submit uploads a file, and returns the id in the reply.
func (s *Simulation) Submit(want, i int, who *Account, path string, file []byte) string {
	s.T.Helper()
	var made struct{ ID string }
	if err := json.Unmarshal(s.Transfer(want, i, who, "POST", path, file).Body.Bytes(), &made); err != nil {
		s.T.Fatal(err)
	}
	return made.ID
}

// Upload stores a file through a node, as a file that is referenced.
func (s *Simulation) Upload(at int, data []byte) string {
	s.T.Helper()
	f, err := s.Nodes[at].Files().Create(s.T.Context(), social.NewID(social.RandomSlot(), time.Now()), bytes.NewReader(data), math.MaxInt64)
	if err != nil {
		s.T.Fatal(err)
	}
	// As another request does, on another node.
	other := s.Nodes[(at+1)%len(s.Nodes)]
	ctx := store.WithRequest(s.T.Context(), &store.Request{})
	if _, err = other.Files().Open(ctx, f.ID); err == nil {
		_, err = other.Store().Write(ctx, store.Write{Mutations: []store.Mutation{files.Keep(f.ID)}})
	}
	if err != nil {
		s.T.Fatal(err)
	}
	return f.ID
}

// Download reads a file through a node.
func (s *Simulation) Download(at int, id string) ([]byte, error) {
	r, err := s.Nodes[at].Files().Open(s.T.Context(), id)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(r)
}

// OnePixelGIF is an image of one pixel.
const OnePixelGIF = "GIF89a\x01\x00\x01\x00\x80\x00\x00\x00\x00\x00\xff\xff\xff,\x00\x00\x00\x00\x01\x00\x01\x00\x00\x02\x02D\x01\x00;"
