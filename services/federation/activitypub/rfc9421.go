package activitypub

import (
	"bytes"
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dunglas/httpsfv"
)

// dictionary parses a header that is a structured dictionary (RFC 9651). A malformed one is empty.
func (r Request) dictionary(name string) *httpsfv.Dictionary {
	d, err := httpsfv.UnmarshalDictionary([]string{r.Header[name]})
	if err != nil {
		return httpsfv.NewDictionary()
	}
	return d
}

// bytesOf returns the member of a dictionary that is a byte sequence, or nil.
func bytesOf(d *httpsfv.Dictionary, name string) []byte {
	member, _ := d.Get(name)
	item, _ := member.(httpsfv.Item)
	value, _ := item.Value.([]byte)
	return value
}

func parameter[T any](list httpsfv.InnerList, name string) (v T, ok bool) {
	value, _ := list.Params.Get(name)
	v, ok = value.(T)
	return v, ok
}

// messageSignature reads the first signature by RFC 9421.
func (r Request) messageSignature() (s Signature, created, expires time.Time, err error) {
	var input httpsfv.InnerList
	if inputs := r.dictionary("signature-input"); len(inputs.Names()) > 0 {
		member, _ := inputs.Get(inputs.Names()[0])
		input, _ = member.(httpsfv.InnerList)
		s.value = bytesOf(r.dictionary("signature"), inputs.Names()[0])
	}
	if input.Params == nil || s.value == nil {
		return s, created, expires, errors.New("the Signature-Input or Signature header is malformed")
	}
	s.KeyID, _ = parameter[string](input, "keyid")
	algorithm, _ := parameter[string](input, "alg")
	if s.isPSS = algorithm == "rsa-pss-sha512"; algorithm != "" && algorithm != "rsa-v1_5-sha256" && !s.isPSS {
		return s, created, expires, errors.New("the algorithm of the signature must be rsa-v1_5-sha256 or rsa-pss-sha512")
	}
	seconds, hasCreated := parameter[int64](input, "created")
	created = time.Unix(seconds, 0)
	if seconds, ok := parameter[int64](input, "expires"); ok {
		expires = time.Unix(seconds, 0)
	}
	base, covers, err := r.signatureBase(input)
	switch s.signed = []string{base}; {
	case err != nil:
	case !hasCreated || !covers["@method"] || !covers["@target-uri"] && (!covers["@authority"] || !covers["@path"] && !covers["@request-target"]):
		err = errors.New("the signature must have created, and cover @method and @target-uri")
	case r.Method == "POST" && !covers["content-digest"]:
		err = errors.New("the signature must cover the Content-Digest header")
	case r.Method == "POST" && !r.hasContentDigest():
		err = errors.New("the Content-Digest header does not have the digest of the body")
	}
	return s, created, expires, err
}

// signatureBase returns what a signature signs, and the names of its components.
func (r Request) signatureBase(input httpsfv.InnerList) (string, map[string]bool, error) {
	path, query, _ := strings.Cut(r.Target, "?")
	derived := map[string]string{
		"@method": r.Method, "@target-uri": "https://" + r.Host + r.Target, "@authority": Host("https://" + r.Host), "@scheme": "https",
		"@request-target": r.Target, "@path": path, "@query": "?" + query, "host": r.Host,
	}
	var base strings.Builder
	covers := map[string]bool{}
	for _, item := range input.Items {
		name, _ := item.Value.(string)
		value, ok := derived[name]
		if !ok {
			value, ok = r.Header[name]
		}
		if !ok || covers[name] || len(item.Params.Names()) > 0 {
			return "", nil, fmt.Errorf("the signature covers %.100q, which is missing, repeated or not supported", name)
		}
		covers[name] = true
		fmt.Fprintf(&base, "%q: %s\n", name, value)
	}
	params, err := httpsfv.Marshal(httpsfv.List{input})
	return base.String() + `"@signature-params": ` + params, covers, err
}

func (r Request) hasContentDigest() bool {
	digests := r.dictionary("content-digest")
	if value := bytesOf(digests, "sha-512"); value != nil {
		sum := sha512.Sum512(r.Body)
		return bytes.Equal(value, sum[:])
	}
	sum := sha256.Sum256(r.Body)
	return bytes.Equal(bytesOf(digests, "sha-256"), sum[:])
}
