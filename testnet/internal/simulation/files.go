package simulation

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"grapevine/node"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// upload is a file whose upload was acknowledged to a session.
type upload struct {
	id, text string
	kept     promise  // of its content
	removing bool     // it may be gone
	removed  *promise // nil unless a reply confirmed its removal
}

// upload stores a file. Files for the same row have the same content, and therefore share it.
func (w *world) upload(a Action) { w.uploadWithin(callTime, a, fmt.Sprint("content ", a.Row)) }

// uploadLarge stores a file of many blocks, and gives a slow link the time for it.
func (w *world) uploadLarge(a Action) {
	content := make([]byte, max(a.N, 1)*1000)
	_, _ = rand.NewChaCha8(sha256.Sum256(w.value())).Read(content) // it cannot fail
	a.N = store.Default
	w.uploadWithin(3*time.Minute, a, string(content))
}

// blocksOf returns the blocks of a file.
func blocksOf(content string) (ids []store.BlockID) {
	for block := range slices.Chunk([]byte(content), store.MaxBlock) {
		ids = append(ids, store.BlockIDOf(block))
	}
	return ids
}

func (w *world) uploadWithin(timeout time.Duration, a Action, content string) {
	s, f := w.session(a), &upload{text: content}
	s.queue <- func() {
		request, losses := &store.Request{Durability: a.N}, w.ledger.now()
		replied, err := s.callWithin(timeout, a, request, "an upload", func(ctx context.Context, n *node.Node) error {
			owner := social.NewID(uint16(key(a.Row).Slot), time.Now())
			made, err := n.Files().Create(ctx, owner, strings.NewReader(f.text), math.MaxInt64)
			if err != nil {
				return err
			}
			f.id = made.ID
			_, err = n.Store().Write(ctx, store.Write{Mutations: []store.Mutation{files.Keep(f.id)}})
			return err
		})
		copies, _ := request.Copies()
		w.trace.event("  %s uploaded %s %.12q: on %d copies, replied %v, error %v",
			s.name, f.id, f.text, copies, replied, err)
		if replied && err == nil {
			f.kept = promise{copies, losses}
			s.uploads = append(s.uploads, f)
		}
	}
}

// removeFile removes the session's oldest file that certainly still exists.
func (w *world) removeFile(a Action) {
	s := w.session(a)
	s.queue <- func() {
		for _, f := range s.uploads {
			if !f.removing {
				s.removeFile(a, f)
				return
			}
		}
	}
}

func (s *session) removeFile(a Action, f *upload) {
	request, losses := &store.Request{Durability: a.N}, s.w.ledger.now()
	var receipt store.Receipt
	f.removing = true
	replied, err := s.call(a, request, "the removal of a file", func(ctx context.Context, n *node.Node) (err error) {
		receipt, err = n.Store().Write(ctx, store.Write{Mutations: []store.Mutation{files.Remove(f.id)}})
		return err
	})
	s.w.trace.event("  %s removed %s: on %d copies, replied %v, error %v", s.name, f.id, receipt.Copies, replied, err)
	// A session does not wait for writes that may be lost.
	if replied && err == nil && s.w.mustExist(f.kept, schema.File(f.id)) {
		f.removed = &promise{receipt.Copies, losses}
	}
}

// judgeFiles compares the files with the replies that sessions got, while the sessions are idle.
// The owners of blocks may take propagationTime to learn which are in use. Every promise that still
// holds then covers all disks.
func (w *world) judgeFiles(disks int) {
	deadline := time.Now().Add(propagationTime)
	for {
		f := w.wrongFile()
		if f == nil {
			break
		}
		if time.Now().After(deadline) {
			w.trace.fail(f.invariant, "%s", f.detail)
			return
		}
		time.Sleep(settlePoll)
	}
	everywhere := promise{disks, w.ledger.now()}
	for _, s := range w.sessions {
		for _, f := range s.uploads {
			if w.ledger.holds(f.kept) {
				f.kept = everywhere
			}
			if f.removed != nil && w.ledger.holds(*f.removed) {
				f.removed = &everywhere
			}
		}
	}
}

func (w *world) wrongFile() *fault {
	for _, s := range w.sessions {
		for _, f := range s.uploads {
			if wrong := w.judgeFile(f); wrong != nil {
				return wrong
			}
		}
	}
	return nil
}

func (w *world) judgeFile(f *upload) *fault {
	isGone := f.removed != nil && w.mustExist(*f.removed, schema.File(f.id))
	isKept := w.ledger.holds(f.kept) || w.mustExist(f.kept, schema.File(f.id)) && !w.hasLostBlock(f.text)
	if !isGone && (f.removing || !isKept) {
		return nil // either is right
	}
	var text []byte
	reader := w.anyUp()
	r, err := reader.Files().Open(context.Background(), f.id)
	if err == nil {
		text, err = io.ReadAll(r)
		err = errors.Join(err, r.Close())
	}
	switch {
	case isGone && !errors.Is(err, store.ErrNotFound):
		return &fault{DeletedStaysDeleted, fmt.Sprintf("the removed %s is %.12q, %v, on %s", f.id, text, err, reader.ID())}
	case isGone:
		return nil
	case err != nil || string(text) != f.text:
		detail := fmt.Sprintf("the file %s is %.12q, %v, on %s, and was %.12q", f.id, text, err, reader.ID(), f.text)
		return &fault{AcknowledgedKept, detail}
	}
	ring := w.ring()
	for _, block := range blocksOf(f.text) {
		for _, p := range w.peers {
			if p.up() && ring.Owns(p.id, ring.PartitionOf(block.Slot())) && !p.blocks.Has(block) {
				return &fault{BlocksEqual, fmt.Sprintf("%s lacks a block of file %s", p.id, f.id)}
			}
		}
	}
	return nil
}

// anyUp returns the first node that runs.
func (w *world) anyUp() *node.Node {
	for _, p := range w.peers {
		if n, _ := p.running(); n != nil {
			return n
		}
	}
	panic("simulation: no node runs")
}
