package users

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"image/png"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/pquerna/otp"
	"github.com/pquerna/otp/totp"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	period        = 30 * time.Second // lifetime of an authenticator's code
	recoveryCodes = 10
	qrPixels      = 256
)

// Enrol returns an authenticator secret for the authenticated user, whom ref must name. It takes
// effect once EnableTwoFactor has verified a code for it.
func (s *Service) Enrol(ctx context.Context, who social.Identity, ref, password string) (social.Enrolment, error) {
	a, err := s.reauthenticate(ctx, who, ref, "password", password)
	if err != nil {
		return social.Enrolment{}, err
	}
	key, err := totp.Generate(totp.GenerateOpts{Issuer: "Grapevine", AccountName: a.user.Username})
	if err != nil {
		return social.Enrolment{}, fmt.Errorf("create a secret: %w", err)
	}
	var qr bytes.Buffer
	picture, err := key.Image(qrPixels, qrPixels)
	if err == nil {
		err = png.Encode(&qr, picture)
	}
	if err != nil {
		return social.Enrolment{}, fmt.Errorf("generate a secret: %w", err)
	}
	return social.Enrolment{Secret: key.Secret(), URI: key.URL(), QR: qr.Bytes()},
		s.updateCredential(ctx, who.User, nil, schema.Text(schema.FieldNewFactor, s.sealFactor(who.User, key.Secret())))
}

// EnableTwoFactor verifies a code for the secret from Enrol, and then requires such a code at
// login. It returns recovery codes, each of which can replace a code once. Earlier recovery codes
// are invalidated.
func (s *Service) EnableTwoFactor(ctx context.Context, who social.Identity, ref, code string) ([]string, error) {
	a, err := s.ownAccount(ctx, who, ref)
	if err != nil {
		return nil, err
	}
	secret, err := s.openFactor(who.User, a.NewFactor)
	if secret == "" || err != nil {
		return nil, social.Errorf(social.Conflict, "get a secret first, with POST /v1/users/me/two-factor")
	}
	reset, err := s.takeAttempt(ctx, who.User, forEnrolment)
	if err != nil {
		return nil, err
	}
	step, ok := s.matchPeriod(secret, code)
	if !ok {
		return nil, errWrongCode
	}
	spent, err := s.useOnce(ctx, who.User, step, secret)
	if err != nil {
		return nil, err
	}
	var codes []string
	err = txn.RunSerial(ctx, who.User, func(tx context.Context) (err error) {
		var ms []store.Mutation
		if codes, ms, err = s.newRecoveryCodes(tx, who.User); err != nil {
			return err
		}
		return s.updateCredential(tx, who.User, slices.Concat(spent.Mutations, reset, ms),
			schema.Text(schema.FieldFactor, s.sealFactor(who.User, secret)), schema.Text(schema.FieldNewFactor, ""), schema.Time(schema.FieldFactorUsed, step))
	})
	if errors.Is(err, store.ErrExists) {
		err = errWrongCode // a parallel request has used it
	}
	return codes, s.alert(ctx, a, alertFactor, err)
}

var errWrongCode = &social.Error{
	Kind: social.Forbidden, Code: social.CodeWrongSecondFactor, Field: "code",
	Detail: "does not match the authenticator app; check the clock on its device",
}

var errLostFactor = &social.Error{
	Kind: social.Unauthenticated, Code: social.CodeRecoveryCodeRequired, Field: "code",
	Detail: "must be a recovery code, because the server can no longer check those of your authenticator app; if you have none, ask an admin to reset your account",
}

// DisableTwoFactor removes the authenticator app. The recovery codes stay while there are passkeys.
func (s *Service) DisableTwoFactor(ctx context.Context, who social.Identity, ref, password string) error {
	a, err := s.reauthenticate(ctx, who, ref, "password", password)
	if err != nil {
		return err
	}
	err = txn.RunSerial(ctx, who.User, func(tx context.Context) error {
		var ms []store.Mutation
		keys, err := s.passkeys(tx, a)
		if err == nil && len(keys) == 0 {
			ms, err = s.recoveryRemovals(tx, who.User)
		}
		if err != nil {
			return err
		}
		return s.updateCredential(tx, who.User, ms, schema.Text(schema.FieldFactor, ""), schema.Text(schema.FieldNewFactor, ""))
	})
	if a.Factor == "" {
		return err
	}
	return s.alert(ctx, a, alertFactorOff, err)
}

// newRecoveryCodes returns recovery codes, and the mutations that replace a user's with them.
func (s *Service) newRecoveryCodes(ctx context.Context, user string) ([]string, []store.Mutation, error) {
	ms, err := s.recoveryRemovals(ctx, user)
	codes := make([]string, recoveryCodes)
	for i := range codes {
		r := strings.ToLower(rand.Text())
		codes[i] = r[:4] + "-" + r[4:8] + "-" + r[8:12] + "-" + r[12:16]
		ms = append(ms, store.Mutation{Key: schema.RecoveryCode(user, normalizeCode(codes[i])), Op: store.Put})
	}
	return codes, ms, err
}

// recoveryRows selects a user's recovery codes. Each side of a network split may have created a
// set.
func recoveryRows(user string) store.Range {
	return schema.Of(schema.FamilyRecoveryCode, user, "", false, 10*recoveryCodes)
}

// recoveryRemovals returns the mutations that remove a user's recovery codes.
func (s *Service) recoveryRemovals(ctx context.Context, user string) (ms []store.Mutation, _ error) {
	entries, err := s.rows.Scan(ctx, recoveryRows(user))
	if err != nil {
		return nil, fmt.Errorf("read recovery codes: %w", err)
	}
	for _, e := range entries {
		ms = append(ms, store.Mutation{Key: e.Key, Op: store.Remove})
	}
	return ms, nil
}

// matchPeriod returns the period for which a code is valid: the current one or an adjacent one.
func (s *Service) matchPeriod(secret, code string) (time.Time, bool) {
	for _, off := range []time.Duration{0, -period, period} {
		at := s.now().Truncate(period).Add(off)
		if ok, _ := totp.ValidateCustom(normalizeCode(code), secret, at, totp.ValidateOpts{Digits: otp.DigitsSix}); ok {
			return at, true
		}
	}
	return time.Time{}, false
}

// checkSecondFactor verifies and consumes a second-factor code, if the account needs one. The
// caller has checked the password, so nobody without it can use up the owner's attempts.
func (s *Service) checkSecondFactor(ctx context.Context, a account, code string) (err error) {
	switch keys, err := s.passkeys(ctx, a); {
	case err != nil, a.Factor == "" && len(keys) == 0, a.proof.method == byPasskey:
		return err
	case s.proofOf(a, code).method.replacesCode():
		return s.spend(ctx, a, "code "+code)
	case code == "" && len(keys) > 0:
		return &social.Error{
			Kind: social.Unauthenticated, Code: social.CodeSecondFactorRequired, Field: "code",
			Params: social.ErrorParams{Passkey: true},
			Detail: "is required: use a passkey in a browser, or enter a two-factor code or a recovery code",
		}
	case code == "":
		return &social.Error{
			Kind: social.Unauthenticated, Code: social.CodeSecondFactorRequired, Field: "code",
			Detail: "is required: enter the code from your authenticator app, or a recovery code",
		}
	}
	reset, err := s.takeAttempt(ctx, a.user.ID, forLogIn)
	if err != nil {
		return err
	}
	w, err := s.consumeCode(ctx, a.user.ID, code)
	if err != nil {
		return err
	}
	w.Mutations = append(w.Mutations, reset...)
	if _, err = s.rows.Write(ctx, w); errors.Is(err, store.ErrExists) || errors.Is(err, store.ErrNotFound) {
		if _, err := s.openFactor(a.user.ID, a.Factor); err != nil {
			return errLostFactor
		}
		return &social.Error{
			Kind: social.Unauthenticated, Code: social.CodeWrongSecondFactor, Field: "code",
			Detail: "is wrong or already used; wait for the next code",
		}
	}
	return err
}

// consumeCode returns the write that consumes a code. Its conditions fail unless the code is one of
// the user's recovery codes, or an authenticator code newer than all accepted ones (RFC 6238, 5.2).
func (s *Service) consumeCode(ctx context.Context, user, code string) (store.Write, error) {
	a, err := s.latest(ctx, user)
	if err != nil {
		return store.Write{}, err
	}
	secret, _ := s.openFactor(user, a.Factor) // without it, only recovery codes work
	step, ok := s.matchPeriod(secret, code)
	if !ok || secret == "" || !step.After(a.FactorUsed) {
		key, err := s.recoveryCode(ctx, user, code)
		return store.Write{Serial: true, Mutations: []store.Mutation{{Key: key, Op: store.Remove, If: store.IfExists}}}, err
	}
	w, err := s.useOnce(ctx, user, step, secret) // only one of concurrent requests with the code succeeds
	w.Mutations = append(w.Mutations, schema.Set(schema.Credential(user), schema.Time(schema.FieldFactorUsed, step)))
	return w, err
}

// hashedCode matches the recovery codes of Mastodon, of which only bcrypt hashes are known.
var hashedCode = regexp.MustCompile(`^[0-9a-f]{16}$`)

// recoveryCode returns the key that a recovery code has if it is one of the user's. The row of an imported one has its hash.
func (s *Service) recoveryCode(ctx context.Context, user, code string) (store.Key, error) {
	code = normalizeCode(code)
	key, lower := schema.RecoveryCode(user, code), strings.ToLower(code)
	if !hashedCode.MatchString(lower) {
		return key, nil
	}
	entries, err := s.rows.Scan(ctx, recoveryRows(user))
	if err != nil {
		return key, fmt.Errorf("read recovery codes: %w", err)
	}
	for _, e := range entries {
		if last, _ := e.Row.Last(); isBcrypt(string(last.Value)) {
			if ok, err := s.passwords.matches(ctx, lower, string(last.Value)); ok || err != nil {
				return e.Key, err
			}
		}
	}
	return key, nil
}

// sealedFactor is the prefix of an encrypted secret. A plain one is in base 32, and cannot have it.
const sealedFactor = "1."

// sealFactor returns the stored form of an authenticator's secret.
func (s *Service) sealFactor(user, secret string) string {
	return sealedFactor + base64.RawURLEncoding.EncodeToString(s.factors.Seal([]byte(secret), user))
}

// openFactor reverses sealFactor. It fails after a restore with another cluster secret.
func (s *Service) openFactor(user, stored string) (string, error) {
	encoded, isSealed := strings.CutPrefix(stored, sealedFactor)
	if !isSealed {
		return stored, nil
	}
	sealed, _ := base64.RawURLEncoding.DecodeString(encoded) // what is malformed does not open
	secret, err := s.factors.Open(sealed, user)
	return string(secret), err
}
