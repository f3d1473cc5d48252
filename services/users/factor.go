package users

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"image/png"
	"slices"
	"strings"
	"time"

	"github.com/pquerna/otp"
	"github.com/pquerna/otp/totp"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	period        = 30 * time.Second // of the codes of an authenticator
	recoveryCodes = 10
	qrPixels      = 256
)

// Enrol returns a secret for the authenticator of who, whom ref must name. It counts once
// EnableTwoFactor has seen a code of it.
func (s *Service) Enrol(ctx context.Context, who social.Identity, ref, password string) (social.Enrolment, error) {
	a, err := s.proven(ctx, who, ref, "password", password)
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
		s.secure(ctx, who.User, nil, schema.Text(schema.FieldNewFactor, key.Secret()))
}

// EnableTwoFactor makes log-ins need a code for the secret of Enrol, given one. It returns recovery
// codes, each of which stands in for a code once. Earlier ones end.
func (s *Service) EnableTwoFactor(ctx context.Context, who social.Identity, ref, code string) ([]string, error) {
	a, err := s.ownAccount(ctx, who, ref)
	if err != nil {
		return nil, err
	}
	if a.NewFactor == "" {
		return nil, social.Errorf(social.Conflict, "get a secret first, with POST /v1/users/me/two-factor")
	}
	reset, err := s.takeAttempt(ctx, who.User, forEnrolment)
	if err != nil {
		return nil, err
	}
	step, ok := s.shownAt(a.NewFactor, code)
	if !ok {
		return nil, errNotShown
	}
	ended, err := s.endedCodes(ctx, who.User)
	if err != nil {
		return nil, err
	}
	spent, err := s.spending(ctx, who.User, step, a.NewFactor)
	if err != nil {
		return nil, err
	}
	ms := slices.Concat(spent.Mutations, reset, ended)
	codes := make([]string, recoveryCodes)
	for i := range codes {
		r := strings.ToLower(rand.Text())
		codes[i] = r[:4] + "-" + r[4:8] + "-" + r[8:12] + "-" + r[12:16]
		ms = append(ms, store.Mutation{Key: schema.RecoveryCode(who.User, typed(codes[i])), Op: store.Put})
	}
	err = s.secure(ctx, who.User, ms, schema.Text(schema.FieldFactor, a.NewFactor), schema.Text(schema.FieldNewFactor, ""), schema.Time(schema.FieldFactorUsed, step))
	if errors.Is(err, store.ErrExists) {
		err = errNotShown // a parallel request has used it
	}
	return codes, err
}

var errNotShown = &social.Error{Kind: social.Forbidden, Field: "code", Detail: "does not match the authenticator app; check the clock on its device"}

// DisableTwoFactor makes the password enough again.
func (s *Service) DisableTwoFactor(ctx context.Context, who social.Identity, ref, password string) error {
	if _, err := s.proven(ctx, who, ref, "password", password); err != nil {
		return err
	}
	ms, err := s.endedCodes(ctx, who.User)
	if err != nil {
		return err
	}
	return s.secure(ctx, who.User, ms, schema.Text(schema.FieldFactor, ""), schema.Text(schema.FieldNewFactor, ""))
}

// recoveryRows selects a user's recovery codes. Each side of a split may have made a set.
func recoveryRows(user string) store.Range {
	return schema.Of(schema.FamilyRecoveryCode, user, "", false, 10*recoveryCodes)
}

// endedCodes returns the removals of a user's recovery codes.
func (s *Service) endedCodes(ctx context.Context, user string) (ms []store.Mutation, _ error) {
	entries, err := s.rows.Scan(ctx, recoveryRows(user))
	if err != nil {
		return nil, fmt.Errorf("read recovery codes: %w", err)
	}
	for _, e := range entries {
		ms = append(ms, store.Mutation{Key: e.Key, Op: store.Remove})
	}
	return ms, nil
}

// shownAt returns the period in which an authenticator shows a code: this one, or one beside it.
func (s *Service) shownAt(secret, code string) (time.Time, bool) {
	for _, off := range []time.Duration{0, -period, period} {
		at := s.now().Truncate(period).Add(off)
		if ok, _ := totp.ValidateCustom(typed(code), secret, at, totp.ValidateOpts{Digits: otp.DigitsSix}); ok {
			return at, true
		}
	}
	return time.Time{}, false
}

// second checks and uses up the second factor of an account that has one. The caller has checked
// the password, so nobody without it can use up the owner's attempts.
func (s *Service) second(ctx context.Context, a account, code string) (err error) {
	if a.Factor == "" {
		return nil
	}
	if code == "" {
		return &social.Error{Kind: social.Unauthenticated, Field: "code", Detail: "is required: enter the code from your authenticator app, or a recovery code"}
	}
	reset, err := s.takeAttempt(ctx, a.user.ID, forLogIn)
	if err != nil {
		return err
	}
	w, err := s.usingCode(ctx, a.user.ID, code)
	if err != nil {
		return err
	}
	w.Mutations = append(w.Mutations, reset...)
	if _, err = s.rows.Write(ctx, w); errors.Is(err, store.ErrExists) || errors.Is(err, store.ErrNotFound) {
		return &social.Error{Kind: social.Unauthenticated, Field: "code", Detail: "is wrong or already used; wait for the next code"}
	}
	return err
}

// usingCode returns the write that uses up a code. Its conditions fail unless that is a recovery
// code of the user, or a code of the authenticator that is newer than all that were accepted
// (RFC 6238, 5.2).
func (s *Service) usingCode(ctx context.Context, user, code string) (store.Write, error) {
	a, err := s.latest(ctx, user)
	if err != nil {
		return store.Write{}, err
	}
	step, ok := s.shownAt(a.Factor, code)
	if !ok || a.Factor == "" || !step.After(a.FactorUsed) {
		return store.Write{Serial: true, Mutations: []store.Mutation{{Key: schema.RecoveryCode(user, typed(code)), Op: store.Remove, If: store.IfExists}}}, nil
	}
	w, err := s.spending(ctx, user, step, a.Factor) // of parallel requests with the code, one succeeds
	w.Mutations = append(w.Mutations, schema.Set(schema.Credential(user), schema.Time(schema.FieldFactorUsed, step)))
	return w, err
}
