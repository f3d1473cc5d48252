package media

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A file of another server has a row without content. The first request for it, or its examination, downloads a copy, so readers
// never contact that server. One node caches the copy, the first reachable owner of the row, and the others
// read it from there. It is not replicated or backed up.

// RemoteConfig holds what the service needs for the files of other servers.
type RemoteConfig struct {
	Fetch func(ctx context.Context, url string) (io.ReadCloser, error)
	// Refuses reports whether a file that an account has at a URL must not be shown.
	Refuses func(ctx context.Context, owner, url string) bool
	// Dir holds the cache; "" means a temporary directory. CacheBytes is its size.
	Dir        string
	CacheBytes int64
	// Holders returns the other nodes to ask for a file in a slot, in order, before this one caches it itself.
	Holders func(store.Slot) []string
	// Ask returns what Answer returns on another node.
	Ask func(ctx context.Context, node string, request []byte) ([]byte, error)
}

const (
	// pieceBytes is how much of a file is read from another node at once.
	pieceBytes = 512 << 10
	askTimeout = 3 * time.Second
)

// pieceRequest asks a node for a part of its copy.
type pieceRequest struct {
	remoteFile
	Offset, Length int64
}

// pieceReply is the first line of the answer. The content follows.
type pieceReply struct {
	Medium      schema.Medium
	Downloading bool        `json:",omitempty"`
	Unfit       bool        `json:",omitempty"`
	Kind        social.Kind `json:",omitempty"`
	Code        social.Code `json:",omitempty"`
	Error       string      `json:",omitempty"`
}

// Answer serves another node's request for a part of a remote file. It never waits for a download.
func (s *Service) Answer(request []byte) ([]byte, error) {
	var r pieceRequest
	err := json.Unmarshal(request, &r)
	if _, isID := social.SlotOf(r.ID); err != nil || !isID || r.Offset < 0 || r.Length < 0 || r.Length > pieceBytes {
		return nil, errors.New("media: malformed request")
	}
	f, err := s.cached(r.remoteFile)
	reply := pieceReply{Medium: f.Medium, Downloading: errors.Is(err, errDownloading), Unfit: errors.Is(err, errUnfit)}
	if failure, ok := errors.AsType[*social.Error](err); ok {
		reply.Kind, reply.Code, reply.Error = failure.Kind, failure.Code, failure.Detail
	} else if err != nil && !reply.Downloading {
		return nil, err
	}
	answer := bytes.NewBuffer(append(schema.Document(reply), '\n'))
	if err != nil {
		return answer.Bytes(), nil
	}
	defer f.Close()
	_, err = answer.ReadFrom(io.NewSectionReader(f, r.Offset, r.Length))
	return answer.Bytes(), err
}

// errNoAnswer is returned if a node cannot serve its copies.
var errNoAnswer = fmt.Errorf("media: the node with the copy does not answer: %w", store.ErrUnavailable)

// ask reads a part of another node's copy.
func (s *Service) ask(ctx context.Context, node string, r pieceRequest) (schema.Medium, []byte, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	answer, err := s.cfg.Remote.Ask(ctx, node, schema.Document(r))
	header, content, _ := bytes.Cut(answer, []byte("\n"))
	var reply pieceReply
	switch {
	case err != nil || json.Unmarshal(header, &reply) != nil:
		err = errNoAnswer
	case reply.Downloading:
		err = errDownloading
	case reply.Unfit:
		err = unfit(r.Source)
	case reply.Error != "":
		err = &social.Error{Kind: reply.Kind, Code: reply.Code, Detail: reply.Error}
	}
	return reply.Medium, content, err
}

// peerFile reads the copy on another node, a piece at a time. It is not safe for concurrent use.
type peerFile struct {
	read  func(offset int64) ([]byte, error)
	piece []byte
	at    int64 // the offset of piece
}

func (f *peerFile) ReadAt(b []byte, offset int64) (n int, err error) {
	for n < len(b) {
		if offset < f.at || offset >= f.at+int64(len(f.piece)) {
			if f.piece, err = f.read(offset); err != nil {
				return n, err
			}
			if f.at = offset; len(f.piece) == 0 {
				return n, io.EOF
			}
		}
		copied := copy(b[n:], f.piece[offset-f.at:])
		n, offset = n+copied, offset+int64(copied)
	}
	return n, nil
}

// openOn opens the copy on another node.
func (s *Service) openOn(ctx context.Context, node string, f remoteFile) (cachedFile, error) {
	m, _, err := s.ask(ctx, node, pieceRequest{remoteFile: f})
	content := &peerFile{read: func(offset int64) ([]byte, error) {
		now, piece, err := s.ask(context.WithoutCancel(ctx), node, pieceRequest{f, offset, pieceBytes})
		if err == nil && contentSize(now) != contentSize(m) { // it was evicted, and has changed since
			return nil, io.ErrUnexpectedEOF
		}
		return piece, err
	}}
	return cachedFile{m, io.NewSectionReader(content, 0, contentSize(m)), io.NopCloser(nil)}, err
}

// opener returns a function that opens the copy of a remote file. While there is none, that returns errDownloading.
func (s *Service) opener(ctx context.Context, f remoteFile) func() (cachedFile, error) {
	if s.cfg.Remote.Fetch == nil || s.cfg.Remote.Refuses(ctx, f.Owner, f.Source) {
		return func() (cachedFile, error) { return cachedFile{}, none(f.ID) }
	}
	holders := s.cfg.Remote.Holders(schema.File(f.ID).Slot)
	return func() (cachedFile, error) {
		for ; len(holders) > 0; holders = holders[1:] {
			if copied, err := s.openOn(ctx, holders[0], f); !errors.Is(err, errNoAnswer) || ctx.Err() != nil {
				return copied, err
			}
		}
		return s.cached(f)
	}
}

// openCopy opens the copy of a remote file, and waits for its download if there is none.
func (s *Service) openCopy(ctx context.Context, m schema.Medium) (cachedFile, error) {
	return await(ctx, s.opener(ctx, remoteFile{ID: m.Copy, Owner: m.Owner, Source: m.Source}))
}

// openRemote opens a version of a remote file. A small image is its own preview. If the file is not what
// post says, which may be zero, that is corrected.
func (s *Service) openRemote(ctx context.Context, m schema.Medium, v version, post social.Post) (Content, error) {
	at := indexOf(post, m.ID)
	if at >= 0 && post.Media[at].Unavailable {
		return Content{}, unfit(m.Source)
	}
	copied, err := s.openCopy(ctx, m)
	if found, ok := findingOf(copied, err); ok && at >= 0 && contradicts(found, post.Media[at]) {
		recording, cancel := context.WithTimeout(ctx, recordTimeout)
		defer cancel()
		_ = s.record(recording, m, found) // the next reader tries again
	}
	if err != nil {
		return Content{}, s.removeIfPurged(ctx, m.ID, err)
	}
	if v == preview && copied.PreviewSize == 0 && copied.IsPicture() {
		v = original
	}
	from, size, kind := v.within(copied.Medium)
	if size == 0 {
		_ = copied.Close()
		return Content{}, none(m.ID)
	}
	return Content{ReadSeekCloser: cachedFile{copied.Medium, io.NewSectionReader(copied, from, size), copied}, ID: m.ID, Type: kind, Size: size}, nil
}
