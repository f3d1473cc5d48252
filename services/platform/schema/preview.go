package schema

import (
	"time"

	"github.com/zeebo/xxh3"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// LinkID returns the id that represents a link in keys. Its slot follows from the link.
func LinkID(link string) string {
	return social.DerivedID(uint16(xxh3.HashString("link\x00"+link)), time.UnixMilli(0), "link", link)
}

// RequestPreview returns the mutation that asks for the preview of a link in a post. The row is in
// the link's slot, so one node handles all posts with that link. Its value is the link.
func RequestPreview(link, post string) store.Mutation {
	return store.Mutation{Key: pair(FamilyPreviewRequest, LinkID(link), post), Op: store.Put, Value: []byte(link)}
}

// CachedPreview is the key of the Document of the FetchedPreview that was last fetched in a link's
// slot, which may be that of another link. With one row per slot, the cache needs no cleanup.
func CachedPreview(link string) store.Key {
	return store.Key{Slot: slot(LinkID(link)), Family: FamilyCachedPreview, Sort: "preview"}
}

// FetchedPreview is the outcome of fetching a page. A post's FieldPreview holds its Document.
type FetchedPreview struct {
	social.Preview
	At time.Time `json:"at"`
	// IsCard is set if the post shows the preview as its card.
	IsCard bool `json:"is_card,omitempty"`
}

// PreviewOf reads the FieldPreview of a post row. It is zero if there is none that can be read.
func PreviewOf(row crdt.Row) (p FetchedPreview) {
	if f, ok := row.Field(FieldPreview); !ok || decodeDocument(f.Value, &p) != nil {
		return FetchedPreview{}
	}
	return p
}

// setCard sets the card of a post whose entities, media and quote are set. An edit does not write
// FieldPreview, so it may be about a link that the post no longer has.
func setCard(p *social.Post, row crdt.Row) {
	if !IsSet(row, FieldPreview) {
		return
	}
	if fetched := PreviewOf(row); fetched.IsCard {
		p.Card = &fetched.Preview
		p.Card = p.CurrentCard()
	}
}
