package media

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json/jsontext"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"grapevine/services/platform/secrets"
	"grapevine/services/social"
)

// SignatureParam is the query parameter of a signed URL.
const SignatureParam = "signature"

// signingPeriod is how long a file keeps the same signed URL, so that clients can cache it. The URL
// is valid until the end of the next period.
const signingPeriod = 24 * time.Hour

// Signer signs the media URLs that a members-only community gives to its members, because img
// elements and Mastodon apps send no token. A signature covers all versions of one file.
//
// Stored rows and caches hold only bare URLs, which are signed as they leave the node. A nil Signer
// signs nothing and accepts nothing.
type Signer struct {
	Secrets *secrets.Keyring
	Now     func() time.Time
	// Required reports whether the community is members-only. Otherwise URLs stay as they are.
	Required func() bool
}

// Signs reports whether URLs need a signature now.
func (s *Signer) Signs() bool { return s != nil && s.Required() }

// Sign returns a path from social.MediaURL or social.VideoURL as members need it, and any other text unchanged.
func (s *Signer) Sign(path string) string {
	if !s.Signs() {
		return path
	}
	return path + s.query(path)
}

// query returns what to append to the path of a file, and "" for any other text.
func (s *Signer) query(path string) string {
	id := social.MediaOf(path)
	if id == "" || path != social.MediaURL(id, false) && path != social.MediaURL(id, true) && path != social.VideoURL(id) {
		return ""
	}
	return "?" + SignatureParam + "=" + signatureOf(s.Secrets.Load().Current(), id, s.Now().Truncate(signingPeriod).Add(2*signingPeriod).Unix())
}

func signatureOf(secret secrets.Secret, id string, expires int64) string {
	until := strconv.FormatInt(expires, 10)
	mac := hmac.New(sha256.New, secret.Key("media URLs"))
	mac.Write([]byte(id + " " + until))
	return until + "." + base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:16])
}

// Valid reports whether a signature was made for a file, and has not expired.
func (s *Signer) Valid(id, signature string) bool {
	until, _, _ := strings.Cut(signature, ".")
	expires, err := strconv.ParseInt(until, 10, 64)
	return s != nil && err == nil && s.Now().Unix() < expires && slices.ContainsFunc(s.Secrets.Load().Accepted(), func(secret secrets.Secret) bool {
		return hmac.Equal([]byte(signature), []byte(signatureOf(secret, id, expires)))
	})
}

// holdsURL reports whether a JSON member of this name, in either API, can hold the URL of a file.
func holdsURL(name string) bool {
	switch name {
	case "url", "avatar", "avatar_static", "header", "header_static", "image", "media", "picture", "thumbnail":
		return true
	}
	return strings.HasSuffix(name, "_url") && name != "remote_url" // another server chooses that
}

// isOpaque reports whether a JSON member of this name holds a client's own JSON, as those of a job and the data of
// a post or a profile do. So an event must be signed before it is put into the data of its envelope.
func isOpaque(name string) bool { return name == "payload" || name == "result" || name == "data" }

// SignJSON returns a JSON document with its media URLs signed, if they need it. Those are the URLs
// that begin with base, which is empty for paths. Users' texts stay as they are, even if they look
// like such a URL. It does not modify doc.
func (s *Signer) SignJSON(doc []byte, base string) []byte {
	if !s.Signs() || !bytes.Contains(doc, []byte(social.MediaPath)) {
		return doc
	}
	in := jsontext.NewDecoder(bytes.NewBuffer(doc), jsontext.AllowDuplicateNames(true))
	signed, copied, name := make([]byte, 0, len(doc)+len(doc)/4), 0, ""
	for {
		token, err := in.ReadToken()
		switch kind, length := in.StackIndex(in.StackDepth()); {
		case errors.Is(err, io.EOF):
			return append(signed, doc[copied:]...)
		case err != nil:
			return doc
		case token.Kind() != '"':
		case kind == '{' && length%2 == 1:
			if name = token.String(); isOpaque(name) && in.SkipValue() != nil {
				return doc
			}
		case holdsURL(name):
			if path, ours := strings.CutPrefix(token.String(), base); ours {
				quote := int(in.InputOffset()) - 1
				signed, copied = append(append(signed, doc[copied:quote]...), s.query(path)...), quote
			}
		}
	}
}
