package backupstore

import (
	"io"
	"os"
)

// spool implements archive.Committer on top of a stream. It buffers data that may still be
// truncated in a file.
type spool struct {
	file *os.File
	out  io.Writer
	sent int64 // bytes written to out
}

// newSpool creates the spool's file in dir; "" means the default temporary directory.
func newSpool(dir string, out io.Writer) (*spool, error) {
	f, err := os.CreateTemp(dir, "backup-*")
	if err != nil {
		return nil, err
	}
	_ = os.Remove(f.Name()) // the file stays usable until it is closed
	return &spool{file: f, out: out}, nil
}

// Write implements io.Writer.
func (s *spool) Write(b []byte) (int, error) { return s.file.Write(b) }

// Truncate implements archive.File.
func (s *spool) Truncate(size int64) error { return s.file.Truncate(size - s.sent) }

// Seek implements io.Seeker, from the start only.
func (s *spool) Seek(offset int64, _ int) (int64, error) {
	at, err := s.file.Seek(offset-s.sent, io.SeekStart)
	return at + s.sent, err
}

// Commit implements archive.Committer.
func (s *spool) Commit() error {
	if _, err := s.file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	n, err := io.Copy(s.out, s.file)
	s.sent += n
	if err != nil {
		return err
	}
	if err := s.file.Truncate(0); err != nil {
		return err
	}
	_, err = s.file.Seek(0, io.SeekStart)
	return err
}
