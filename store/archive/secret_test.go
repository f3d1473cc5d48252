package archive_test

import (
	"bytes"
	"errors"
	"testing"

	"grapevine/store/archive"
)

func secretKey(id string, fill byte) archive.SecretKey {
	return archive.SecretKey{Secret: id, Key: bytes.Repeat([]byte{fill}, 32)}
}

func TestABackupOfASecretOpensOnlyWithItAndNamesIt(t *testing.T) {
	t.Parallel()
	own, other := secretKey("0000000a", 1), secretKey("0000000b", 2)
	_, ageKey := newKey(t)
	m := shared(t, own.Recipients(), 40)
	if s, err := verify(m, ageKey.With(other, own), false); err != nil || s.Blocks != 40 {
		t.Errorf("got %+v, %v", s, err)
	}
	for _, keys := range []archive.Identities{{}, ageKey, ageKey.With(other)} {
		_, err := verify(m, keys, false)
		if needs, ok := errors.AsType[*archive.SecretError](err); !ok || needs.Secret != own.Secret {
			t.Errorf("without the secret: %v", err)
		}
	}
	if _, err := verify(m, ageKey.With(secretKey(own.Secret, 2)), false); err == nil {
		t.Error("the ID of the secret is enough to open it")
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
