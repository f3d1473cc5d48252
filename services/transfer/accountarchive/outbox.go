package accountarchive

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// maxItems is the maximum number of items of a collection in an archive.
const maxItems = 500_000

// eachItem visits the items of a collection in an archive, without reading it whole. A missing file has none.
func (u *unpacked) eachItem(name string, visit func(number int, item []byte) error) error {
	file, err := u.open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return damaged(name, err)
	}
	defer file.Close()
	one := &io.LimitedReader{R: text.ToUTF8(file), N: 4 * activitypub.MaxDocument} // renewed for each item
	d := json.NewDecoder(one)
	if err := seekItems(d); err != nil {
		return damaged(name, err)
	}
	for number := 1; d.More(); number++ {
		var item json.RawMessage
		if one.N = 4 * activitypub.MaxDocument; number > maxItems {
			return social.Errorf(social.TooLarge, "%s has more than %d items; split it", name, maxItems)
		}
		if err := d.Decode(&item); err != nil {
			return damaged(name, err)
		}
		if err := visit(number, item); err != nil {
			return err
		}
	}
	_, err = d.Token() // the end of the array, unless the file is cut off
	return damaged(name, err)
}

// seekItems reads a collection up to its first item.
func seekItems(d *json.Decoder) error {
	expect := func(want json.Delim) error {
		t, err := d.Token()
		if err == nil && t != want {
			err = fmt.Errorf("found %.20v instead of %v", t, want)
		}
		return err
	}
	err := expect('{')
	for err == nil && d.More() {
		var name json.Token
		if name, err = d.Token(); name == "orderedItems" {
			return expect('[')
		} else if err == nil {
			err = d.Decode(new(json.RawMessage))
		}
	}
	if err == nil {
		err = errors.New("it has no orderedItems")
	}
	return err
}

// outbox lists the posts of an archive, oldest first, so that a parent comes before its replies.
type outbox struct {
	file  *os.File // their documents
	posts []outboxPost
	ids   map[string]string // by URI
}

type outboxPost struct {
	number       int // in the archive
	published    time.Time
	offset, size int64
}

// archivedID returns the id that stands for a post of an archive. It has the post's time.
func archivedID(uri string, published time.Time) string {
	return social.DerivedID(0, published, "archived", uri)
}

// readOutbox lists the posts of an archive, and reports its other items.
func (im *importer) readOutbox(u *unpacked) (o outbox, err error) {
	if o.file, err = u.create(); err != nil {
		return o, err
	}
	o.ids = map[string]string{}
	var offset int64
	err = u.eachItem(outboxName, func(number int, item []byte) error {
		switch a, err := activitypub.Parse(item); {
		case a.Is("Announce"):
			im.skip("repost", social.SkipNotImportable, "reposting would notify the author", number)
		case err != nil || !a.Is("Create") || !a.Object.IsPost() || a.Object.ID == "" || a.Object.Published.IsZero():
			im.skip(typePost, social.SkipMalformed, "not the Create of a post with an ID and a date", number)
		default:
			o.posts, offset = append(o.posts, outboxPost{number, a.Object.Published, offset, int64(len(item))}), offset+int64(len(item))
			o.ids[a.Object.ID] = archivedID(a.Object.ID, a.Object.Published)
			_, err := o.file.Write(item)
			return err
		}
		return nil
	})
	slices.SortStableFunc(o.posts, func(a, b outboxPost) int { return a.published.Compare(b.published) })
	return o, err
}

// archivedNote is a post of an archive.
type archivedNote struct {
	*activitypub.Object
	number int
	files  []string // the paths of its attachments
}

func (o outbox) load(p outboxPost) (archivedNote, error) {
	item := make([]byte, p.size)
	if _, err := o.file.ReadAt(item, p.offset); err != nil {
		return archivedNote{}, fmt.Errorf("read an archive: %w", err)
	}
	a, err := activitypub.Parse(item)
	if err != nil {
		return archivedNote{}, err
	}
	var raw struct { // Parse keeps only URLs
		Object struct{ Attachment []struct{ URL string } }
	}
	_ = json.Unmarshal(item, &raw) // then its files count as missing
	n := archivedNote{a.Object, p.number, make([]string, len(a.Object.Attachments))}
	for i := range min(len(n.files), len(raw.Object.Attachment)) {
		n.files[i] = raw.Object.Attachment[i].URL
	}
	return n, nil
}
