package bulkimport

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"time"
	"unicode/utf8"

	"grapevine/services/social"
)

// line is a line of a file and its import result. One of user, follow, post and like is set, unless
// the line was rejected.
type line struct {
	number int
	user   *social.BulkUser
	follow *social.BulkFollow
	post   *social.BulkPost
	like   *social.BulkLike

	id      string // local id of the account or post
	made    bool   // it was newly created
	refused error
}

// reader reads the lines of a file.
type reader struct {
	*bufio.Reader
	number int
	zone   *time.Location // for times without a zone; nil rejects them
}

// batch returns the next non-empty lines. It returns io.EOF with the last batch.
func (r *reader) batch() (batch []*line, err error) {
	for size := 0; len(batch) < batchLines && size < batchBytes; {
		b, long, err := r.next()
		if err != nil && !errors.Is(err, io.EOF) {
			return batch, err
		}
		r.number++
		size += len(b)
		if l := (&line{number: r.number}); long {
			l.refused = social.Errorf(social.Invalid, "the line is longer than %d bytes; put each object on its own line", MaxLine)
			batch = append(batch, l)
		} else if b = unwrapped(b); len(b) > 0 {
			l.refused = l.parse(b, r.zone)
			batch = append(batch, l)
		}
		if err != nil {
			return batch, err
		}
	}
	return batch, nil
}

// next returns the next line. long reports that the line was skipped because it is too long.
func (r *reader) next() (b []byte, long bool, err error) {
	for {
		part, err := r.ReadSlice('\n')
		if long = long || len(b)+len(part) > MaxLine; long {
			b = nil
		} else {
			b = append(b, part...)
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			return b, long, err
		}
	}
}

// parse parses a line, or returns the reason for rejecting it.
func (l *line) parse(b []byte, zone *time.Location) error {
	if !utf8.Valid(b) {
		return social.Errorf(social.Invalid, "the line is not UTF-8; save the file in UTF-8")
	}
	kind, b, err := normalize(b, zone)
	if err != nil {
		return err
	}
	switch kind {
	case "user":
		l.user = new(social.BulkUser)
		return cmp.Or(decode(b, l.user), checkID(l.user.ID))
	case "post":
		l.post = new(social.BulkPost)
		return cmp.Or(decode(b, l.post), checkID(l.post.ID))
	case "follow":
		l.follow = new(social.BulkFollow)
		return decode(b, l.follow)
	case "like":
		l.like = new(social.BulkLike)
		return decode(b, l.like)
	}
	return social.InvalidField("type", "must be user, follow, post or like")
}

func decode(b []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		return malformed(err)
	}
	return nil
}

// malformed describes the JSON error in a line.
func malformed(err error) error {
	var kind *json.UnmarshalTypeError
	surplus, isSurplus := strings.CutPrefix(err.Error(), "json: unknown field ")
	switch {
	case errors.As(err, &kind) && kind.Field != "":
		return social.InvalidField(kind.Field, "must not be a JSON %s", kind.Value)
	case isSurplus:
		return social.InvalidField(strings.Trim(surplus, `"`), "is not a known field for this type of line")
	}
	return social.Errorf(social.Invalid, "must be one JSON object on its own line")
}

// checkID validates the source id of an account or a post.
func checkID(id string) error {
	if id == "" || len(id) > social.MaxSourceID {
		return social.InvalidField("id", "must be the source system's ID, 1 to %d bytes long", social.MaxSourceID)
	}
	return nil
}
