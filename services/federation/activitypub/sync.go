package activitypub

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

const syncHeader = "collection-synchronization"

// Sync is a Collection-Synchronization header (FEP-8fcf). It says which followers the sender has on the receiver's server.
type Sync struct {
	Collection string `json:"collection"` // of all followers
	URL        string `json:"url"`        // of the receiver's part
	Digest     string `json:"digest"`     // of that part
}

// Header returns the header for a request.
func (s Sync) Header() Header {
	return Header{syncHeader, fmt.Sprintf(`collectionId="%s", url="%s", digest="%s"`, s.Collection, s.URL, s.Digest)}
}

// Sync returns the header of a request. It is zero unless the header is complete.
func (r Request) Sync() Sync {
	params := parameters(r.Header[syncHeader])
	s := Sync{absolute(params["collectionId"], ""), absolute(params["url"], ""), strings.ToLower(params["digest"])}
	if s.Collection == "" || s.URL == "" || len(s.Digest) != hex.EncodedLen(sha256.Size) {
		return Sync{}
	}
	return s
}

// SyncDigest returns the digest of a set of actors, given their URIs.
func SyncDigest(uris []string) string {
	var digest [sha256.Size]byte
	for _, uri := range uris {
		sum := sha256.Sum256([]byte(uri))
		subtle.XORBytes(digest[:], digest[:], sum[:])
	}
	return hex.EncodeToString(digest[:])
}

// ParseIDs reads a collection or one of its pages, and returns the IDs of its items and the URL of the page that
// follows. Unlike Parse it does not shorten the list, which only MaxDocument limits.
func ParseIDs(document []byte) (ids []string, next string, _ error) {
	type page struct {
		Type                string
		Items, OrderedItems []reference
		Next                reference
	}
	var whole struct {
		page
		First json.RawMessage
	}
	if len(document) > MaxDocument || json.Unmarshal(document, &whole) != nil || !(&Object{Type: whole.Type}).IsCollection() {
		return nil, "", errors.New("the document is not a collection")
	}
	p := whole.page
	if len(p.Items)+len(p.OrderedItems) == 0 && whole.First != nil && !strings.HasSuffix(p.Type, "Page") {
		if json.Unmarshal(whole.First, &p) != nil || len(p.Items)+len(p.OrderedItems) == 0 {
			_ = json.Unmarshal(whole.First, &p.Next) // it is a reference, or else there is no page
		}
	}
	for _, item := range append(p.OrderedItems, p.Items...) {
		ids = append(ids, string(item))
	}
	return ids, string(p.Next), nil
}

// reference is the ID of an object, which may be embedded.
type reference string

func (r *reference) UnmarshalJSON(value []byte) error {
	var object struct{ ID string }
	err := json.Unmarshal(value, &object.ID)
	if err != nil {
		err = json.Unmarshal(value, &object)
	}
	*r = reference(object.ID)
	return err
}
