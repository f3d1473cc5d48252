package text

import (
	"bufio"
	"bytes"
	"io"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ToUTF8 returns a file as UTF-8 without a byte order mark. On some systems, editors, shells and
// spreadsheets save files with a mark, or as UTF-16. Invalid input is left unchanged.
func ToUTF8(file io.Reader) io.Reader {
	in := bufio.NewReader(file)
	begin, _ := in.Peek(2) // a read error recurs on the next read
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

// BytesToUTF8 is like ToUTF8, for a file that is already in memory.
func BytesToUTF8(file []byte) []byte {
	out, _ := io.ReadAll(ToUTF8(bytes.NewReader(file))) // neither fails
	return out
}
