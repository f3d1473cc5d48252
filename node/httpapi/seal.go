package httpapi

import (
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"

	"github.com/tink-crypto/tink-go/v2/daead/subtle"

	"grapevine/services/social"
)

// seals encrypts the places in lists and streams that clients keep and send back: cursors
// and the ids of events. They may name things, or count writes, that the client must not
// learn of. Every node opens what another has sealed.
type seals struct{ cipher *subtle.AESSIV }

// sealed begins a sealed text. No text of a build that did not seal begins like this.
const sealed = "1."

func newSeals(key []byte) (seals, error) {
	if key == nil {
		key = make([]byte, sha256.Size)
		rand.Read(key)
	}
	long, err := hkdf.Expand(sha256.New, key, "AES-SIV", subtle.AESSIVKeySize)
	if err != nil {
		return seals{}, fmt.Errorf("derive the cursor key: %w", err)
	}
	cipher, err := subtle.NewAESSIV(long)
	return seals{cipher}, err
}

// seal returns a text that open accepts for the same use. Equal texts are sealed alike, so
// that a client sees when a cursor repeats.
func (s seals) seal(text, use string) string {
	if text == "" {
		return text
	}
	b, err := s.cipher.EncryptDeterministically([]byte(text), []byte(use))
	if err != nil {
		panic(err) // the text is longer than any address space
	}
	return sealed + base64.RawURLEncoding.EncodeToString(b)
}

// open returns the text that was sealed for a use, and false if there is none. Earlier
// builds did not seal: what they gave out is returned as it is.
func (s seals) open(text, use string) (string, bool) {
	encoded, isSealed := strings.CutPrefix(text, sealed)
	if !isSealed {
		return text, true
	}
	b, err := base64.RawURLEncoding.Strict().DecodeString(encoded)
	if err != nil {
		return "", false
	}
	b, err = s.cipher.DecryptDeterministically(b, []byte(use))
	return string(b), err == nil
}

// pageOf returns the use of the cursors of a list. It is the same for all accounts and for
// both spellings of a user, so that a client may log in between two pages. It names the
// post of a thread: among one's own replies, a cursor would tell when a hidden one was made.
func (x *exchange) pageOf() string { return "page\x00" + x.Route() + "\x00" + x.r.PathValue("id") }

// eventOf is the use of the ids of events.
const eventOf = "event"

// listed is the input of a list.
type listed interface{ openCursor(x *exchange) error }

func (p *Paging) openCursor(x *exchange) error {
	if p.Cursor == "" {
		return nil
	}
	text, ok := x.api.seals.open(p.Cursor, x.pageOf())
	if p.Cursor = text; !ok {
		return social.InvalidField("cursor", "is not a valid cursor for this list; omit it to start from the first page")
	}
	return nil
}

// list is the reply of a list. Its cursors are readable until register completes it, which seals them.
type list interface{ complete(x *exchange) }

func (p *pageReply[T]) complete(x *exchange) { sealPage(x, &p.Body) }

func (p *usersReply) complete(x *exchange) { sealPage(x, &p.Body.Page) }

func (p *gatheredReply[T]) complete(x *exchange) { sealPage(x, &p.Body.Page) }

func sealPage[T any](x *exchange, p *social.Page[T]) {
	p.Next, p.Prev = x.api.seals.seal(p.Next, x.pageOf()), x.api.seals.seal(p.Prev, x.pageOf())
}

// complete also sets Content-Length, because a chunked reply would cost another write to the
// connection.
func (r *rawReply) complete(x *exchange) {
	if r.next != "" || r.prev != "" {
		b, use := r.Body[:len(r.Body)-len(objectEnd)], x.pageOf()
		b = appendText(b, "next", x.api.seals.seal(r.next, use))
		b = appendText(b, "prev", x.api.seals.seal(r.prev, use))
		r.Body = append(b, objectEnd...)
	}
	x.Header().Set("Content-Type", "application/json")
	x.Header().Set("Content-Length", strconv.Itoa(len(r.Body)))
}
