package frommastodon

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"mime"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sync/errgroup"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover"
	"grapevine/services/transfer/takeover/oldids"
	"grapevine/store"
	"grapevine/store/archive"
)

const (
	uploads    = 4 // at once, for each chunk
	maxPreview = 16 << 20
)

// file is a file of Mastodon that is copied. Its paths are those of its URLs.
type file struct {
	takeover.File
	path, preview string
}

// pathOf returns the path of a version of a file. folder is such as accounts/avatars.
func pathOf(folder string, number int64, version, name string) string {
	p, digits := oldids.FilesPath+folder+"/", fmt.Sprintf("%09d", number)
	for ; len(digits) >= 3; digits = digits[3:] {
		p += digits[:3] + "/"
	}
	return p + version + "/" + name
}

// cached returns the folder of the copies of other servers' files.
func cached(folder string, storageVersion int) string {
	if storageVersion >= 1 {
		return "cache/" + folder
	}
	return folder
}

func asPNG(name string) string { return strings.TrimSuffix(name, path.Ext(name)) + ".png" }

// nameFile makes Mastodon's paths stand for a file, and the reverse. preview may be empty.
func (r *record) nameFile(id, original, preview string) {
	if !isPlain(original + preview) {
		r.notes = append(r.notes, noteOn(original, "files whose name cannot be in a URL get a new one"))
		return
	}
	r.add(oldids.PutPath(original, social.MediaURL(id, false)), schema.PutForeign(schema.ForeignFile, id, schema.ForeignEntry{Path: original, Preview: preview}))
	if strings.Contains(preview, "/original/") { // a thumbnail has a name of its own
		r.add(oldids.PutPath(preview, social.MediaURL(id, true)))
	}
}

// addFile adds a file that is copied, and returns it as the API shows it. Unless usedBy is "", it is kept.
func (r *record) addFile(m schema.Medium, usedBy, original, preview string) social.Media {
	f := file{File: takeover.File{Medium: m}, path: original, preview: preview}
	if usedBy != "" {
		f.Fields = []store.FieldValue{schema.Flag(schema.FieldKept, true), schema.Text(schema.FieldUsedBy, usedBy)}
	}
	r.files = append(r.files, f)
	r.nameFile(m.ID, original, preview)
	if preview != "" {
		m.PreviewSize = 1
	}
	return schema.Shown(m.ID, m)
}

// mediaStore is where Mastodon keeps its files.
type mediaStore struct {
	archive.Opener
	prefix string
}

type readCloser struct {
	io.Reader
	io.Closer
}

// faultsOfAFile are the errors that say nothing about other files.
var faultsOfAFile = []error{fs.ErrNotExist, fs.ErrPermission, io.EOF, syscall.EISDIR, syscall.ENOTDIR, syscall.ELOOP, syscall.ENAMETOOLONG}

// open fails with fs.ErrNotExist for any of those.
func (s *mediaStore) open(ctx context.Context, p string) (io.ReadCloser, error) {
	name := s.prefix + strings.TrimPrefix(p, oldids.FilesPath)
	if !fs.ValidPath(name) {
		return nil, fs.ErrNotExist
	}
	f, err := s.Open(ctx, name)
	if err == nil {
		content := bufio.NewReader(f)
		if _, err = content.Peek(1); err == nil {
			return readCloser{content, f}, nil
		}
		_ = f.Close()
	}
	if slices.ContainsFunc(faultsOfAFile, func(fault error) bool { return errors.Is(err, fault) }) {
		return nil, fs.ErrNotExist
	}
	return nil, &Error{fmt.Errorf("read the file %s: %s", name, err.Error()), "check --media and its permissions, and run the command again"} // not wrapped, since the node is not at fault
}

// findMedia finds the folder with Mastodon's files, in case --media names one above it.
func (m *Migration) findMedia(ctx context.Context) (*mediaStore, error) {
	const some = `(select 'media_attachments/files', id, file_file_name from media_attachments where coalesce(remote_url, '') = '' and file_file_name is not null order by id desc limit 20)
		union all (select 'media_attachments/files', id, file_file_name from media_attachments where coalesce(remote_url, '') = '' and file_file_name is not null order by id limit 20)
		union all (select 'accounts/avatars', id, avatar_file_name from accounts where domain is null and avatar_file_name is not null order by id desc limit 20)`
	var paths []string
	var folder, name string
	var number int64
	err := m.source.each(ctx, some, nil, []any{&folder, &number, &name}, func() error {
		paths = append(paths, pathOf(folder, number, "original", name))
		return nil
	})
	if err != nil || len(paths) == 0 {
		return &mediaStore{Opener: m.cfg.Media}, err
	}
	for _, prefix := range []string{"", "system/", "public/system/", m.cfg.Env.value("S3_KEY_PREFIX") + "/"} {
		s := &mediaStore{m.cfg.Media, prefix}
		for _, p := range paths {
			if f, err := s.open(ctx, p); err == nil {
				return s, f.Close()
			} else if !errors.Is(err, fs.ErrNotExist) {
				return nil, err
			}
		}
	}
	return nil, &Error{
		fmt.Errorf("--media does not have Mastodon's files, such as %s", strings.TrimPrefix(paths[0], oldids.FilesPath)), "give it Mastodon's directory public/system, or s3://BUCKET/PREFIX, and check that you may read it",
	}
}

// copyFiles copies the files of some records, unless the cluster has them. It returns the records whose files are
// missing, and makes their entries say so.
func (m *Migration) copyFiles(ctx context.Context, changes []change, known entries) (incomplete []int64, _ error) {
	var there []store.Key
	for _, c := range changes {
		for _, f := range c.files {
			if c.isRewrite {
				there = append(there, schema.File(f.Medium.ID))
			}
		}
	}
	rows, err := m.target.read(ctx, there)
	if err != nil {
		return nil, err
	}
	isStored := map[string]bool{}
	for i, row := range rows {
		isStored[there[i].Sort] = schema.IsSet(row, schema.FieldContent)
	}
	var mu sync.Mutex
	group, within := errgroup.WithContext(ctx)
	group.SetLimit(uploads)
	for _, c := range changes {
		for _, f := range c.files {
			if isStored[f.Medium.ID] {
				continue
			}
			group.Go(func() error {
				err := m.copyFile(within, f)
				if !errors.Is(err, fs.ErrNotExist) {
					return err
				}
				mu.Lock()
				defer mu.Unlock()
				e := known[c.number]
				e.Notes = append(e.Notes, noteOn(strings.TrimPrefix(f.path, oldids.FilesPath), missingFiles))
				known[c.number], incomplete = e, append(incomplete, c.number)
				return nil
			})
		}
	}
	err = group.Wait()
	return incomplete, err
}

const missingFiles = "left out: files that cannot be read or are missing from --media"

// foundFiles returns the records of a chunk that an earlier run has written without a file that is there now.
func (m *Migration) foundFiles(ctx context.Context, t *table, c *chunk) (numbers []int64, _ error) {
	isThere := func(name string) bool {
		f, err := m.media.open(ctx, name)
		return err == nil && f.Close() == nil
	}
	mayBeThere := func(n Note) bool {
		return n.Text == missingFiles && (n.Count > len(n.Examples) || slices.ContainsFunc(n.Examples, isThere))
	}
	if !slices.ContainsFunc(c.Notes, mayBeThere) {
		return nil, nil
	}
	known, err := m.entries(ctx, t, c)
	for n, e := range known {
		if slices.ContainsFunc(e.Notes, mayBeThere) {
			numbers = append(numbers, n)
		}
	}
	return numbers, err
}

func (m *Migration) copyFile(ctx context.Context, f file) error {
	preview, err := m.readPreview(ctx, &f)
	if err != nil {
		return err
	}
	open := func() (io.ReadCloser, error) {
		original, err := m.media.open(ctx, f.path)
		return readCloser{io.MultiReader(original, bytes.NewReader(preview)), original}, err
	}
	if m.cfg.DryRun {
		var content io.ReadCloser
		if content, err = open(); err == nil {
			err = content.Close()
		}
	} else {
		_, err = m.target.step(ctx, takeover.Request{File: &f.File}, open)
	}
	if err == nil {
		m.tally(func(r *Report) { r.Files, r.FileBytes = r.Files+1, r.FileBytes+f.Medium.Size+f.Medium.PreviewSize })
	}
	return err
}

// readPreview returns the preview of a file, and describes it in the file's metadata. An image stands in for one that is missing.
func (m *Migration) readPreview(ctx context.Context, f *file) ([]byte, error) {
	if f.preview == "" {
		return nil, nil
	}
	p := f.preview
	r, err := m.media.open(ctx, p)
	if errors.Is(err, fs.ErrNotExist) && f.Medium.IsPicture() {
		p = f.path
		r, err = m.media.open(ctx, p)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer r.Close()
	preview, err := io.ReadAll(io.LimitReader(r, maxPreview))
	f.Medium.PreviewSize, f.Medium.PreviewType = int64(len(preview)), mime.TypeByExtension(path.Ext(p))
	return preview, err
}
