// Package recordings removes metadata from uploaded video and audio: location, time, device,
// titles, comments and cover art. The video and audio data keep their bytes and offsets, so nothing
// has to be re-encoded or held in memory. The package also reads tracks, size and duration from the
// headers, and uses ffmpeg to extract a frame.
package recordings

import (
	"bufio"
	"errors"
	"io"
	"math"
)

// part describes how to rewrite the next bytes of a file: head replaces the same number of bytes,
// the next keep bytes are copied, and the next blank bytes are zeroed.
type part struct {
	head        []byte
	keep, blank int64
}

// rest is the part that keeps the remainder of a file.
var rest = part{keep: math.MaxInt64}

// format determines the next part of a file without consuming input. It returns only errors from
// the reader.
type format func(*bufio.Reader) (part, error)

// peekBytes is how far a format may look ahead. An Ogg page is the longest case.
const peekBytes = 1 << 16

// Clean returns the content of r without its metadata, and with the same length. kind is a media
// type. From the first part that cannot be parsed, the content is unchanged. MP4 tracks are kept:
// see DataTracks.
func Clean(kind string, r io.Reader) io.Reader {
	var next format
	switch {
	case isMP4(kind):
		next = mp4
	case kind == "video/webm":
		next = webm
	case kind == "audio/ogg", kind == "video/ogg":
		next = new(ogg).next
	case kind == "audio/mpeg", kind == "audio/aac", kind == "audio/flac":
		next = new(tagged).next
	case kind == "audio/wav":
		next = new(wav).next
	default:
		return r
	}
	return &cleaner{r: bufio.NewReaderSize(r, peekBytes), next: next}
}

// cleaner reads a file part by part.
type cleaner struct {
	r    *bufio.Reader
	next format
	now  part
}

func (c *cleaner) Read(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	for len(c.now.head) == 0 && c.now.keep == 0 && c.now.blank == 0 {
		var err error
		if c.now, err = c.next(c.r); err != nil {
			return 0, err
		}
		if _, err := c.r.Discard(len(c.now.head)); err != nil {
			return 0, err
		}
	}
	switch p := &c.now; {
	case len(p.head) > 0:
		n := copy(b, p.head)
		p.head = p.head[n:]
		return n, nil
	case p.keep > 0:
		n, err := c.r.Read(b[:min(int64(len(b)), p.keep)])
		p.keep -= int64(n)
		return n, err
	default:
		n, err := c.r.Read(b[:min(int64(len(b)), p.blank)])
		clear(b[:n])
		p.blank -= int64(n)
		return n, err
	}
}

// peek returns the next n bytes, fewer at the end of the file, or io.EOF if there are none.
func peek(r *bufio.Reader, n int) ([]byte, error) {
	b, err := r.Peek(n)
	if len(b) > 0 && errors.Is(err, io.EOF) {
		err = nil
	}
	return b, err
}
