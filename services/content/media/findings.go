package media

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// recordTimeout is how long a reader of a file waits for the correction of its post.
const recordTimeout = time.Second

// Examine fetches files of an account on another server before their post is stored, and replaces what that
// server claims about them with what they are. It leaves those unchanged that are not there when ctx ends.
func (s *Service) Examine(ctx context.Context, owner string, files []*schema.RemoteFile) {
	openers := make([]func() (cachedFile, error), len(files))
	for i, f := range files {
		openers[i] = s.opener(ctx, remoteFile{ID: f.Copy, Owner: owner, Source: f.RemoteURL, Unasked: true})
	}
	_, _ = await(ctx, func() (_ cachedFile, pending error) {
		for i, open := range openers {
			if open == nil {
				continue
			}
			found, err := examine(open())
			if errors.Is(err, errDownloading) {
				pending = err
			} else if openers[i] = nil; err == nil {
				files[i].Media = found.Show(files[i].Media)
			}
		}
		return cachedFile{}, pending
	})
}

// ExamineStored is like Examine for one file of a stored post, and corrects that post. It does not wait for the
// download: it fails with Unavailable until that has ended.
func (s *Service) ExamineStored(ctx context.Context, id string) error {
	m, err := s.confirmed(ctx, id)
	if err != nil {
		return err
	}
	found, err := examine(s.opener(ctx, remoteFile{ID: m.Copy, Owner: m.Owner, Source: m.Source, Unasked: true})())
	switch {
	case errors.Is(err, errDownloading):
		return social.Errorf(social.Unavailable, "the file is still being fetched")
	case err != nil:
		return s.removeIfPurged(ctx, id, err)
	}
	return s.record(ctx, m, found)
}

// examine closes a copy, and returns its finding, or else the error with which it failed to open.
func examine(copied cachedFile, err error) (schema.Finding, error) {
	if err == nil {
		_ = copied.Close()
	}
	if found, ok := findingOf(copied, err); ok {
		return found, nil
	}
	return schema.Finding{}, err
}

// findingOf interprets the result of opening a copy. A failed download says nothing about the file.
func findingOf(copied cachedFile, err error) (_ schema.Finding, ok bool) {
	if err != nil {
		return schema.Finding{Unavailable: true}, errors.Is(err, errUnfit)
	}
	return schema.FindingOf(copied.Medium), true
}

// contradicts reports whether a finding is worth a write. For a picture that was described correctly, it is not.
func contradicts(found schema.Finding, shown social.Media) bool {
	actual := found.Show(shown)
	if shown.IsPicture() {
		actual.Size, actual.BlurHash = shown.Size, shown.BlurHash
	}
	return actual != shown
}

func indexOf(p social.Post, file string) int {
	return slices.IndexFunc(p.Media, func(m social.Media) bool { return m.ID == file })
}

// record stores a finding in the post that has the file, unless that is gone.
func (s *Service) record(ctx context.Context, m schema.Medium, found schema.Finding) error {
	err := txn.Run(ctx, m.UsedBy, func(tx context.Context) error {
		row, err := s.cfg.Rows.Get(tx, schema.Post(m.UsedBy))
		if err != nil {
			return err
		}
		p, err := schema.DecodePost(m.UsedBy, row)
		at := indexOf(p, m.ID)
		if err != nil || at < 0 || found.Show(p.Media[at]) == p.Media[at] {
			return err
		}
		p.Media[at] = found.Show(p.Media[at])
		_, err = s.cfg.Rows.Write(tx, store.Write{Mutations: []store.Mutation{schema.Set(schema.Post(p.ID), schema.FindingFields(p.Media)...)}})
		return err
	})
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return fmt.Errorf("correct media %s in its post: %w", m.ID, err)
	}
	return nil
}
