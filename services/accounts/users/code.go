package users

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/oklog/ulid/v2"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/store"
)

// A code is sent by mail, or issued by a moderator. It contains an account id, its purpose, its
// expiry, and a signature over these and the credentials that it changes. So creating one writes
// nothing, any node can verify it, and using it invalidates it.

// purpose is the operation that a code authorizes.
type purpose byte

const (
	purposeConfirm    purpose = iota + 1 // confirms an e-mail address
	purposeReset                         // resets the password
	purposeUnlock                        // like purposeStaffReset, and removes the second factor
	purposeStaffReset                    // resets the password, with a code that staff have issued
)

func (p purpose) isStaffs() bool { return p == purposeUnlock || p == purposeStaffReset }

// The parts of a code, in bytes.
const (
	codeUser      = 16
	codeSigned    = codeUser + 1 + 4
	codeSignature = 14
)

var codeDigits = base32.StdEncoding.WithPadding(base32.NoPadding)

func (s *Service) newCode(a account, p purpose, expires time.Time) string {
	user := ulid.MustParse(a.user.ID)
	signed := binary.BigEndian.AppendUint32(append(user[:], byte(p)), uint32(expires.Unix()))
	return codeDigits.EncodeToString(append(signed, signature(s.secrets.Load().Current(), signed, a)...))
}

func signature(secret secrets.Secret, signed []byte, a account) []byte {
	mac := hmac.New(sha256.New, secret.Key("code key v1"))
	mac.Write(fmt.Appendf(nil, "%x %q %q", signed, a.PHC, a.Email))
	if purpose(signed[codeUser]) == purposeConfirm {
		mac.Write([]byte(a.NewEmail))
	} else {
		mac.Write([]byte(a.user.Role)) // after a role change, the issuer may no longer outrank the account
	}
	if purpose(signed[codeUser]).isStaffs() {
		mac.Write([]byte(schema.TextOf(a.credential, schema.FieldIssuer)))
	}
	return mac.Sum(nil)[:codeSignature]
}

var errNoCode = &social.Error{
	Kind: social.NotFound, Code: social.CodeEmailCodeInvalid, Field: "code",
	Detail: "is invalid, used or expired; request a new one",
}

// openCode verifies a code and returns its account and purpose.
func (s *Service) openCode(ctx context.Context, code string) (account, purpose, error) {
	b, err := codeDigits.DecodeString(normalizeCode(code))
	if err != nil || len(b) != codeSigned+codeSignature || s.now().Unix() >= int64(binary.BigEndian.Uint32(b[codeUser+1:])) {
		return account{}, 0, errNoCode
	}
	a, err := s.latest(ctx, ulid.ULID(b[:codeUser]).String())
	signed := func(secret secrets.Secret) bool {
		return hmac.Equal(b[codeSigned:], signature(secret, b[:codeSigned], a))
	}
	if social.KindOf(err) == social.NotFound || err == nil && !slices.ContainsFunc(s.secrets.Load().Accepted(), signed) {
		err = errNoCode
	}
	if err == nil && purpose(b[codeUser]).isStaffs() {
		err = s.checkIssuer(ctx, a)
	}
	return a, purpose(b[codeUser]), err
}

// normalizeCode undoes the changes that people make when they type a code.
func normalizeCode(code string) string {
	return strings.ToUpper(strings.Join(strings.Fields(strings.ReplaceAll(social.FoldName(code), "-", " ")), ""))
}

// useOnce returns a write that fails with store.ErrExists if a secret was used before. at must be
// the same for each use of the secret.
func (s *Service) useOnce(ctx context.Context, user string, at time.Time, secret string) (store.Write, error) {
	ms, err := s.revocation(ctx, user, social.DerivedID(0, at, secret))
	ms[0].If = store.IfAbsent
	return store.Write{Serial: true, Mutations: ms}, err
}

// Security returns the security settings of the authenticated user, whom ref must name.
func (s *Service) Security(ctx context.Context, who social.Identity, ref string) (social.Security, error) {
	a, err := s.ownAccount(ctx, who, ref)
	if err != nil {
		return social.Security{}, err
	}
	keys, err := s.passkeys(ctx, a)
	if err != nil {
		return social.Security{}, err
	}
	isLinked, err := s.isLinked(ctx, a)
	if err != nil {
		return social.Security{}, err
	}
	codes, err := s.rows.Count(ctx, recoveryRows(who.User))
	return social.Security{
		Email: a.Email, Unconfirmed: a.NewEmail, TwoFactor: a.Factor != "", RecoveryCodes: codes, NoPassword: a.PHC == "", Passkeys: len(keys), SingleSignOn: isLinked,
	}, err
}

// updateCredential changes fields of a user's credential, and further rows, on all reachable
// owners.
func (s *Service) updateCredential(ctx context.Context, user string, further []store.Mutation, fields ...store.FieldValue) error {
	w := store.Write{Serial: true, Mutations: append(further, schema.Set(schema.Credential(user), fields...))}
	if _, err := s.rows.Write(ctx, w); err != nil {
		return fmt.Errorf("write credential of %s: %w", user, err)
	}
	return nil
}
