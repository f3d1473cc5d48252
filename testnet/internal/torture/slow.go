package torture

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/load"
	"grapevine/testnet/internal/people"
)

// uploadSeconds is how long one copy of a large file keeps a slow uplink busy.
const uploadSeconds = 6

// slow limits the uplink of a node, in the relay if there is one, and starts to upload a large file through it.
func (r *rig) slow(ctx context.Context, s Step) error {
	index, rate := s.Nodes[0], s.To*mbit
	if r.lab != nil {
		r.lab.Set(s.Links)
	} else if err := r.limitUplink(ctx, index, rate); err != nil {
		return fmt.Errorf("torture: slow down node %d: %w", index, err)
	}
	for _, n := range r.load.nodes.All() {
		if n.Index == index {
			r.files.start(ctx, n, uploadSeconds*rate)
		}
	}
	return nil
}

// limitUplink tells a node to send at most rate bytes per second to its peers.
func (r *rig) limitUplink(ctx context.Context, index, rate int) error {
	return r.as(index, func(c *client.Client) error { return c.SetFaults(ctx, client.Faults{Uplink: rate}) })
}

// fileLoad is an account that uploads large files.
type fileLoad struct {
	*crowd
	owner   load.Account
	uploads sync.WaitGroup

	mu        sync.Mutex
	confirmed []largeFile    // and not checked yet
	faults    []people.Fault // of uploads, likewise
	added     int
}

// largeFile is an audio file whose blocks all differ.
type largeFile struct {
	name           string
	size           int
	id, url        string
	copies, losses int // durable copies, and disks lost before
}

func (f largeFile) content() []byte {
	var b []byte
	for part := 0; len(b) < f.size; part++ {
		b = append(b, people.SoundOf(fmt.Sprint(f.name, " ", part))...)
	}
	return people.AsSound(b)
}

func (s *fileLoad) open(ctx context.Context) (err error) {
	s.owner, err = load.SignUp(ctx, s.nodes, client.SignUp{Username: "uploader", Password: "the password of uploader"})
	return err
}

// start uploads a file through a node, in the background.
func (s *fileLoad) start(ctx context.Context, at *loadgen.Node, size int) {
	f := largeFile{name: fmt.Sprint("file ", time.Now().UnixMilli()), size: size, losses: s.Journal.Losses()}
	s.uploads.Go(func() {
		var reply client.Reply
		made, err := s.owner.As(at.Client).Upload(client.Capture(ctx, &reply), bytes.NewReader(f.content()), "")
		s.mu.Lock()
		defer s.mu.Unlock()
		switch client.StatusOf(err) {
		case 0, http.StatusServiceUnavailable, http.StatusInsufficientStorage: // faults can cause these
		default:
			s.faults = append(s.faults, people.Fault{Kind: refused, Node: at.Index, Thing: f.name, Detail: err.Error()})
		}
		if err == nil {
			f.id, f.url, f.copies = made.ID, made.URL, reply.Copies
			s.confirmed = append(s.confirmed, f)
			s.added++
		}
	})
}

// finish returns a fault for each node that does not serve a confirmed file, and deletes the files. The uploads must
// have ended.
func (s *fileLoad) finish(ctx context.Context) (faults []people.Fault) {
	faults, s.faults = s.faults, nil
	for _, f := range s.confirmed {
		if s.Journal.Losses()-f.losses >= f.copies {
			continue
		}
		want := f.content()
		for _, n := range s.nodes.All() {
			var got bytes.Buffer
			err := loadgen.Retry(ctx, propagateWithin, func() error {
				got.Reset()
				return s.owner.As(n.Client).LoadMedia(ctx, f.url, &got)
			})
			if err != nil || !bytes.Equal(got.Bytes(), want) {
				detail := fmt.Sprintf("%d of %d bytes were read: %v", got.Len(), len(want), err)
				faults = append(faults, people.Fault{Kind: people.Lost, Node: n.Index, Thing: "file " + f.id, Detail: detail})
			}
		}
		// If this fails, the file only takes space.
		_, _ = s.nodes.Do(ctx, requestTimeout, func(ctx context.Context, c *client.Client) error {
			return s.owner.As(c).DeleteMedia(ctx, f.id)
		})
	}
	s.confirmed = nil
	return faults
}
