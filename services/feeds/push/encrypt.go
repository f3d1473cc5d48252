package push

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"slices"
	"strings"

	"grapevine/services/social"
)

const (
	recordSize = 4096 // a message is one record, and push services need not accept more
	maxPayload = 3993 // recordSize minus header, padding and tag (RFC 8291, section 4)
	saltSize   = 16
	authSize   = 16
)

// device holds the keys for which messages are encrypted.
type device struct {
	public *ecdh.PublicKey
	auth   []byte
}

// deviceOf decodes the keys of a subscription, or returns an Invalid error.
func deviceOf(sub social.PushSubscription) (d device, err error) {
	if d.public, err = ecdh.P256().NewPublicKey(decode(sub.PublicKey)); err != nil {
		return d, social.InvalidField("subscription[keys][p256dh]", "must be an uncompressed P-256 public key in base64")
	}
	if d.auth = decode(sub.Auth); len(d.auth) < authSize || len(d.auth) > 4*authSize {
		return d, social.InvalidField("subscription[keys][auth]", "must be %d random bytes in base64", authSize)
	}
	return d, nil
}

func encode(b []byte) string { return base64.RawURLEncoding.EncodeToString(b) }

// toURLAlphabet also restores a plus sign that an app did not escape in a form.
var toURLAlphabet = strings.NewReplacer("+", "-", " ", "-", "/", "_", "=", "")

// decode reads base64 in either alphabet, with or without padding. It returns nil for anything else.
func decode(s string) []byte {
	b, err := base64.RawURLEncoding.DecodeString(toURLAlphabet.Replace(s))
	if err != nil {
		return nil
	}
	return b
}

// encrypt returns the body of a message, and adds the encryption headers to header. The encoding is
// aes128gcm (RFC 8291) if standard is set, and otherwise aesgcm (draft-ietf-webpush-encryption-04).
func (d device) encrypt(payload []byte, standard bool, header map[string]string) ([]byte, error) {
	if len(payload) > maxPayload {
		return nil, social.Errorf(social.TooLarge, "the payload has %d bytes, and at most %d fit", len(payload), maxPayload)
	}
	own, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	shared, err := own.ECDH(d.public)
	if err != nil {
		return nil, err
	}
	salt, sender, receiver := make([]byte, saltSize), own.PublicKey().Bytes(), d.public.Bytes()
	rand.Read(salt)
	if standard {
		header["Content-Encoding"] = "aes128gcm"
		prefix := slices.Concat(salt, binary.BigEndian.AppendUint32(nil, recordSize), []byte{byte(len(sender))}, sender)
		const lastRecord = 2
		sealed, err := d.seal(append(payload, lastRecord), shared, salt, "WebPush: info\x00"+string(receiver)+string(sender), "aes128gcm", "")
		return append(prefix, sealed...), err
	}
	header["Content-Encoding"], header["Encryption"], header["Crypto-Key"] = "aesgcm", "salt="+encode(salt), "dh="+encode(sender)
	const keyLength, noPadding = "\x00\x41", "\x00\x00"
	keys := "P-256\x00" + keyLength + string(receiver) + keyLength + string(sender)
	return d.seal(append([]byte(noPadding), payload...), shared, salt, "Content-Encoding: auth\x00", "aesgcm", keys)
}

// seal encrypts a record. The two encodings derive key and nonce in the same way, except for the
// labels.
func (d device) seal(record, shared, salt []byte, secretLabel, encoding, context string) ([]byte, error) {
	secret, err1 := hkdf.Key(sha256.New, shared, d.auth, secretLabel, 32)
	key, err2 := hkdf.Key(sha256.New, secret, salt, "Content-Encoding: "+encoding+"\x00"+context, 16)
	nonce, err3 := hkdf.Key(sha256.New, secret, salt, "Content-Encoding: nonce\x00"+context, 12)
	block, err4 := aes.NewCipher(key)
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return nil, err
	}
	gcm, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	return gcm.Seal(nil, nonce, record, nil), nil
}
