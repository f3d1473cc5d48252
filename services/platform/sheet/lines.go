package sheet

import (
	"io"

	"grapevine/services/platform/text"
)

// Normalize returns a text file in UTF-8, with \n at the end of its lines.
func Normalize(file io.Reader) io.Reader { return &lineEnds{from: text.ToUTF8(file)} }

// lineEnds reads a file, and replaces \r\n, and \r alone, by \n.
type lineEnds struct {
	from io.Reader
	cr   bool // the last byte was \r
}

func (l *lineEnds) Read(p []byte) (int, error) {
	n, err := l.from.Read(p)
	kept := 0
	for _, c := range p[:n] {
		if c == '\n' && l.cr {
			l.cr = false
			continue
		}
		if l.cr = c == '\r'; l.cr {
			c = '\n'
		}
		p[kept] = c
		kept++
	}
	return kept, err
}
