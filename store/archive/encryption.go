package archive

import (
	"bufio"
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"filippo.io/age"

	"grapevine/store"
)

// ageMagic is the beginning of an encrypted file.
const ageMagic = "age-encryption.org/"

// Errors of decryption.
var (
	// ErrEncrypted is returned for an encrypted backup if there is no identity.
	ErrEncrypted = errors.New("archive: the backup is encrypted")
	// ErrIdentity is returned if none of the identities decrypts a backup.
	ErrIdentity = errors.New("archive: the backup is encrypted to another key")
)

// Recipients are the age public keys, or the SecretKey, to which backups are encrypted. The zero value encrypts
// nothing.
type Recipients struct {
	keys   []age.Recipient
	text   string // the keys, sorted
	secret string // the ID of the SecretKey's secret
}

// ParseRecipients parses public keys. Its errors do not quote them, in case one is a private key.
func ParseRecipients(keys []string) (Recipients, error) {
	if len(keys) == 0 {
		return Recipients{}, nil
	}
	var r Recipients
	for i, key := range keys {
		//nolint:staticcheck // operators have X25519 keys, which the replacement refuses
		parsed, err := age.ParseRecipients(strings.NewReader(key))
		if err != nil {
			return Recipients{}, fmt.Errorf("key %d is not an age public key; use the line that starts with age1, which `age-keygen -y FILE` prints", i+1)
		}
		r.keys = append(r.keys, parsed...)
	}
	if _, err := r.encrypt(io.Discard); err != nil {
		return Recipients{}, fmt.Errorf("the keys cannot be used together; use only post-quantum keys, or none: %w", err)
	}
	r.text = strings.Join(slices.Compact(slices.Sorted(slices.Values(keys))), ",")
	return r, nil
}

// Any reports whether backups are encrypted.
func (r Recipients) Any() bool { return len(r.keys) > 0 }

type nopCloser struct{ io.Writer }

func (nopCloser) Close() error { return nil }

// encrypt returns a writer that must be closed. That does not close w.
func (r Recipients) encrypt(w io.Writer) (io.WriteCloser, error) {
	if !r.Any() {
		return nopCloser{w}, nil
	}
	return age.Encrypt(w, r.keys...)
}

// Seal returns a block as it is stored.
func (r Recipients) Seal(block []byte) ([]byte, error) {
	if !r.Any() {
		return block, nil
	}
	sealed := bytes.NewBuffer(make([]byte, 0, len(block)+4<<10))
	w, err := r.encrypt(sealed)
	if err != nil {
		return nil, err
	}
	_, err = w.Write(block)
	err = errors.Join(err, w.Close())
	return sealed.Bytes(), err
}

// Key returns the key under which a block is shared. It depends on the recipients, so a backup
// never uses a block that was encrypted to others, and nobody who lacks the keys can
// recognize a file by the names of its blocks.
func (r Recipients) Key(id store.BlockID) SharedKey {
	mac := hmac.New(sha256.New, []byte("grapevine shared block "+r.text))
	mac.Write(id[:])
	return SharedKey(mac.Sum(nil))
}

// Identities are the keys with which backups are decrypted. The zero value has none.
type Identities struct {
	keys    []age.Identity
	secrets secretKeys
}

// ParseIdentities reads a file that age-keygen wrote.
func ParseIdentities(file io.Reader) (Identities, error) {
	keys, err := age.ParseIdentities(file)
	return Identities{keys: keys}, err
}

// decrypt returns the content of a file, which need not be encrypted.
func (i Identities) decrypt(file io.Reader) (io.Reader, error) {
	source := &input{r: file}
	in := bufio.NewReader(source)
	if magic, _ := in.Peek(len(ageMagic)); string(magic) != ageMagic {
		return in, source.failed
	}
	plain, err := age.Decrypt(in, append(slices.Clip(i.keys), i.secrets)...)
	if needs, ok := errors.AsType[*SecretError](err); ok {
		return nil, needs
	}
	switch isUnmatched := errors.As(err, new(*age.NoIdentityMatchError)); {
	case isUnmatched && len(i.keys) == 0:
		return nil, ErrEncrypted
	case isUnmatched:
		return nil, ErrIdentity
	}
	d := decrypted{plain, source}
	return d, d.explain(err)
}

// unseal reverses Recipients.Seal.
func (i Identities) unseal(block []byte) ([]byte, error) {
	plain, err := i.decrypt(bytes.NewReader(block))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(plain)
}

// decrypted tells damage from errors of the source.
type decrypted struct {
	plain  io.Reader
	source *input
}

// Read implements io.Reader.
func (d decrypted) Read(b []byte) (int, error) {
	n, err := d.plain.Read(b)
	if err == io.EOF {
		return n, err
	}
	return n, d.explain(err)
}

func (d decrypted) explain(err error) error {
	switch {
	case err == nil:
		return nil
	case d.source.failed != nil:
		return d.source.failed
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, io.EOF):
		return damagedf("%w", ErrTruncated)
	}
	return damagedf("%w", err)
}
