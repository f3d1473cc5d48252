package frommastodon

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
)

// Env is what a takeover needs of Mastodon's environment.
type Env struct {
	Domain       string // of its URLs
	handleDomain string
	pushKey      []byte
	provider     schema.Provider // zero without OpenID Connect

	otpSecret, primaryKey, keySalt string

	isLimited, signsFetches bool
	all                     variables
}

// maxEnv is the maximum size of an environment file, in bytes.
const maxEnv = 1 << 20

// limitedModes are the two names of the variable that closes a server.
var limitedModes = []string{"LIMITED_FEDERATION_MODE", "WHITELIST_MODE"}

// switches returns the variables that restrict something if they are true.
func switches() []string {
	all := []string{"AUTHORIZED_FETCH"}
	for _, r := range restrictions {
		all = append(all, r.on...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// neededVariables returns those that decide what a takeover does. No other can make it fail.
func neededVariables() []string {
	all := append(switches(), "LOCAL_DOMAIN", "WEB_DOMAIN", "VAPID_PRIVATE_KEY", "OTP_SECRET", primaryKeyName, keySaltName, "S3_KEY_PREFIX")
	for _, r := range restrictions {
		all = append(all, r.set...)
	}
	return all
}

// ParseEnv reads a file such as .env.production. If a value that is needed cannot be resolved, it returns an Error with the line.
func ParseEnv(r io.Reader) (e Env, _ error) {
	file, err := io.ReadAll(io.LimitReader(text.ToUTF8(r), maxEnv+1))
	if err != nil {
		return e, err
	}
	if len(file) > maxEnv {
		return e, errors.New("is larger than 1 MiB")
	}
	e.all = parseDotenv(string(file))
	needed := neededVariables()
	if e.isOn("OIDC_ENABLED") {
		needed, e.provider = append(needed, "OIDC_ISSUER", "OIDC_CLIENT_ID", "OIDC_CLIENT_SECRET", "OIDC_UID_FIELD"), e.readProvider()
	}
	for _, name := range needed {
		if v := e.all[name]; v.problem != "" {
			return e, &Error{
				fmt.Errorf("line %d: %s %s", v.line, name, v.problem),
				fmt.Sprintf("in a copy of the file, write that line as %s='VALUE', with the value that Mastodon runs with", name),
			}
		}
	}
	var ok bool
	if e.handleDomain, ok = text.Domain(e.value("LOCAL_DOMAIN")); !ok {
		return e, errors.New("has no line LOCAL_DOMAIN=DOMAIN")
	}
	if e.Domain, ok = text.Domain(cmp.Or(e.value("WEB_DOMAIN"), e.handleDomain)); !ok {
		return e, fmt.Errorf("has a WEB_DOMAIN that is no domain: %.80q", e.value("WEB_DOMAIN"))
	}
	if key := e.value("VAPID_PRIVATE_KEY"); key != "" {
		raw, err := fromBase64(key)
		if err != nil || len(raw) > 32 {
			return e, errors.New("has a VAPID_PRIVATE_KEY that is not 32 bytes in Base64")
		}
		e.pushKey = append(make([]byte, 32-len(raw)), raw...) // Mastodon leaves out leading zeros
	}
	e.otpSecret, e.primaryKey, e.keySalt = e.value("OTP_SECRET"), e.value(primaryKeyName), e.value(keySaltName)
	e.isLimited, e.signsFetches = slices.ContainsFunc(limitedModes, e.isOn), e.isOn("AUTHORIZED_FETCH")
	return e, nil
}

const primaryKeyName, keySaltName = "ACTIVE_RECORD_ENCRYPTION_PRIMARY_KEY", "ACTIVE_RECORD_ENCRYPTION_KEY_DERIVATION_SALT"

func (e Env) isOn(name string) bool { return e.value(name) == "true" }

func (e Env) value(name string) string { return e.all[name].value }

// fromBase64 decodes either alphabet, with or without padding.
func fromBase64(s string) ([]byte, error) {
	return base64.RawURLEncoding.DecodeString(strings.NewReplacer("+", "-", "/", "_", "=", "").Replace(s))
}

// otherSignOns are the variables of the ways to log in that do not exist here.
var otherSignOns = []string{"LDAP_ENABLED", "PAM_ENABLED", "SAML_ENABLED", "CAS_ENABLED"}

func (e Env) readProvider() (p schema.Provider) {
	issuer, err := url.Parse(e.value("OIDC_ISSUER"))
	if err != nil || issuer.Host == "" || e.value("OIDC_CLIENT_ID") == "" {
		return p
	}
	p.Issuer, p.ClientID, p.ClientSecret = e.value("OIDC_ISSUER"), e.value("OIDC_CLIENT_ID"), e.value("OIDC_CLIENT_SECRET")
	p.Name, p.Scope = e.value("OIDC_DISPLAY_NAME"), strings.ReplaceAll(e.value("OIDC_SCOPE"), ",", " ")
	p.Only, p.AdmitsAll = e.isOn("OMNIAUTH_ONLY") && !slices.ContainsFunc(otherSignOns, e.isOn), !e.isOn("SINGLE_USER_MODE")
	endpoint := func(name string) string {
		if at, err := issuer.Parse(e.value(name)); err == nil && e.value(name) != "" {
			return at.String()
		}
		return ""
	}
	p.Imported = schema.ImportedProvider{
		TrustsEmail: e.isOn("OIDC_SECURITY_ASSUME_EMAIL_IS_VERIFIED"),
		AuthURL:     endpoint("OIDC_AUTH_ENDPOINT"), TokenURL: endpoint("OIDC_TOKEN_ENDPOINT"), UserInfoURL: endpoint("OIDC_USER_INFO_ENDPOINT"), KeysURL: endpoint("OIDC_JWKS_URI"),
	}
	if claim := e.value("OIDC_UID_FIELD"); claim != schema.SubjectClaim {
		p.Imported.Claim = claim
	}
	return p
}
