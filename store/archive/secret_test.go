package archive_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"grapevine/store/archive"
)

// fakeSecret has an ID, and derives keys that repeat one byte.
type fakeSecret struct {
	id   string
	fill byte
}

func (s fakeSecret) ID() string { return s.id }

func (s fakeSecret) Key(string) []byte { return bytes.Repeat([]byte{s.fill}, 32) }

func secretKey(id string, fill byte) archive.SecretKey { return archive.KeyOf(fakeSecret{id, fill}) }

func TestABackupOfASecretOpensOnlyWithItAndNamesIt(t *testing.T) {
	t.Parallel()
	own, other := secretKey("0000000a", 1), secretKey("0000000b", 2)
	_, ageKey := newKey(t)
	public, err := archive.SecretRecipients("0000000a", own.Public())
	if err != nil {
		t.Fatal(err)
	}
	for _, to := range []archive.Recipients{own.Recipients(), public} {
		m := shared(t, to, 40)
		if s, err := verify(m, ageKey.With(other, own), false); err != nil || s.Blocks != 40 {
			t.Errorf("got %+v, %v", s, err)
		}
		for _, keys := range []archive.Identities{{}, ageKey, ageKey.With(other)} {
			_, err := verify(m, keys, false)
			if needs, ok := errors.AsType[*archive.SecretError](err); !ok || needs.Secret != "0000000a" {
				t.Errorf("without the secret: %v", err)
			}
		}
		if _, err := verify(m, ageKey.With(secretKey("0000000a", 2)), false); err == nil {
			t.Error("the ID of the secret is enough to open it")
		}
	}
}

func TestTheKeyOfASecretIsAnOrdinaryAgeKey(t *testing.T) {
	t.Parallel()
	key := secretKey("0000000a", 0xa7)
	identities, err := archive.ParseIdentities(strings.NewReader(key.Private()))
	if err != nil {
		t.Fatal(err)
	}
	if s, err := verify(shared(t, key.Recipients(), 3), identities, false); err != nil || s.Blocks != 3 {
		t.Errorf("got %+v, %v", s, err)
	}
}

func TestNoSecretOpensABackupForAgeKeys(t *testing.T) {
	t.Parallel()
	to, _ := newKey(t)
	_, err := verify(shared(t, to, 1), archive.Identities{}.With(secretKey("0000000a", 1)), false)
	if !errors.Is(err, archive.ErrEncrypted) || errors.As(err, new(*archive.SecretError)) {
		t.Errorf("got %v", err)
	}
}
