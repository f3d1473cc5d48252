package sso

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/mail"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// claims is what a provider says about a person.
type claims map[string]json.RawMessage

// text returns a claim as a text. Providers differ in whether they quote numbers and booleans.
func (c claims) text(name string) (s string) {
	if json.Unmarshal(c[name], &s) != nil {
		return string(c[name])
	}
	return s
}

// isTrue reads a boolean claim, in any spelling.
func (c claims) isTrue(name string) bool { return strings.EqualFold(c.text(name), "true") }

// time returns a claim that is a time, or the zero time.
func (c claims) time(name string) time.Time {
	seconds, err := strconv.ParseFloat(c.text(name), 64)
	if err != nil {
		return time.Time{}
	}
	return time.Unix(int64(seconds), 0)
}

// maxClockLag is how far the provider's clock may be behind.
const maxClockLag = time.Hour

// check checks what the library leaves open in an ID token. The nonce shows that it is no older than the flow, so the
// expiry need not be exact.
func (c claims) check(client string, f flow, now time.Time) error {
	switch expiry, party := c.time("exp"), c.text("azp"); {
	case c.text("nonce") != f.Nonce || c.text(schema.SubjectClaim) == "":
		return errors.New("the ID token has no subject, or another nonce")
	case party != "" && party != client:
		return fmt.Errorf("the ID token was issued to the client %.100q", party)
	case !expiry.After(c.time("iat")) || now.Sub(expiry) >= maxClockLag:
		return fmt.Errorf("the ID token expired at %s; check the provider's clock", expiry.UTC().Format(time.RFC3339))
	}
	return nil
}

// authenticated returns when the provider last checked the person's credentials, by our clock. It is zero if that is
// not known, or if the provider was asked to do so again and has not.
func (c claims) authenticated(p schema.Provider, f flow, now time.Time) (none time.Time) {
	at := c.time("auth_time")
	if at.IsZero() && f.Again && p.TrustsPrompt {
		return now
	}
	if issued := c.time("iat"); !at.IsZero() && !issued.IsZero() {
		at = now.Add(min(at.Sub(issued), 0))
	}
	const rounding = 2 * time.Second
	if f.Again && at.Before(f.Began.Add(-rounding)) {
		return none
	}
	return at
}

// userInfo returns the claims of the UserInfo endpoint. The library checks an answer that is signed, but refuses one
// with an unusual type or spelling of a claim.
func (s *Service) userInfo(ctx context.Context, provider *oidc.Provider, token *oauth2.Token) (said claims, _ error) {
	info, err := provider.UserInfo(ctx, oauth2.StaticTokenSource(token))
	if err == nil {
		err = info.Claims(&said)
	} else if s.cfg.GetJSON(ctx, provider.UserInfoEndpoint(), token.AccessToken, &said) == nil {
		err = nil
	}
	return said, err
}

// complete adds the claims of the UserInfo endpoint, since many providers put only the subject in the ID token.
func (c claims) complete(more claims) error {
	if more.text(schema.SubjectClaim) != c.text(schema.SubjectClaim) {
		return errors.New("the user info is about another subject")
	}
	maps.DeleteFunc(more, func(name string, _ json.RawMessage) bool { return more.text(name) == "" })
	if address := more.text("email"); address != "" && address != c.text("email") {
		delete(c, "email_verified")
	}
	maps.Copy(c, more)
	return nil
}

// claimed returns the person with a subject.
func claimed(p schema.Provider, subject string) social.ExternalIdentity {
	issuer := p.LinkIssuer()
	return social.ExternalIdentity{ID: schema.IdentityID(issuer, schema.SubjectClaim, subject), Issuer: issuer}
}

// person leaves out the details that an account cannot have, so that they do not prevent a sign-up.
func (c claims) person(p schema.Provider) social.ExternalIdentity {
	person := claimed(p, c.text(schema.SubjectClaim))
	person.Username = c.username()
	if name := fmt.Sprintf("%.*s", social.MaxDisplayName, c.text("name")); text.Visible(name) && !strings.ContainsFunc(name, unicode.IsControl) {
		person.Name = name
	}
	if address, err := mail.ParseAddress(c.text("email")); err == nil && len(address.Address) <= 254 {
		person.Email = address.Address
		person.EmailVerified = c.isTrue("email_verified") || p.Imported.TrustsEmail && c.text("email_verified") == ""
	}
	if former := p.Imported.Claim; former != "" && c.text(former) != "" && (former != "email" || person.EmailVerified) {
		person.FormerID = schema.IdentityID(person.Issuer, former, c.text(former))
	}
	return person
}

var notInUsername = regexp.MustCompile(`[^a-z0-9_]+`)

func (c claims) username() string {
	name, _, _ := strings.Cut(strings.ToLower(cmp.Or(c.text("preferred_username"), c.text("nickname"))), "@")
	return fmt.Sprintf("%.*s", social.MaxUsername, strings.Trim(notInUsername.ReplaceAllString(name, "_"), "_"))
}
