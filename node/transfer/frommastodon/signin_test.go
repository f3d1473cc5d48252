package frommastodon_test

import (
	"encoding/base64"
	"fmt"
	"testing"

	"grapevine/services/social"
	"grapevine/testnet/signintest"
	"grapevine/testnet/simcluster"
)

func TestIdentitiesAndSecurityKeysCarryOver(t *testing.T) {
	provider := signintest.StartProvider(t, site)
	withCommunity(t, func(f *fixture) {
		ctx, browser, key := f.T.Context(), f.As(simcluster.Visitor, 0), signintest.Key{ID: "an old key", Origin: site}
		f.env += fmt.Sprintf("OIDC_ENABLED=true\nOIDC_ISSUER=%s\nOIDC_CLIENT_ID=%s\nOIDC_CLIENT_SECRET=%s\nOIDC_UID_FIELD=preferred_username\nOIDC_SCOPE=openid,profile,email\n",
			provider.Issuer, provider.ClientID, provider.ClientSecret)
		f.exec(fmt.Sprintf("update identities set provider = 'openid_connect', uid = 'student'; update webauthn_credentials set external_id = '%s', public_key = '%s'",
			base64.RawURLEncoding.EncodeToString([]byte(key.ID)), base64.RawURLEncoding.EncodeToString(key.PublicKey())))
		f.takeOver(oneChunk)

		signOn := func(name string) string {
			return must(browser.FinishSignOn(ctx, provider.LogIn(must(browser.BeginSignOn(ctx, false)), name))).Ticket
		}
		f.Equal("201", f.logIn("sso", signOn("student"), ""))
		f.Equal("", signOn("student+2")) // from then on, only the subject counts
		f.Equal("201", f.logIn("sso", signOn("student"), ""))

		ticket := must(browser.PasskeyTicket(ctx, key.Get(must(browser.PasskeyChallenge(ctx, social.FirstFactor{Username: "keyed", Password: password})))))
		f.Equal("401 201", f.logIn("keyed", password, ""), f.logIn("keyed", password, ticket.Ticket))
	})
}

func TestMembersWhoseWayToLogInIsGoneSetAPassword(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		f.takeOver(oneChunk)
		ctx, browser := f.T.Context(), f.As(simcluster.Visitor, 0)
		f.Equal("401", f.logIn("sso", "the directory's password", ""))
		mail := f.Mailed()
		f.Equal("1 sso@mail.example", len(mail), mail[0].To)
		f.Succeeds(browser.ResetPassword(ctx, mail[0].Code, password))
		given := must(f.Operator().GiveResetCode(ctx, "@keyed", social.StaffReset{ShowCode: true})) // its key is damaged
		f.Succeeds(browser.ResetPassword(ctx, given.Code, password))
		f.Equal("201 201", f.logIn("sso", password, ""), f.logIn("keyed", password, ""))
	})
}
