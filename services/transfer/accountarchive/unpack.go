package accountarchive

import (
	"archive/tar"
	"archive/zip"
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path"
	"strings"

	"grapevine/services/social"
)

// The formats of an archive.
const (
	formatZip  = "zip"
	formatGzip = "tar.gz"
	formatTar  = "tar" // as some browsers leave a download
)

// formatOf returns the format of an archive, or "" for any other file.
func formatOf(file *bufio.Reader) string {
	const tarMagicAt = 257
	switch begin, _ := file.Peek(512); { // a read error recurs on the next read
	case bytes.HasPrefix(begin, []byte("PK\x03\x04")):
		return formatZip
	case bytes.HasPrefix(begin, []byte("\x1f\x8b")):
		return formatGzip
	case len(begin) == 512 && bytes.HasPrefix(begin[tarMagicAt:], []byte("ustar")):
		return formatTar
	}
	return ""
}

// Limits of an archive, against one that is made to fill the disk or the memory.
const (
	maxEntries      = 200_000
	maxAlike        = 100 // files with the same name that are searched for the best match
	maxZipDirectory = 48 << 20
	// Its content may have expansion times its size, and freeBytes more, up to maxUnpacked.
	expansion, freeBytes, maxUnpacked = 40, 64 << 20, 4 << 30
)

var errUnpacksTooLarge = social.Errorf(social.TooLarge, "the archive unpacks to more than %d GiB, or more than %d times its size; remove files from it", maxUnpacked>>30, expansion)

// unpacked gives access to the files of an archive. Nothing is written under their names.
type unpacked struct {
	temporary
	files map[string]func() (io.ReadCloser, error) // by path
	named map[string][]string                      // the paths, by their last elements
	root  string                                   // the folder with the outbox, with its slash
	left  int64                                    // the bytes that may still be read from files
}

// temporary has files that are removed together.
type temporary struct {
	dir     string
	created []*os.File
}

func (t *temporary) create() (*os.File, error) {
	f, err := os.CreateTemp(t.dir, "upload-*")
	if err != nil {
		return nil, fmt.Errorf("store an archive: %w", err)
	}
	_ = os.Remove(f.Name()) // where the system allows it, so that a crash leaves nothing
	t.created = append(t.created, f)
	return f, nil
}

func (t *temporary) spool(r io.Reader) (*io.SectionReader, error) {
	f, err := t.create()
	if err != nil {
		return nil, err
	}
	size, err := io.Copy(f, r)
	return io.NewSectionReader(f, 0, size), err
}

func (t *temporary) remove() {
	for _, f := range t.created {
		_ = f.Close()
		_ = os.Remove(f.Name())
	}
}

// budgeted fails with errUnpacksTooLarge once it has used up a budget.
type budgeted struct {
	io.ReadCloser
	left *int64
}

func (b budgeted) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if *b.left -= int64(n); *b.left < 0 {
		return n, errUnpacksTooLarge
	}
	return n, err
}

// damaged returns the error for an archive that cannot be read. Failures of the disk and limits stay as they are.
func damaged(what string, err error) error {
	if _, isDisk := errors.AsType[*fs.PathError](err); isDisk || err == nil || errors.Is(err, errUnpacksTooLarge) {
		return err
	}
	return social.InvalidField("body", "%s is damaged or incomplete (%v); download the archive again", what, err)
}

// read stores an archive, and lists its files.
func (u *unpacked) read(r io.Reader, format string) error {
	file, err := u.spool(r)
	if err != nil {
		return fmt.Errorf("store an archive: %w", err)
	}
	u.files, u.left = map[string]func() (io.ReadCloser, error){}, min(freeBytes+expansion*file.Size(), maxUnpacked)
	u.named = map[string][]string{}
	switch format {
	case formatZip:
		err = u.listZip(file)
	case formatGzip:
		var z *gzip.Reader
		if z, err = gzip.NewReader(file); err == nil {
			file, err = u.spool(budgeted{z, new(u.left)})
		}
		fallthrough
	default:
		if err == nil {
			err = u.listTar(file)
		}
	}
	if err != nil {
		return damaged("the "+format+" file", err)
	}
	return u.findRoot()
}

// add lists a file. People repack archives on all systems.
func (u *unpacked) add(name string, open func() (io.ReadCloser, error)) error {
	name = cleanPath(name)
	if alike := u.named[path.Base(name)]; u.files[name] == nil && len(alike) < maxAlike {
		u.named[path.Base(name)] = append(alike, name)
	}
	if u.files[name] = open; len(u.files) > maxEntries {
		return fmt.Errorf("it has more than %d files", maxEntries)
	}
	return nil
}

func cleanPath(name string) string {
	return strings.TrimPrefix(path.Clean("/"+strings.ReplaceAll(name, `\`, "/")), "/")
}

// zipFile limits the reads of a zip file while its directory is loaded.
type zipFile struct {
	io.ReaderAt
	left   int
	listed bool
}

func (z *zipFile) ReadAt(p []byte, offset int64) (int, error) {
	if z.left -= len(p); z.left < 0 && !z.listed {
		return 0, errors.New("it has too many files")
	}
	return z.ReaderAt.ReadAt(p, offset)
}

func (u *unpacked) listZip(file *io.SectionReader) error {
	limited := &zipFile{ReaderAt: file, left: maxZipDirectory}
	z, err := zip.NewReader(limited, file.Size())
	if limited.listed = true; errors.Is(err, zip.ErrInsecurePath) {
		err = nil
	}
	for i := 0; err == nil && i < len(z.File); i++ {
		err = u.add(z.File[i].Name, z.File[i].Open)
	}
	return err
}

func (u *unpacked) listTar(file *io.SectionReader) error {
	for t := tar.NewReader(file); ; {
		h, err := t.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil && !errors.Is(err, tar.ErrInsecurePath) {
			return err
		}
		at, _ := file.Seek(0, io.SeekCurrent)
		if h.Typeflag != tar.TypeReg {
			continue
		}
		if err := u.add(h.Name, func() (io.ReadCloser, error) { return io.NopCloser(io.NewSectionReader(file, at, h.Size)), nil }); err != nil {
			return err
		}
	}
}

const outboxName = "outbox.json"

// findRoot finds the folder with the outbox, which is nested if somebody has packed the archive's folder again.
func (u *unpacked) findRoot() error {
	found := false
	for name := range u.files {
		if dir, file := path.Split(name); file == outboxName && (!found || len(dir) < len(u.root)) {
			u.root, found = dir, true
		}
	}
	if !found {
		return social.InvalidField("body", "is an archive without %s; send the one from Mastodon's Import and export page, or save a spreadsheet as CSV", outboxName)
	}
	return nil
}

// open opens a file by its path below the root. It fails with fs.ErrNotExist if there is none.
func (u *unpacked) open(name string) (io.ReadCloser, error) {
	return u.openPath(u.root + name)
}

// openMedia opens the file to which a document refers by a path or a URL. That has the prefix under which the
// server published its files, and the archive may have the one under which it stored them. So the file is the
// one whose path ends most like it. It fails with fs.ErrNotExist unless there is exactly one.
func (u *unpacked) openMedia(ref string) (io.ReadCloser, error) {
	name := cleanPath(ref)
	if parsed, err := url.Parse(ref); err == nil && len(u.named[path.Base(name)]) == 0 {
		name = cleanPath(parsed.Path)
	}
	inStorage := name[max(strings.LastIndex(name, storageFolder), 0):]
	if u.files[u.root+inStorage] != nil {
		return u.open(inStorage)
	}
	best, most := "", 0
	for _, candidate := range u.named[path.Base(name)] {
		switch n := commonEnd(name, candidate); {
		case strings.HasPrefix(inStorage, storageFolder) && !strings.HasSuffix(candidate, inStorage): // another attachment
		case n > most:
			best, most = candidate, n
		case n == most:
			best = ""
		}
	}
	if best == "" {
		return nil, fs.ErrNotExist
	}
	return u.openPath(best)
}

// storageFolder begins the part of an attachment's path that is the same for every kind of Mastodon's storage.
const storageFolder = "media_attachments/"

// commonEnd counts the elements with which two paths both end.
func commonEnd(a, b string) (n int) {
	for ; a != "." && path.Base(a) == path.Base(b); n++ {
		a, b = path.Dir(a), path.Dir(b)
	}
	return n
}

func (u *unpacked) openPath(name string) (io.ReadCloser, error) {
	open := u.files[name]
	if open == nil {
		return nil, fs.ErrNotExist
	}
	r, err := open()
	return budgeted{r, &u.left}, err
}
