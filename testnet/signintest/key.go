package signintest

import (
	"cmp"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"grapevine/services/social"
)

// Key is an authenticator with one credential, for tests without a browser. Like most passkeys, it counts no signatures.
type Key struct {
	ID           string
	Origin       string // of the page that uses it
	VerifiesUser bool
	IsBackedUp   bool
	handle       string
}

var encode = base64.RawURLEncoding.EncodeToString

func (k *Key) private() ed25519.PrivateKey {
	seed := sha256.Sum256([]byte(k.ID))
	return ed25519.NewKeyFromSeed(seed[:])
}

// PublicKey returns the credential's public key in COSE.
func (k *Key) PublicKey() []byte {
	key, _ := cbor.Marshal(struct { // not in canonical order, as some authenticators write it
		X         []byte `cbor:"-2,keyasint"`
		Curve     int    `cbor:"-1,keyasint"`
		Type      int    `cbor:"1,keyasint"`
		Algorithm int    `cbor:"3,keyasint"`
	}{k.private().Public().(ed25519.PublicKey), 6, 1, -8})
	return key
}

// begin returns the client data and the authenticator data for some options.
func (k *Key) begin(kind string, o social.WebAuthnOptions, flags byte) (clientData, authData []byte) {
	var options struct {
		Challenge, RPID string
		RP, User        struct{ ID string }
	}
	raw, _ := json.Marshal(o.PublicKey)
	_ = json.Unmarshal(raw, &options) // the server then refuses the answer
	if k.handle = cmp.Or(options.User.ID, k.handle); k.VerifiesUser {
		flags |= 4
	}
	if k.IsBackedUp {
		flags |= 8 | 16 // and eligible for that
	}
	clientData, _ = json.Marshal(map[string]string{"type": kind, "challenge": options.Challenge, "origin": k.Origin})
	site := sha256.Sum256([]byte(options.RPID + options.RP.ID))
	return clientData, append(site[:], flags|1, 0, 0, 0, 0)
}

func (k *Key) answer(response map[string]string) social.WebAuthnResponse {
	id := encode([]byte(k.ID))
	return social.WebAuthnResponse{Credential: map[string]any{"id": id, "rawId": id, "type": "public-key", "response": response}}
}

// Create is navigator.credentials.create.
func (k *Key) Create(o social.WebAuthnOptions) social.NewPasskey {
	clientData, authData := k.begin("webauthn.create", o, 64)
	authData = slices.Concat(authData, make([]byte, 17), []byte{byte(len(k.ID))}, []byte(k.ID), k.PublicKey())
	attestation, _ := cbor.Marshal(map[string]any{"fmt": "none", "attStmt": struct{}{}, "authData": authData})
	return social.NewPasskey{Name: k.ID, WebAuthnResponse: k.answer(map[string]string{"clientDataJSON": encode(clientData), "attestationObject": encode(attestation)})}
}

// Get is navigator.credentials.get.
func (k *Key) Get(o social.WebAuthnOptions) social.WebAuthnResponse {
	clientData, authData := k.begin("webauthn.get", o, 0)
	digest := sha256.Sum256(clientData)
	return k.answer(map[string]string{
		"clientDataJSON": encode(clientData), "authenticatorData": encode(authData), "userHandle": k.handle, "signature": encode(ed25519.Sign(k.private(), slices.Concat(authData, digest[:]))),
	})
}
