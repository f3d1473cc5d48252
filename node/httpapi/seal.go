package httpapi

import (
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"
	"sync"

	"github.com/tink-crypto/tink-go/v2/daead/subtle"
	"github.com/zeebo/xxh3"

	"grapevine/services/social"
)

// seals encrypts the places in lists and streams that clients keep and send back: cursors
// and the ids of events. They may name things, or count writes, that the client must not
// learn of. Every node opens what another has sealed.
type seals struct {
	cipher *subtle.AESSIV
	mixed  func() bool
	last   *[1024]sealing // by hash: pages are asked for again and again
}

// sealing has a text, its use, and what they were sealed as. As strings these would lie scattered
// among the garbage of a busy node, and keep twenty times their size from being given back.
type sealing struct {
	mu             sync.Mutex
	text, use, end uint8 // where in data each ends
	data           [245]byte
}

func (s *sealing) get(text, use string) (made string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if string(s.data[:s.text]) != text || string(s.data[s.text:s.use]) != use {
		return ""
	}
	return string(s.data[s.use:s.end])
}

func (s *sealing) put(text, use, made string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if data := text + use + made; len(data) <= len(s.data) {
		s.text, s.use, s.end = uint8(len(text)), uint8(len(text)+len(use)), uint8(copy(s.data[:], data))
	}
}

// sealed begins a sealed text. No text of a build that did not seal begins like this.
const sealed = "1."

func newSeals(key []byte, mixed func() bool) (seals, error) {
	if key == nil {
		key = make([]byte, sha256.Size)
		rand.Read(key)
	}
	if mixed == nil {
		mixed = func() bool { return false }
	}
	long, err := hkdf.Expand(sha256.New, key, "AES-SIV", subtle.AESSIVKeySize)
	if err != nil {
		return seals{}, fmt.Errorf("derive the key of cursors: %w", err)
	}
	cipher, err := subtle.NewAESSIV(long)
	return seals{cipher, mixed, new([1024]sealing)}, err
}

// seal returns a text that open accepts for the same use. Equal texts are sealed alike, so
// that a client sees when a cursor repeats.
func (s seals) seal(text, use string) string {
	if text == "" || s.mixed() {
		return text
	}
	place := &s.last[xxh3.HashString(text)%uint64(len(s.last))]
	if known := place.get(text, use); known != "" {
		return known
	}
	b, err := s.cipher.EncryptDeterministically([]byte(text), []byte(use))
	if err != nil {
		panic(err) // the text is longer than any address space
	}
	made := sealed + base64.RawURLEncoding.EncodeToString(b)
	if use != eventOf {
		place.put(text, use, made)
	}
	return made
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
func (x *exchange) pageOf() string { return "page\x00" + route(x.r) + "\x00" + x.r.PathValue("id") }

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
		return social.InvalidField("cursor", "is not one that a page of this list gave you; leave it out to begin anew")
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
	if x.page = r.room; r.next != "" || r.prev != "" {
		b, use := r.Body[:len(r.Body)-len(objectEnd)], x.pageOf()
		b = appendText(b, "next", x.api.seals.seal(r.next, use))
		b = appendText(b, "prev", x.api.seals.seal(r.prev, use))
		r.Body = append(b, objectEnd...)
	}
	h := x.Header()
	h["Content-Type"], h["Content-Length"] = jsonType, []string{strconv.Itoa(len(r.Body))}
}
