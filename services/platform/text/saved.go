package text

import (
	"bufio"
	"bytes"
	"io"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Saved returns a file as UTF-8 without a byte order mark: editors, shells and spreadsheets
// of some systems save it with a mark, or as UTF-16. What is not valid stays as it is.
func Saved(file io.Reader) io.Reader {
	in := bufio.NewReader(file)
	begin, _ := in.Peek(2) // a read error comes again
	decoder := unicode.BOMOverride(encoding.Nop.NewDecoder())
	if len(begin) == 2 && begin[0] == 0 != (begin[1] == 0) { // UTF-16 without a mark
		order := unicode.LittleEndian
		if begin[0] == 0 {
			order = unicode.BigEndian
		}
		decoder = unicode.UTF16(order, unicode.IgnoreBOM).NewDecoder()
	}
	return transform.NewReader(in, decoder)
}

// SavedBytes is Saved for a file that was read whole.
func SavedBytes(file []byte) []byte {
	out, _ := io.ReadAll(Saved(bytes.NewReader(file))) // neither fails
	return out
}
