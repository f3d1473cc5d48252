package activitypub_test

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/services/federation/activitypub"
)

// The requests of these tests are written out as the specifications describe them, without Sign.

const (
	host  = "here.example"
	keyID = "https://far.example/users/ada#main-key"
	body  = `{"hello": "world"}`
	// The digests of body are those of RFC 9530.
	sha256OfBody = "X48E9qOokqqrvdts8nOJRJN3OWDUoyWxBf7kbu9DBPE="
	sha512OfBody = "WZDPaVn/7XgHaAy8pmojAkGWoRx2UFChF41A2svX+TaPm+AbwAgBWnrIiYllu7BNNyealdVLvRwEmTHWXvJwew=="
	date         = "Tue, 20 Apr 2021 02:07:55 GMT"
	created      = "1618884475"
)

var now = time.Unix(1618884475, 0)

var key = sync.OnceValue(func() *rsa.PrivateKey { return must(rsa.GenerateKey(rand.Reader, 2048)) })

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func sign(lines []string) string {
	sum := sha256.Sum256([]byte(strings.Join(lines, "\n")))
	return base64.StdEncoding.EncodeToString(must(rsa.SignPKCS1v15(nil, key(), crypto.SHA256, sum[:])))
}

func request(header map[string][]string) activitypub.Request {
	return activitypub.NewRequest("POST", host, "/inbox?a=b", header, []byte(body))
}

// draft returns a request whose signature by draft-cavage has some parameters, and covers some lines.
func draft(parameters string, lines ...string) activitypub.Request {
	header, names := map[string][]string{"Date": {date}, "Digest": {"SHA-256=" + sha256OfBody}}, []string{}
	for _, line := range lines {
		name, value, _ := strings.Cut(line, ": ")
		if names = append(names, name); name == "date" || name == "digest" {
			header[strings.ToUpper(name[:1])+name[1:]] = []string{value}
		}
	}
	header["Signature"] = []string{fmt.Sprintf(`keyId="%s",%sheaders="%s",signature="%s"`, keyID, parameters, strings.Join(names, " "), sign(lines))}
	return request(header)
}

// message is like draft, for RFC 9421.
func message(parameters string, lines ...string) activitypub.Request {
	header, names := map[string][]string{"Content-Digest": {"sha-256=:" + sha256OfBody + ":"}}, []string{}
	for _, line := range lines {
		name, value, _ := strings.Cut(line, ": ")
		if names = append(names, name); name == `"content-digest"` {
			header["Content-Digest"] = []string{value}
		}
	}
	input := "(" + strings.Join(names, " ") + `);keyid="` + keyID + `"` + parameters
	lines = append(lines, `"@signature-params": `+input)
	signature := sign(lines)
	if strings.Contains(parameters, "pss") {
		sum := sha512.Sum512([]byte(strings.Join(lines, "\n")))
		signature = base64.StdEncoding.EncodeToString(must(rsa.SignPSS(rand.Reader, key(), crypto.SHA512, sum[:], &rsa.PSSOptions{SaltLength: 64})))
	}
	header["Signature-Input"], header["Signature"] = []string{"sig1=" + input}, []string{"sig1=:" + signature + ":"}
	return request(header)
}

const (
	targetLine, hostLine, dateLine, digestLine = "(request-target): post /inbox?a=b", "host: " + host, "date: " + date, "digest: SHA-256=" + sha256OfBody
	methodPart, uriPart, digestPart            = `"@method": POST`, `"@target-uri": https://` + host + "/inbox?a=b", `"content-digest": sha-256=:` + sha256OfBody + ":"
)

// outcome returns why a request is refused, or "valid".
func outcome(r activitypub.Request, at time.Time) string {
	s, err := r.Signature(host, at)
	switch {
	case err != nil:
		return err.Error()
	case s.KeyID != keyID || !s.Verify(activitypub.EncodeKey(&key().PublicKey)):
		return "mismatch"
	}
	return "valid"
}

func TestASignatureMustCoverTheRequestWithAKnownAlgorithm(t *testing.T) {
	t.Parallel()
	for i, c := range []struct {
		want string
		r    activitypub.Request
	}{
		{"valid", draft("", targetLine, hostLine, dateLine, digestLine)},
		{"valid", draft(`algorithm="hs2019", `, digestLine, dateLine, hostLine, "(request-target): post /inbox")},
		{"valid", draft("created="+created+",", targetLine, hostLine, "(created): "+created, digestLine)},
		{"valid", draft("", targetLine, hostLine, dateLine, "digest: SHA-512="+sha512OfBody+", sha-256="+sha256OfBody)},
		{"algorithm", draft(`algorithm="hmac-sha256",`, targetLine, hostLine, dateLine, digestLine)},
		{"must cover", draft("", hostLine, dateLine, digestLine)},
		{"must cover", draft("", targetLine, dateLine, digestLine)},
		{"must cover", draft("created="+created+",", targetLine, hostLine, digestLine)},
		{"must cover the Digest", draft("", targetLine, hostLine, dateLine)},
		{"valid date", draft("", targetLine, hostLine, "date: today", digestLine)},
		{"digest of the body", draft("", targetLine, hostLine, dateLine, "digest: MD5=")},
		{"twice", draft("", targetLine, hostLine, dateLine, digestLine, dateLine)},
		{"expired", draft("expires=1,", targetLine, hostLine, dateLine, digestLine, "(expires): 1")},

		{"valid", message(";created="+created, methodPart, uriPart, digestPart)},
		{"valid", message(`;alg="rsa-pss-sha512";created=`+created, methodPart, uriPart, digestPart)},
		{"valid", message(";created="+created, methodPart, `"@authority": `+host, `"@path": /inbox`, `"@query": ?a=b`, `"content-digest": sha-512=:`+sha512OfBody+":")},
		{"algorithm", message(`;alg="hmac-sha256";created=`+created, methodPart, uriPart, digestPart)},
		{"must have created", message("", methodPart, uriPart, digestPart)},
		{"cover @method", message(";created="+created, uriPart, digestPart)},
		{"@target-uri", message(";created="+created, methodPart, `"@path": /inbox`, digestPart)},
		{"must cover the Content-Digest", message(";created="+created, methodPart, uriPart)},
		{"digest of the body", message(";created="+created, methodPart, uriPart, `"content-digest": md5=::`)},
		{"missing", message(";created="+created, methodPart, uriPart, digestPart, `"accept": `)},
		{"repeated", message(";created="+created, methodPart, uriPart, digestPart, methodPart)},
		{"expired", message(";expires=1;created="+created, methodPart, uriPart, digestPart)},

		{"no Signature", request(nil)},
		{"Base64", request(map[string][]string{"Signature": {"nonsense"}})},
		{"malformed", request(map[string][]string{"Signature": {"a=:AA==:"}, "Signature-Input": {"a=1"}})},
	} {
		if got := outcome(c.r, now); !strings.Contains(got, c.want) || c.want == "valid" && got != c.want {
			t.Errorf("case %d: got %q, want %q", i, got, c.want)
		}
	}
}

func TestAChangedOrOldRequestIsRefused(t *testing.T) {
	t.Parallel()
	for _, signed := range []activitypub.Request{draft("", targetLine, hostLine, dateLine, digestLine), message(";created="+created, methodPart, uriPart, digestPart)} {
		for _, c := range []struct {
			want   string
			change func(*activitypub.Request)
		}{
			{"digest of the body", func(r *activitypub.Request) { r.Body = []byte("{}") }},
			{"this server is " + host, func(r *activitypub.Request) { r.Host = "other.example" }},
			{"mismatch", func(r *activitypub.Request) { r.Method = "GET" }},
			{"mismatch", func(r *activitypub.Request) { r.Target = "/other?a=b" }},
			{"mismatch", func(r *activitypub.Request) { r.Target = "/inbox?a=c" }},
		} {
			r := signed
			if c.change(&r); !strings.Contains(outcome(r, now), c.want) {
				t.Errorf("%v: got %q, want %q", r, outcome(r, now), c.want)
			}
		}
		for age, valid := range map[time.Duration]bool{12 * time.Hour: true, 12*time.Hour + time.Second: false, -time.Hour: true, -time.Hour - time.Second: false} {
			if got := outcome(signed, now.Add(age)); (got == "valid") != valid {
				t.Errorf("after %v: %s", age, got)
			}
		}
	}
}

func TestOnlyTheSignersRSAKeyVerifiesInEitherEncoding(t *testing.T) {
	t.Parallel()
	s := must(draft("", targetLine, hostLine, dateLine, digestLine).Signature(host, now))
	encode := func(der []byte) string { return string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})) }
	for encoded, want := range map[string]bool{
		encode(x509.MarshalPKCS1PublicKey(&key().PublicKey)):                         true,
		activitypub.EncodeKey(&rsa.PublicKey{N: key().N, E: 3}):                      false,
		encode(must(x509.MarshalPKIXPublicKey(ed25519.PublicKey(make([]byte, 32))))): false,
		encode([]byte("nonsense")):                                                   false,
		"":                                                                           false,
	} {
		if s.Verify(encoded) != want {
			t.Errorf("%q: want %t", encoded, want)
		}
	}
}

func TestSignCoversWhatMastodonRequires(t *testing.T) {
	t.Parallel()
	header := must(activitypub.Sign("POST", "https://"+host+"/inbox?a=b", []byte(body), keyID, key(), now))
	want := map[string]string{
		"date": date, "digest": "SHA-256=" + sha256OfBody, "content-type": activitypub.MediaType,
		"signature": `keyId="` + keyID + `",algorithm="rsa-sha256",headers="(request-target) host date digest content-type",signature="` +
			sign([]string{targetLine, hostLine, dateLine, digestLine, "content-type: " + activitypub.MediaType}) + `"`,
	}
	if fmt.Sprint(header) != fmt.Sprint(want) {
		t.Errorf("got %v, want %v", header, want)
	}
}

func FuzzSignature(f *testing.F) {
	f.Add(`keyId="`+keyID+`",created=1.5,headers="(request-target) host date digest",signature="AA=="`, "", "SHA-256="+sha256OfBody, date)
	f.Add("a=:AA==:", `a=("@method" "@target-uri" "content-digest");created=`+created+`;keyid="`+keyID+`"`, "sha-256=:"+sha256OfBody+":", date)
	f.Add(`a=%"b", c=@1`, `a=(%"%61" @1 1.5 ?1);b=%"`, "a=@", "")
	f.Fuzz(func(t *testing.T, signature, input, digest, date string) {
		r := request(map[string][]string{"Signature": {signature}, "Signature-Input": {input}, "Digest": {digest}, "Content-Digest": {digest}, "Date": {date}})
		s, err := r.Signature(host, now)
		if err == nil && (activitypub.Host(s.KeyID) == "" || !strings.Contains(digest, sha256OfBody[:42]) && !strings.Contains(digest, sha512OfBody[:85])) {
			t.Errorf("accepted with the key %q", s.KeyID)
		}
	})
}
