package users

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"net/url"
	"strings"
	"time"

	"github.com/go-webauthn/webauthn/protocol"
	"github.com/go-webauthn/webauthn/webauthn"
	"golang.org/x/net/idna"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// This file has the two ceremonies of WebAuthn. A challenge is its own encrypted state, so any node can check the answer.

// ceremony is the content of a challenge. User is empty if the passkey is to name the account.
type ceremony struct {
	User, Generation string
	Adds             bool
}

// anyKeyOrder accepts the authenticators and password managers that do not sort the keys of their CBOR maps.
var anyKeyOrder = protocol.WithResponsePolicy(protocol.ResponsePolicy{AllowNonCanonicalKeyOrder: true})

// relyingParty returns the WebAuthn server for the public URL. Without one, or on localhost, it accepts a page at any local origin.
func (s *Service) relyingParty(origin string) (*webauthn.WebAuthn, error) {
	site, err := url.Parse(strings.ToLower(cmp.Or(s.publicURL, "http://localhost")))
	if err != nil {
		return nil, err
	}
	if page, err := url.Parse(origin); err == nil && page.Hostname() == "localhost" && site.Hostname() == "localhost" {
		site = page
	}
	host, _ := idna.ToASCII(site.Hostname())
	party, err := webauthn.New(&webauthn.Config{RPID: host, RPDisplayName: host, RPOrigins: []string{site.Scheme + "://" + strings.Replace(site.Host, site.Hostname(), host, 1)}})
	if err != nil {
		return nil, social.Errorf(social.Conflict,
			"passkeys need a domain name and HTTPS; ask the operator to put them in --public-url")
	}
	return party, nil
}

func (s *Service) challenge(c ceremony) []byte {
	b, _ := base64.RawURLEncoding.DecodeString(s.ceremonies.Seal(c, s.now().Add(TicketLife)))
	return b
}

// keyHolder implements webauthn.User.
type keyHolder struct {
	social.User
	handle []byte
	keys   []webauthn.Credential
}

func (h keyHolder) WebAuthnID() []byte                         { return h.handle }
func (h keyHolder) WebAuthnName() string                       { return h.Username }
func (h keyHolder) WebAuthnDisplayName() string                { return h.DisplayName }
func (h keyHolder) WebAuthnCredentials() []webauthn.Credential { return h.keys }

func holderOf(a account, keys ...passkey) keyHolder {
	h := keyHolder{User: a.user, handle: []byte(a.user.ID)}
	for _, k := range keys {
		c := webauthn.Credential{ID: k.CredentialID, PublicKey: k.PublicKey}
		c.Authenticator.SignCount = schema.SignCountOf(k.Row)
		for _, t := range k.Transports {
			c.Transport = append(c.Transport, protocol.AuthenticatorTransport(t))
		}
		h.keys = append(h.keys, c)
	}
	return h
}

// PasskeyOptions begins to add a passkey for the authenticated user, whom ref must name.
func (s *Service) PasskeyOptions(ctx context.Context, who social.Identity, ref, password string) (none social.WebAuthnOptions, _ error) {
	a, err := s.reauthenticate(ctx, who, ref, "password", password)
	if err != nil {
		return none, err
	}
	keys, err := s.passkeys(ctx, a)
	if err != nil || len(keys) >= social.MaxPasskeys {
		return none, cmp.Or(err, error(errTooManyPasskeys))
	}
	party, err := s.relyingParty("")
	if err != nil {
		return none, err
	}
	options, _, err := party.BeginRegistration(holderOf(a, keys...),
		webauthn.WithAuthenticatorSelection(protocol.AuthenticatorSelection{ResidentKey: protocol.ResidentKeyRequirementPreferred, UserVerification: protocol.VerificationPreferred}))
	if err != nil {
		return none, err
	}
	options.Response.Challenge = s.challenge(ceremony{User: a.user.ID, Generation: a.Generation, Adds: true})
	return social.WebAuthnOptions{PublicKey: options.Response}, nil
}

// maxPasskeyBytes limits the row of a passkey.
const maxPasskeyBytes = 8 << 10

// register checks the answer to PasskeyOptions. It returns the mutation that adds the passkey, and the challenge.
func (s *Service) register(a account, n social.NewPasskey) (put store.Mutation, challenge string, _ error) {
	answer, err := protocol.ParseCredentialCreationResponseBytes(schema.Document(n.Credential), anyKeyOrder)
	if err != nil {
		return put, "", social.InvalidField("credential", "must be the result of navigator.credentials.create, in JSON")
	}
	page := answer.Response.CollectedClientData
	if c, _ := s.ceremonies.Open(page.Challenge, s.now()); c != (ceremony{User: a.user.ID, Generation: a.Generation, Adds: true}) {
		return put, "", errStaleOptions
	}
	party, err := s.relyingParty(page.Origin)
	if err != nil {
		return put, "", err
	}
	holder := holderOf(a)
	c, err := party.CreateCredential(holder, webauthn.SessionData{Challenge: page.Challenge, UserID: holder.handle, CredParams: webauthn.CredentialParametersDefault()}, answer)
	if err != nil {
		return put, "", social.InvalidField("credential", "is not valid for %s (%.100s); create it there", party.Config.RPID, err)
	}
	record := schema.PasskeyRecord{
		Name: n.Name, CreatedAt: s.now().UTC().Truncate(time.Second), CredentialID: c.ID, PublicKey: c.PublicKey, VerifiesUser: c.Flags.UserVerified, BackupEligible: c.Flags.BackupEligible,
	}
	for _, t := range c.Transport {
		record.Transports = append(record.Transports, string(t))
	}
	if put = record.Put(a.user.ID, c.Authenticator.SignCount, a.authorized()); len(put.Value) > maxPasskeyBytes {
		return put, "", social.InvalidField("credential", "is too large; use another authenticator")
	}
	return put, page.Challenge, nil
}

var errStaleOptions = social.InvalidField("credential", "answers options that have expired or were used; start again")

// PasskeyChallenge begins to authenticate with a passkey. Only who knows an account's password learns of its keys.
func (s *Service) PasskeyChallenge(ctx context.Context, first social.FirstFactor) (none social.WebAuthnOptions, _ error) {
	party, err := s.relyingParty("")
	if err != nil {
		return none, err
	}
	options, _, err := party.BeginDiscoverableLogin(webauthn.WithChallenge(s.challenge(ceremony{})), webauthn.WithUserVerification(protocol.VerificationRequired))
	if err != nil {
		return none, err
	}
	if first == (social.FirstFactor{}) {
		return social.WebAuthnOptions{PublicKey: options.Response}, nil
	}
	a, err := s.enter(ctx, first.Username, first.Password, attempt{intent: toListKeys})
	if err != nil {
		return none, err
	}
	return s.SecondFactorChallenge(ctx, social.Identity{User: a.user.ID})
}

// SecondFactorChallenge is PasskeyChallenge for the account that CheckPassword has returned. It fails with NotFound if that has no passkey.
func (s *Service) SecondFactorChallenge(ctx context.Context, who social.Identity) (none social.WebAuthnOptions, _ error) {
	a, err := s.latest(ctx, who.User)
	if err != nil {
		return none, err
	}
	keys, err := s.passkeys(ctx, a)
	if err != nil || len(keys) == 0 {
		return none, cmp.Or(err, error(social.Errorf(social.NotFound, "the account has no passkey; enter a code")))
	}
	party, err := s.relyingParty("")
	if err != nil {
		return none, err
	}
	options, _, err := party.BeginLogin(holderOf(a, keys...), webauthn.WithChallenge(s.challenge(ceremony{User: a.user.ID})), webauthn.WithUserVerification(protocol.VerificationDiscouraged))
	if err != nil {
		return none, err
	}
	return social.WebAuthnOptions{PublicKey: options.Response}, nil
}

var errPasskey = &social.Error{
	Kind: social.Unauthenticated, Code: social.CodePasskeyRejected, Field: "credential",
	Detail: "is not a passkey that logs in here by itself; log in with your password",
}

// PasskeyTicket checks the answer to a PasskeyChallenge.
func (s *Service) PasskeyTicket(ctx context.Context, r social.WebAuthnResponse) (none social.Ticket, _ error) {
	answer, err := protocol.ParseCredentialRequestResponseBytes(schema.Document(r.Credential), anyKeyOrder)
	if err != nil {
		return none, social.InvalidField("credential", "must be the result of navigator.credentials.get, in JSON")
	}
	challenge, data := answer.Response.CollectedClientData.Challenge, answer.Response.AuthenticatorData
	c, ok := s.ceremonies.Open(challenge, s.now())
	if !ok || c.Adds {
		return none, errReplayed
	}
	a, key, err := s.findPasskey(ctx, cmp.Or(c.User, string(answer.Response.UserHandle)), answer.RawID)
	if err == nil {
		err = s.verifyAssertion(a, key, answer)
	}
	if err != nil {
		return none, err
	}
	m := bySecurityKey
	if c.User == "" {
		if m = byPasskey; !data.Flags.HasUserVerified() || !key.shown(a).Passwordless {
			return none, errPasskey
		}
	}
	err = s.spend(ctx, a, challenge, schema.Set(key.Key, schema.SignCount(data.Counter), schema.Time(schema.FieldPasskeyUsed, s.now())))
	if errors.Is(err, store.ErrNotFound) {
		err = errPasskey
	}
	if err != nil {
		return none, err
	}
	return s.newTicket(a, m, s.now()), nil
}

func (s *Service) findPasskey(ctx context.Context, user string, credentialID []byte) (a account, none passkey, err error) {
	if _, ok := social.SlotOf(user); !ok {
		return a, none, errPasskey
	}
	if a, err = s.latest(ctx, user); err != nil && social.KindOf(err) != social.NotFound {
		return a, none, err
	}
	keys, err := s.passkeys(ctx, a)
	for _, k := range keys {
		if bytes.Equal(k.CredentialID, credentialID) {
			return a, k, nil
		}
	}
	return a, none, cmp.Or(err, error(errPasskey))
}

func (s *Service) verifyAssertion(a account, key passkey, answer *protocol.ParsedCredentialAssertionData) error {
	page, holder := answer.Response.CollectedClientData, holderOf(a, key)
	party, err := s.relyingParty(page.Origin)
	if err != nil {
		return err
	}
	// WebAuthn says that this flag never changes, but password managers have changed it. Nothing here depends on it.
	holder.keys[0].Flags.BackupEligible = answer.Response.AuthenticatorData.Flags.HasBackupEligible()
	if key.IsImported {
		holder.handle = answer.Response.UserHandle
	}
	c, err := party.ValidateLogin(holder, webauthn.SessionData{Challenge: page.Challenge, UserID: holder.handle}, answer)
	switch {
	case err != nil:
		return errPasskey
	case c.Authenticator.CloneWarning:
		return errReplayed
	}
	return nil
}
