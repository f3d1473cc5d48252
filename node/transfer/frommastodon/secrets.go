package frommastodon

import (
	"bytes"
	"compress/zlib"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/pbkdf2"
	"crypto/rsa"
	"crypto/sha1" // as Mastodon does
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"hash"
	"io"
	"slices"
	"strings"
)

var errUndecryptable = errors.New("it cannot be decrypted")

func openGCM(key, iv, sealed []byte) ([]byte, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	gcm, err := cipher.NewGCM(block)
	if err != nil || len(iv) != gcm.NonceSize() {
		return nil, errUndecryptable
	}
	return gcm.Open(nil, iv, sealed, nil)
}

// legacyFactor decrypts the secret of an authenticator as Mastodon stored it before 4.3.
func (e Env) legacyFactor(sealed, iv, salt string) (string, error) {
	decode := func(s string) []byte {
		b, _ := base64.StdEncoding.DecodeString(s) // what is malformed does not open
		return b
	}
	saltBytes := []byte(salt)
	if encoded, ok := strings.CutPrefix(salt, "_"); ok {
		saltBytes = decode(encoded)
	}
	key, err := pbkdf2.Key(sha1.New, e.otpSecret, saltBytes, 2000, 32)
	if err != nil {
		return "", err
	}
	secret, err := openGCM(key, decode(iv), decode(sealed))
	return string(secret), err
}

// columnKeys returns the keys that Active Record may have encrypted columns with. Deriving them is slow.
func (e Env) columnKeys() (keys [][]byte) {
	for _, h := range []func() hash.Hash{sha256.New, sha1.New} {
		if key, err := pbkdf2.Key(h, e.primaryKey, []byte(e.keySalt), 1<<16, 32); err == nil && e.primaryKey != "" {
			keys = append(keys, key)
		}
	}
	return keys
}

// maxSecret is the maximum size of a decrypted column, in bytes.
const maxSecret = 64 << 10

// decrypt returns the text in a column that Active Record may have encrypted.
func (m *Migration) decrypt(column string) (string, error) {
	var message struct {
		P []byte
		H struct {
			IV, At []byte
			C      bool // it is compressed
		}
	}
	if json.Unmarshal([]byte(column), &message) != nil {
		return column, nil
	}
	for _, key := range m.columnKeys {
		plain, err := openGCM(key, message.H.IV, append(message.P, message.H.At...))
		if err == nil && message.H.C {
			var r io.Reader
			if r, err = zlib.NewReader(bytes.NewReader(plain)); err == nil {
				plain, err = io.ReadAll(io.LimitReader(r, maxSecret))
			}
		}
		if err == nil {
			return string(plain), nil
		}
	}
	return "", errUndecryptable
}

// privateKey returns an RSA key in PKCS #1, given the column with its PEM.
func (m *Migration) privateKey(column string) ([]byte, error) {
	text, err := m.decrypt(column)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode([]byte(text))
	if block == nil {
		return nil, errors.New("it is not in PEM")
	}
	if block.Type == "RSA PRIVATE KEY" {
		_, err := x509.ParsePKCS1PrivateKey(block.Bytes)
		return block.Bytes, err
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if rsaKey, ok := key.(*rsa.PrivateKey); ok {
		return x509.MarshalPKCS1PrivateKey(rsaKey), nil
	}
	return nil, errors.Join(errors.New("it is not an RSA key"), err)
}

// checkSecrets fails if the environment lacks a secret that the database needs.
func (m *Migration) checkSecrets(ctx context.Context) error {
	const query = `select
		exists (select from users u where otp_required_for_login and {{column "u" "users" "otp_secret" "null"}} is null and {{column "u" "users" "encrypted_otp_secret" "null"}} is not null),
		exists (select from users u where otp_required_for_login and {{column "u" "users" "otp_secret" "null"}} is not null),
		{{if has "keypairs"}} array(select private_key::text from keypairs where private_key like '{%' and type = 0 order by id limit 20) {{else}} '{}'::text[] {{end}}`
	var hasLegacy, hasEncrypted bool
	var keys []string
	if err := m.source.one(ctx, query, &hasLegacy, &hasEncrypted, &keys); err != nil {
		return err
	}
	var missing string
	env := m.cfg.Env
	m.columnKeys = env.columnKeys()
	opens := func(key string) bool {
		plain, err := m.decrypt(key)
		return err == nil && plain != key
	}
	switch {
	case hasLegacy && env.otpSecret == "":
		missing = "OTP_SECRET"
	case len(keys) > 0 && !slices.ContainsFunc(keys, opens), hasEncrypted && (env.primaryKey == "" || env.keySalt == ""):
		missing = primaryKeyName + " and " + keySaltName
	default:
		return nil
	}
	return &Error{fmt.Errorf("the database has secrets that cannot be decrypted without the right %s", missing), "give --env the file that this Mastodon runs with, such as .env.production"}
}
