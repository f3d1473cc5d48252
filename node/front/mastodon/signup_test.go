package mastodon_test

import (
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
)

// newcomer returns an app with its own token, which can sign up.
func newcomer(t *testing.T, c *cluster) *app {
	t.Helper()
	a := &app{t: t, cluster: c}
	registered := a.post("/api/v1/apps", object{"client_name": "x", "redirect_uris": "app://back", "scopes": "read write"})
	a.token = a.post("/oauth/token", object{
		"grant_type": "client_credentials", "client_id": registered.at("client_id"), "client_secret": registered.at("client_secret"), "scope": "read write",
	}).at("access_token")
	return a
}

func TestSignUpErrorsHaveDetailsForEachField(t *testing.T) {
	t.Parallel()
	ada, phone := signUp(t, "ada"), newcomer(t, sharedCluster(t))
	phone.try("POST", "/api/v1/accounts", object{"username": "", "email": "", "password": "", "locale": "hello"}).is(422).has(
		"details.username.*.error", "ERR_BLANK", "details.email.*.error", "ERR_BLANK ERR_INVALID", "details.password.*.error", "ERR_BLANK",
		"details.agreement.*.error", "ERR_ACCEPTED", "details.locale", nil)
	phone.try("POST", "/api/v1/accounts", object{"username": "admin", "email": "x", "password": "short", "agreement": true}).is(422).has(
		"details.username.*.error", "ERR_RESERVED", "details.email.*.error", "ERR_INVALID", "details.password.*.error", "ERR_TOO_SHORT")
	for _, c := range []struct{ field, value, code string }{
		{"username", ada.name, "ERR_TAKEN"}, {"username", "a b", "ERR_INVALID"}, {"username", strings.Repeat("a", 33), "ERR_TOO_LONG"},
		{"locale", "no language", "ERR_INCLUSION"}, {"date_of_birth", "yesterday", "ERR_INVALID"},
	} {
		form := object{"username": "new" + ada.name, "email": "a@example.org", "password": password, "agreement": true}
		form[c.field] = c.value
		phone.try("POST", "/api/v1/accounts", form).is(422).has("details."+c.field+".*.error", c.code)
	}
}

func TestAnApplicantCanResendTheConfirmationWhileItWaits(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	defer c.close()
	operator := client.New(c.url(), client.WithToken(config.Secret{1}.OperatorToken()))
	must(operator.ChangeSettings(t.Context(), social.SettingsPatch{SignUp: new(social.SignUpApproval)}))
	phone := newcomer(t, c)
	const resend = "/api/v1/emails/confirmations"
	phone.try("POST", resend, nil).is(401)
	phone.token = phone.post("/api/v1/accounts", object{
		"username": "eve", "email": "eve@example.org", "password": password, "agreement": true, "locale": "de", "date_of_birth": "2000-01-01T00:00:00.000Z",
	}).at("access_token")
	phone.try("GET", accounts+"verify_credentials", nil).is(403)
	phone.post(resend, object{})
	phone.post(resend, object{"email": "eve@example.com"})
	if got := phone.get("/api/v1/emails/check_confirmation"); string(got.body) != "false" {
		t.Errorf("the address is confirmed: %s", got.body)
	}

	eve := must(operator.Reports(t.Context(), social.ReportOpen, social.PageRequest{})).Items[0].User
	must(operator.Moderate(t.Context(), social.NewAction{Action: social.ActApprove, User: eve}))
	phone.await(accounts+"verify_credentials", "source.language", "de")
}
