package client

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node/apitypes"
	"grapevine/store"
	"grapevine/store/archive"
)

// Progress is called with the state of a backup or a restore, never concurrently.
type Progress = archive.Progress

// BackupOptions says what a backup leaves out, and what opens it. By default that is the cluster's current secret.
type BackupOptions struct {
	ThisNode     bool // it has only the copies on the client's node, as they are
	WithoutFiles bool // after a restore, the files' metadata exists but they cannot be read

	Recipients  []string // age public keys to which it is encrypted instead
	Unencrypted bool     // without Recipients, anybody can read it
}

// BackUp writes an archive of the whole cluster. It reads each partition from a caught-up owner,
// and tries another one if that fails. It needs the operator token.
func (c *Client) BackUp(
	ctx context.Context, w io.Writer, o BackupOptions, progress Progress,
) (summary archive.Summary, err error) {
	header, sources, wanted, err := c.planBackup(ctx, o.ThisNode, !o.WithoutFiles)
	if err != nil {
		return summary, err
	}
	to, err := c.recipientsOf(ctx, o)
	if err != nil {
		return summary, err
	}
	header.Secret = cmp.Or(to.Secret(), header.Secret) // a rotation may have come between
	gather := archive.Gatherer{
		Sources: sources, Progress: progress,
		Refused: func(err error) bool { return StatusOf(err) == http.StatusUnauthorized },
	}
	write := func(f archive.File) error {
		out, err := archive.NewWriter(f, header)
		if err == nil {
			err = gather.Fill(ctx, out, wanted)
		}
		if err == nil {
			summary, err = out.Close()
		}
		return err
	}
	if f, ok := w.(archive.File); ok && !to.Any() {
		err = write(f)
	} else {
		err = archive.Stream(w, to, "", write)
	}
	return summary, err
}

// planBackup determines which nodes may have which partitions. With thisNode, the only source is
// the client's node, with its own copies.
func (c *Client) planBackup(ctx context.Context, thisNode, files bool) (header archive.Header, sources []archive.Source, wanted []store.Partition, err error) {
	ring, err := c.Ring(ctx)
	if err != nil {
		return header, nil, nil, err
	}
	partitions, err := c.Partitions(ctx, false)
	if err != nil {
		return header, nil, nil, err
	}
	members, err := c.Members(ctx)
	if err != nil {
		return header, nil, nil, err
	}
	header = archive.Header{Cluster: ring.Cluster, Copies: ring.Copies, Taken: time.Now(), Files: files}
	secret, _ := c.Secret(ctx) // the partitions need the same token, and report a wrong one
	header.Secret = secret.ID
	for 1<<header.PartitionBits < ring.Partitions {
		header.PartitionBits++
	}
	for _, m := range members {
		if thisNode && !m.Self || !m.Self && (!m.Alive || m.HTTP == "") {
			continue
		}
		// By default, each node's API is at the same loopback address.
		isRelayed := !m.Self && slices.ContainsFunc(members, func(own Member) bool { return own.Self && own.HTTP == m.HTTP })
		sources = append(sources, c.source(m, partitions, thisNode, files, isRelayed))
		if thisNode {
			header.Node = m.ID
		}
	}
	for _, p := range partitions {
		if id := store.Partition(p.ID); !thisNode || slices.ContainsFunc(sources, func(s archive.Source) bool { return s.Has(id) }) {
			wanted = append(wanted, id)
		}
	}
	return header, sources, wanted, nil
}

// source returns a member as a source of partitions.
func (c *Client) source(m Member, partitions []Partition, asIs, files, isRelayed bool) archive.Source {
	node, from := c, ""
	if isRelayed {
		from = m.ID
	} else if !m.Self {
		node = c.At(URL(m.HTTP))
	}
	stored := map[store.Partition]bool{}
	for _, p := range partitions {
		// A node reports partitions that are stored but not owned only for itself.
		stored[store.Partition(p.ID)] = slices.Contains(p.Owners, m.ID) || asIs && p.Vector != ""
	}
	return archive.Source{
		Name: node.base,
		Has:  func(p store.Partition) bool { return stored[p] },
		Open: func(ctx context.Context, p store.Partition) (io.ReadCloser, error) {
			return node.partitions(ctx, []int{int(p)}, asIs, files, from)
		},
	}
}

// Limits for a restore.
const (
	senders      = 8 // concurrent requests, each with a block
	sendAttempts = 8
	sendPause    = 250 * time.Millisecond // doubled after each attempt
)

// RestoreAll writes an archive into the client's cluster, which may have a different number of
// nodes and partitions. It verifies the whole archive before it sends anything. Existing rows are
// skipped, so an interrupted restore can be resumed. Without resume, a cluster that has users
// refuses with 409. RestoreAll needs the operator token.
//
// Like the other methods that read an archive, it needs WithSecrets for one that a cluster secret opens.
func (c *Client) RestoreAll(ctx context.Context, file io.ReadSeeker, resume bool, progress Progress) (archive.Summary, error) {
	return c.RestoreAndCount(ctx, file, resume, progress, new(Unreadable))
}

// RestoreAndCount is like RestoreAll, and adds to unreadable what the cluster's secret cannot decrypt.
func (c *Client) RestoreAndCount(ctx context.Context, file io.ReadSeeker, resume bool, progress Progress, unreadable *Unreadable) (archive.Summary, error) {
	file, err := c.decrypted(ctx, file)
	if err != nil {
		return archive.Summary{}, err
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return archive.Summary{}, err
	}
	summary, err := archive.Verify(file)
	if err != nil {
		return summary, err
	}
	r := &restore{c: c, progress: progress, total: summary.Rows, done: make(chan Restored), unreadable: unreadable}
	reported := make(chan struct{})
	go r.reportProgress(reported)
	defer func() {
		close(r.done)
		<-reported
	}()
	for _, r.only = range []string{RestoreResults, RestoreCauses} {
		if err := r.read(ctx, file, resume); err != nil {
			return summary, err
		}
		resume = true
	}
	_, _ = c.restore(ctx, []byte{0}, true, apitypes.RestoreFinished) // without it, scheduled backups only begin later
	return summary, nil
}

// restore is the state of RestoreAll.
type restore struct {
	c          *Client
	only       string // the part being restored
	progress   Progress
	total      int64
	done       chan Restored
	unreadable *Unreadable
}

// read sends the r.only part of each block of an archive.
func (r *restore) read(ctx context.Context, file io.ReadSeeker, resume bool) error {
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	in, err := archive.NewReader(file)
	if err != nil {
		return err
	}
	defer in.Close()
	if r.only != RestoreResults {
		in.SkipContent() // it was restored in the first pass
	}
	first, err := in.Next()
	if errors.Is(err, io.EOF) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := r.send(ctx, first, resume); err != nil { // the cluster may refuse
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(senders)
	for ctx.Err() == nil {
		block, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return errors.Join(err, group.Wait())
		}
		group.Go(func() error { return r.send(ctx, block, true) })
	}
	return group.Wait()
}

// reportProgress adds up the results and reports the progress.
func (r *restore) reportProgress(ended chan<- struct{}) {
	defer close(ended)
	var sent, restored int64
	for d := range r.done {
		r.unreadable.Add(d.Unreadable)
		sent, restored = sent+int64(d.Rows), restored+int64(d.Restored)
		if r.progress != nil {
			r.progress(int(sent), int(r.total), restored)
		}
	}
}

// send writes a block. It retries if the error may be temporary.
func (r *restore) send(ctx context.Context, block archive.Block, resume bool) error {
	pause := sendPause
	for attempt := 1; ; attempt++ {
		restored, err := r.c.restore(ctx, block.Frame, resume, r.only)
		if err == nil {
			r.done <- restored
			return nil
		}
		var p *Problem
		again := !errors.As(err, &p) || p.RetryAfter > 0
		if !again || attempt == sendAttempts || ctx.Err() != nil {
			return err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return err
		}
		pause *= 2
		// The block may have been written although the reply was lost.
		resume = resume || !errors.As(err, &p)
	}
}
