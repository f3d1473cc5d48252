package activitypub

import (
	"crypto"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/piprate/json-gold/ld"
)

// Mastodon believes an activity that a relay passes on only if it has a Linked Data signature. Grapevine makes
// these, but never trusts one: they cover a graph, which can be written in ways that read differently as JSON.

// SecurityContext defines the names of keys.
const SecurityContext = "https://w3id.org/security/v1"

// SignDocument adds an RsaSignature2017 to one of the community's own documents.
func SignDocument(document []byte, keyID string, key *rsa.PrivateKey, now time.Time) ([]byte, error) {
	var fields map[string]any
	if err := json.Unmarshal(document, &fields); err != nil {
		return nil, err
	}
	created, signed := now.UTC().Format(time.RFC3339), sha256.New()
	for _, part := range []map[string]any{{"@context": SecurityContext, "creator": keyID, "created": created}, fields} {
		quads, err := canonical(part)
		if err != nil {
			return nil, fmt.Errorf("canonicalize a document: %w", err)
		}
		fmt.Fprintf(signed, "%x", sha256.Sum256([]byte(quads)))
	}
	signature, err := rsa.SignPKCS1v15(nil, key, crypto.SHA256, signed.Sum(nil))
	if err != nil {
		return nil, err
	}
	fields["signature"] = map[string]string{"type": "RsaSignature2017", "creator": keyID, "created": created, "signatureValue": base64.StdEncoding.EncodeToString(signature)}
	return json.Marshal(fields)
}

// canonical returns the N-Quads of a document. It fails on a name that no context defines, which would not be signed.
func canonical(document map[string]any) (string, error) {
	processor, options := ld.NewJsonLdProcessor(), ld.NewJsonLdOptions("")
	options.DocumentLoader, options.SafeMode = contexts{}, true
	options.Algorithm, options.Format = ld.AlgorithmURDNA2015, "application/n-quads"
	expanded, err := processor.Expand(document, options)
	if err != nil {
		return "", err
	}
	normalized, err := processor.Normalize(expanded, options)
	quads, _ := normalized.(string)
	return quads, err
}

// contexts has, of the contexts that the community's documents refer to, the names that they use.
type contexts struct{}

func (contexts) LoadDocument(url string) (*ld.RemoteDocument, error) {
	const as, xsd = Context + "#", "http://www.w3.org/2001/XMLSchema#"
	terms := map[string]any{"id": "@id", "type": "@type"}
	define := func(namespace, kind, names string) {
		for name := range strings.FieldsSeq(names) {
			if terms[name] = namespace + name; kind != "" {
				terms[name] = map[string]any{"@id": namespace + name, "@type": kind}
			}
		}
	}
	switch url {
	case Context:
		define(as, "", "Announce Create Delete Move Undo Update Application Person Service Audio Collection Document Image Link Mention Note Question Tombstone Video")
		define(as, "", "content mediaType name preferredUsername summary")
		define(as, "@id", "actor anyOf attachment attributedTo audience cc endpoints first followers following href icon image inReplyTo")
		define(as, "@id", "likes object oneOf outbox replies sharedInbox shares tag target to url")
		define(as, xsd+"dateTime", "closed endTime published updated")
		define(as, xsd+"nonNegativeInteger", "height totalItems width")
		define("http://www.w3.org/ns/ldp#", "@id", "inbox")
		terms["as"], terms["contentMap"] = as, map[string]any{"@id": as + "content", "@container": "@language"}
	case SecurityContext:
		define("https://w3id.org/security#", "", "publicKeyPem")
		define("https://w3id.org/security#", "@id", "owner publicKey")
		define("http://purl.org/dc/terms/", "@id", "creator")
		define("http://purl.org/dc/terms/", xsd+"dateTime", "created")
	default:
		return nil, fmt.Errorf("the context %s is not known", url)
	}
	return &ld.RemoteDocument{DocumentURL: url, Document: map[string]any{"@context": terms}}, nil
}
