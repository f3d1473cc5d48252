package sso

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/mail"
	"regexp"
	"strings"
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

// complete adds the claims of the UserInfo endpoint, since many providers put only the subject in the ID token.
func (c claims) complete(ctx context.Context, provider *oidc.Provider, token *oauth2.Token) error {
	info, err := provider.UserInfo(ctx, oauth2.StaticTokenSource(token))
	if err != nil {
		return err
	}
	if info.Subject != c.text(schema.SubjectClaim) {
		return errors.New("the user info is about another subject")
	}
	if info.Email != "" && info.Email != c.text("email") {
		delete(c, "email_verified")
	}
	return info.Claims(&c)
}

// person leaves out the details that an account cannot have, so that they do not prevent a sign-up.
func (c claims) person(p schema.Provider) social.ExternalIdentity {
	person := social.ExternalIdentity{ID: schema.IdentityID(p.Issuer, schema.SubjectClaim, c.text(schema.SubjectClaim)), Issuer: p.Issuer}
	if name := fmt.Sprintf("%.*s", social.MaxDisplayName, c.text("name")); text.Visible(name) && !strings.ContainsFunc(name, unicode.IsControl) {
		person.Name = name
	}
	if address, err := mail.ParseAddress(c.text("email")); err == nil && len(address.Address) <= 254 {
		person.Email, person.EmailVerified = address.Address, c.text("email_verified") == "true" || p.Imported.TrustsEmail && c["email_verified"] == nil
	}
	if former := p.Imported.Claim; former != "" && c.text(former) != "" && (former != "email" || person.EmailVerified) {
		person.FormerID = schema.IdentityID(p.Issuer, former, c.text(former))
	}
	return person
}

var notInUsername = regexp.MustCompile(`[^a-z0-9_]+`)

func (c claims) username() string {
	name, _, _ := strings.Cut(strings.ToLower(cmp.Or(c.text("preferred_username"), c.text("nickname"))), "@")
	return fmt.Sprintf("%.*s", social.MaxUsername, strings.Trim(notInUsername.ReplaceAllString(name, "_"), "_"))
}
