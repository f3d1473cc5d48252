package archive

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"io"
	"os"
)

// maxHeld is the number of bytes that a spool keeps in memory.
const maxHeld = 32 << 20

// Stream gives write a File whose content goes to w, encrypted if there are recipients. A partition
// is held back until it is complete, in memory and, if it is large, in a temporary file in dir;
// "" means the default directory. If that file cannot be written, the partition is sent on at once,
// and cannot be taken from another node if its source fails.
func Stream(w io.Writer, to Recipients, dir string, write func(File) error) error {
	out, err := to.encrypt(w)
	if err != nil {
		return writing(err)
	}
	s := &spool{out: out, dir: dir}
	defer s.discard()
	if err := write(s); err != nil {
		return err
	}
	if err = s.Commit(); err == nil {
		err = out.Close()
	}
	if err != nil {
		return writing(err)
	}
	return nil
}

// spool implements Committer on top of a stream. It can be truncated only to the last commit.
type spool struct {
	out      io.Writer
	dir      string
	sent     int64     // bytes written to out
	overflow *overflow // the older part of what is held back, or nil
	held     []byte    // the rest
}

// Write implements io.Writer.
func (s *spool) Write(b []byte) (int, error) {
	s.held = append(s.held, b...)
	if len(s.held) < maxHeld || s.spill() == nil {
		return len(b), nil
	}
	return len(b), s.Commit()
}

// spill moves data from memory to the temporary file.
func (s *spool) spill() (err error) {
	if s.overflow == nil {
		if s.overflow, err = newOverflow(s.dir); err != nil {
			return err
		}
	}
	if err := s.overflow.add(s.held); err != nil {
		return err
	}
	s.held = s.held[:0]
	return nil
}

// Truncate implements File.
func (s *spool) Truncate(size int64) error {
	if size != s.sent {
		return ErrSent
	}
	s.discard()
	return nil
}

// Seek implements io.Seeker. Truncate has already set the position.
func (s *spool) Seek(offset int64, _ int) (int64, error) { return offset, nil }

// Commit implements Committer.
func (s *spool) Commit() error {
	defer s.discard()
	var held io.Reader = bytes.NewReader(s.held)
	if s.overflow != nil {
		held = io.MultiReader(s.overflow.reader(), held)
	}
	n, err := io.Copy(s.out, held)
	s.sent += n
	return err
}

func (s *spool) discard() {
	if s.overflow != nil {
		_ = s.overflow.file.Close() // its content is no longer needed
	}
	s.overflow, s.held = nil, s.held[:0]
}

// overflow is a temporary file. Its key exists only in memory, so that making an encrypted backup
// leaves no plain text on a disk.
type overflow struct {
	file *os.File
	size int64
	key  cipher.Block
	out  io.Writer
}

func newOverflow(dir string) (*overflow, error) {
	secret := make([]byte, 32)
	_, _ = rand.Read(secret) // never fails
	key, err := aes.NewCipher(secret)
	if err != nil {
		return nil, err
	}
	f, err := os.CreateTemp(dir, "grapevine-backup-*")
	if err != nil {
		return nil, err
	}
	_ = os.Remove(f.Name()) // the file stays usable until it is closed
	o := &overflow{file: f, key: key}
	o.out = cipher.StreamWriter{S: o.keystream(), W: f}
	return o, nil
}

func (o *overflow) keystream() cipher.Stream {
	return cipher.NewCTR(o.key, make([]byte, aes.BlockSize))
}

// add appends data. After an error, only reader may be called.
func (o *overflow) add(b []byte) error {
	_, err := o.out.Write(b)
	if err == nil {
		o.size += int64(len(b))
	}
	return err
}

func (o *overflow) reader() io.Reader {
	return cipher.StreamReader{S: o.keystream(), R: io.NewSectionReader(o.file, 0, o.size)}
}
