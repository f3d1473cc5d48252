package schema

import (
	"bytes"
	"reflect"
	"strings"
	"testing"
)

func FuzzAPostRecordIsWrittenAndReadAsTheLibraryDoes(f *testing.F) {
	for _, length := range []int{0, 23, 24, 255, 256, 65_000, 65_536} {
		for _, mentions := range [][]string{nil, {}, {"ada"}} {
			f.Add(encode(postRecord{Version: postVersion, Author: "ä", Text: strings.Repeat("a", length), Visibility: 1, Mentions: mentions}))
		}
	}
	whole := encode(postRecord{Version: postVersion, Author: "ä", Text: strings.Repeat("a", 24), Visibility: 2, ReplyTo: "b"})
	for i := range whole {
		damaged := bytes.Clone(whole)
		damaged[i] ^= 0x80
		f.Add(damaged)
		f.Add(append(whole[:i:i], cborNull))
	}
	f.Fuzz(func(t *testing.T, value []byte) {
		var want postRecord
		refused := decode(value, &want, &want.Version, postVersion)
		got, err := decodePostRecord(value)
		if (err == nil) != (refused == nil) || !reflect.DeepEqual(got, want) {
			t.Fatalf("read as %+v, %v, want %+v, %v", got, err, want, refused)
		}
		if _, unknown := visibility(got.Visibility); err == nil && unknown == nil && !bytes.Equal(encodePostRecord(got), encode(got)) {
			t.Errorf("written as %x, want %x", encodePostRecord(got), encode(got))
		}
	})
}
