package httpapi

import (
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"strconv"
	"strings"

	"github.com/tink-crypto/tink-go/v2/daead/subtle"

	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/store"
)

// seals encrypts the positions in lists and streams that clients keep and send back: cursors and
// event ids. They may reveal objects or write counts that the client must not see. Any node can
// decrypt what another has sealed.
type seals struct {
	keyring *secrets.Keyring
	ciphers *secrets.Keys[*subtle.AESSIV]
}

// sealed is the prefix of a sealed string, with the version of its form.
const sealed = "1."

func newSeals(keyring *secrets.Keyring) seals {
	return seals{keyring, secrets.Derive("cursors and event ids", func(key []byte) *subtle.AESSIV {
		return secrets.Must(subtle.NewAESSIV(secrets.Must(hkdf.Expand(sha256.New, key, "AES-SIV", subtle.AESSIVKeySize))))
	})}
}

// seal returns a string that open accepts for the same use. It is deterministic, so that a client
// can see when a cursor repeats.
func (s seals) seal(text, use string) string {
	if text == "" {
		return text
	}
	b, err := s.ciphers.Of(s.keyring.Load().Current()).EncryptDeterministically([]byte(text), []byte(use))
	if err != nil {
		panic(err) // the text is longer than any address space
	}
	return sealed + base64.RawURLEncoding.EncodeToString(b)
}

// open decrypts a string that was sealed for a use, and returns false if that fails. Like seal, it leaves
// the empty string as it is.
func (s seals) open(text, use string) (string, bool) {
	encoded, isSealed := strings.CutPrefix(text, sealed)
	if !isSealed {
		return "", text == ""
	}
	b, err := base64.RawURLEncoding.Strict().DecodeString(encoded)
	if err != nil {
		return "", false
	}
	for _, secret := range s.keyring.Load().All() {
		if plain, err := s.ciphers.Of(secret).DecryptDeterministically(b, []byte(use)); err == nil {
			return string(plain), true
		}
	}
	return "", false
}

// pageOf returns the use for which a list's cursors are sealed. It is the same for all accounts and
// for both spellings of a user, so that a client may log in between two pages. It includes the post
// of a thread: otherwise a client could use the cursor on its own replies to find out when a hidden
// reply was made.
func (x *exchange) pageOf() string { return "page\x00" + x.Route() + "\x00" + x.r.PathValue("id") }

// eventOf is the use for which event ids are sealed.
const eventOf = "event"

// listInput is the input of a list operation.
type listInput interface{ openCursor(x *exchange) error }

func (p *Paging) openCursor(x *exchange) error {
	text, ok := x.api.seals.open(p.Cursor, x.pageOf())
	if p.Cursor = text; !ok {
		return social.InvalidField("cursor", "is not a valid cursor for this list; omit it to start from the first page").
			WithCode(social.CodeInvalidCursor)
	}
	return nil
}

// list is the reply of a list operation. Its cursors are plain text until register calls complete,
// which seals them.
type list interface{ complete(x *exchange) }

func (p *pageReply[T]) complete(x *exchange) { sealPage(x, &p.Body) }

func (p *usersReply) complete(x *exchange) { sealPage(x, &p.Body.Page) }

func (p *gatheredReply[T]) complete(x *exchange) { sealPage(x, &p.Body.Page) }

// isPartial reports whether the request has left out data that it could not reach.
func (x *exchange) isPartial() bool { return store.RequestOf(x.Request.Context()).Holes() > 0 }

// mayBePartial reports whether a reply is sent although it lacks unreachable data. A page says so. A write has been
// made, and the routes that are not for apps describe failures in their own terms.
func mayBePartial(rt route, reads *store.Request, reply any) bool {
	_, isPage := reply.(list)
	if raw, ok := reply.(*rawReply); ok {
		isPage = raw != nil && raw.isPage
	}
	return isPage || reads.Partial || reads.Writes || rt.scope == noApps || rt.isOpen
}

func sealPage[T any](x *exchange, p *social.Page[T]) {
	p.Partial = x.isPartial()
	p.Next, p.Prev = x.api.seals.seal(p.Next, x.pageOf()), x.api.seals.seal(p.Prev, x.pageOf())
}

// complete also sets Content-Length, because a chunked reply would cost another write to the
// connection.
func (r *rawReply) complete(x *exchange) {
	if r.isPage {
		b, use := r.Body[:len(r.Body)-len(objectEnd)], x.pageOf()
		b = appendText(b, "next", x.api.seals.seal(r.next, use))
		b = appendText(b, "prev", x.api.seals.seal(r.prev, use))
		if x.isPartial() {
			b = append(b, `,"partial":true`...)
		}
		r.Body = append(b, objectEnd...)
	}
	x.Header().Set("Content-Type", "application/json")
	x.Header().Set("Content-Length", strconv.Itoa(len(r.Body)))
}
