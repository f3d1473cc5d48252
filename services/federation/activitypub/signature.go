package activitypub

import (
	"cmp"
	"crypto"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A signature is accepted from maxSkew before its date until maxAge after it, as in Mastodon.
const (
	maxAge  = 12 * time.Hour
	maxSkew = time.Hour
)

// httpDate is the layout of a Date header.
const httpDate = "Mon, 02 Jan 2006 15:04:05 GMT"

// Header is a header of a request. Its name is in lower case.
type Header struct{ Name, Value string }

// Sign returns the headers that sign a request by draft-cavage-http-signatures-12. body is nil for a GET.
// They include the further ones, which are signed too.
func Sign(method, target string, body []byte, keyID string, key *rsa.PrivateKey, now time.Time, further ...Header) (map[string]string, error) {
	u, err := url.Parse(target)
	if err != nil {
		return nil, err
	}
	header := map[string]string{"host": u.Host, "date": now.UTC().Format(httpDate), "(request-target)": strings.ToLower(method) + " " + u.RequestURI()}
	names := []string{"(request-target)", "host", "date"}
	if body != nil {
		header["digest"], header["content-type"] = "SHA-256="+digestOf(body), MediaType
		names = append(names, "digest", "content-type")
	}
	for _, h := range further {
		header[h.Name], names = h.Value, append(names, h.Name)
	}
	sum := sha256.Sum256([]byte(signingString(names, header)))
	signature, err := rsa.SignPKCS1v15(nil, key, crypto.SHA256, sum[:])
	delete(header, "(request-target)")
	delete(header, "host")
	header["signature"] = fmt.Sprintf(`keyId="%s",algorithm="rsa-sha256",headers="%s",signature="%s"`, keyID, strings.Join(names, " "), base64.StdEncoding.EncodeToString(signature))
	return header, err
}

func digestOf(body []byte) string {
	sum := sha256.Sum256(body)
	return base64.StdEncoding.EncodeToString(sum[:])
}

func signingString(names []string, values map[string]string) string {
	lines := make([]string, len(names))
	for i, name := range names {
		lines[i] = name + ": " + values[name]
	}
	return strings.Join(lines, "\n")
}

// Request is a request from another server.
type Request struct {
	Method string
	Host   string            // as the client sent it
	Target string            // the path and the query
	Header map[string]string // by names in lower case; repeated headers are joined with ", "
	Body   []byte
}

// NewRequest returns the Request with the given parts.
func NewRequest(method, host, target string, header map[string][]string, body []byte) Request {
	r := Request{Method: method, Host: host, Target: target, Header: make(map[string]string, len(header)), Body: body}
	for name, values := range header {
		r.Header[strings.ToLower(name)] = strings.Join(values, ", ")
	}
	return r
}

// IsSigned reports whether a request claims to have a signature.
func (r Request) IsSigned() bool { return r.Header["signature"] != "" }

// Signature is the signature of a request, of which everything but the key has been checked.
type Signature struct {
	KeyID  string
	signed []string // what may have been signed
	value  []byte
	isPSS  bool
}

// Signature reads the signature of a request, by draft-cavage or RFC 9421. It checks that the signature
// is recent, that it covers the method, host, path and body, and that the host is the given one. The error
// says what the sender has to fix.
func (r Request) Signature(host string, now time.Time) (s Signature, err error) {
	var created, expires time.Time
	switch {
	case !r.IsSigned():
		return s, errors.New("the request has no Signature header")
	case r.Header["signature-input"] != "":
		s, created, expires, err = r.messageSignature()
	default:
		s, created, expires, err = r.draftSignature()
	}
	switch {
	case err != nil:
		return s, err
	case Host("https://"+r.Host) != host:
		return s, fmt.Errorf("the request is for the host %.100q, but this server is %s", r.Host, host)
	case Host(s.KeyID) == "":
		return s, errors.New("the key ID of the signature must be an https URL")
	case created.Before(now.Add(-maxAge)) || created.After(now.Add(maxSkew)):
		return s, fmt.Errorf("the date of the signature is too far from this server's time, %s; check the clocks", now.UTC().Format(httpDate))
	case !expires.IsZero() && expires.Before(now.Add(-maxSkew)):
		return s, errors.New("the signature has expired")
	}
	return s, nil
}

var draftParameter = regexp.MustCompile(`(\w+)=(?:"([^"]*)"|([\d.]+))`)

// parameters reads a header in the syntax of a draft-cavage signature.
func parameters(header string) map[string]string {
	params := map[string]string{}
	for _, m := range draftParameter.FindAllStringSubmatch(header, maxList) {
		params[m[1]] = m[2] + m[3]
	}
	return params
}

func (r Request) draftSignature() (s Signature, created, expires time.Time, err error) {
	params := parameters(r.Header["signature"])
	s.KeyID = params["keyId"]
	if s.value, err = base64.StdEncoding.DecodeString(params["signature"]); err != nil || len(s.value) == 0 {
		return s, created, expires, errors.New("the Signature header has no signature in Base64")
	}
	if algorithm := strings.ToLower(params["algorithm"]); algorithm != "" && algorithm != "rsa-sha256" && algorithm != "hs2019" {
		return s, created, expires, errors.New("the algorithm of the signature must be rsa-sha256 or hs2019")
	}
	names := strings.Fields(strings.ToLower(params["headers"]))
	values := map[string]string{"host": r.Host, "(created)": params["created"], "(expires)": params["expires"]}
	for i, name := range names {
		if values[name] = cmp.Or(values[name], r.Header[name]); i == maxList || slices.Contains(names[:i], name) {
			return s, created, expires, errors.New("the signature lists a header twice, or too many")
		}
	}
	if slices.Contains(names, "(expires)") {
		expires = unixTime(params["expires"])
	}
	if slices.Contains(names, "date") {
		created = parseDate(values["date"])
	} else if slices.Contains(names, "(created)") {
		created = unixTime(params["created"])
	}
	switch {
	case !slices.Contains(names, "(request-target)") || !slices.Contains(names, "host") || created.IsZero():
		err = errors.New("the signature must cover (request-target), host and a valid date")
	case r.Method == "POST" && !slices.Contains(names, "digest"):
		err = errors.New("the signature must cover the Digest header")
	case r.Method == "POST" && !hasDigest(values["digest"], r.Body):
		err = errors.New("the Digest header does not have the SHA-256 digest of the body")
	}
	path, _, _ := strings.Cut(r.Target, "?")
	for _, target := range slices.Compact([]string{r.Target, path}) { // some servers do not sign the query
		values["(request-target)"] = strings.ToLower(r.Method) + " " + target
		s.signed = append(s.signed, signingString(names, values))
	}
	return s, created, expires, err
}

func unixTime(s string) time.Time {
	whole, _, _ := strings.Cut(s, ".")
	seconds, _ := strconv.ParseUint(whole, 10, 40) // a malformed time is long past
	return time.Unix(int64(seconds), 0)
}

func parseDate(s string) time.Time {
	for _, layout := range [...]string{httpDate, time.RFC1123, time.RFC1123Z} {
		if t, err := time.Parse(layout, s); err == nil {
			return t
		}
	}
	return time.Time{}
}

func hasDigest(header string, body []byte) bool {
	for digest := range strings.SplitSeq(header, ",") {
		if algorithm, value, _ := strings.Cut(strings.TrimSpace(digest), "="); strings.EqualFold(algorithm, "sha-256") {
			return value == digestOf(body)
		}
	}
	return false
}

// maxKeyBits limits the time that checking a signature takes.
const maxKeyBits = 8192

// Verify reports whether the signature was made with an RSA key, given its public key in PEM.
func (s Signature) Verify(publicKey string) bool {
	block, _ := pem.Decode([]byte(publicKey))
	if block == nil {
		return false
	}
	parsed, err := x509.ParsePKIXPublicKey(block.Bytes)
	if err != nil {
		parsed, err = x509.ParsePKCS1PublicKey(block.Bytes)
	}
	key, isRSA := parsed.(*rsa.PublicKey)
	return err == nil && isRSA && key.N.BitLen() <= maxKeyBits && slices.ContainsFunc(s.signed, func(signed string) bool {
		if s.isPSS {
			sum := sha512.Sum512([]byte(signed))
			return rsa.VerifyPSS(key, crypto.SHA512, sum[:], s.value, nil) == nil
		}
		sum := sha256.Sum256([]byte(signed))
		return rsa.VerifyPKCS1v15(key, crypto.SHA256, sum[:], s.value) == nil
	})
}

// EncodeKey returns a public key in PEM.
func EncodeKey(key *rsa.PublicKey) string {
	der, _ := x509.MarshalPKIXPublicKey(key) // it fails only for other types
	return string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
}
