package social

import "time"

// Ticket is the result of authenticating with a passkey or by single sign-on.
type Ticket struct {
	Ticket   string `json:"ticket" doc:"Send it in place of the password or, if the challenge was for a second factor, of the two-factor code. It logs in once, and confirms changes to the account, for ten minutes. One of single sign-on confirms only if the provider has just authenticated the person."`
	Username string `json:"username"`
}

// MaxPasskeys is the number of passkeys that an account can add.
const MaxPasskeys = 20

// Passkey is a passkey or a security key.
type Passkey struct {
	ID            string    `json:"id"`
	Name          string    `json:"name"`
	CreatedAt     time.Time `json:"created_at"`
	UsedAt        time.Time `json:"used_at,omitzero" required:"false"`
	Passwordless  bool      `json:"passwordless" doc:"Whether it replaces the password. Otherwise it is only a second factor."`
	RecoveryCodes []string  `json:"recovery_codes,omitempty" doc:"Shown once, when the account's first second factor is added."`
}

// WebAuthnOptions is what a browser needs to create or use a passkey.
type WebAuthnOptions struct {
	PublicKey any `json:"publicKey" doc:"The options in the JSON form of WebAuthn. Their challenge works once, on any node, for ten minutes."`
}

// WebAuthnResponse is a browser's answer to WebAuthnOptions.
type WebAuthnResponse struct {
	Credential map[string]any `json:"credential" doc:"The PublicKeyCredential in the JSON form of WebAuthn."`
}

// NewPasskey is the input for adding a passkey.
type NewPasskey struct {
	Name string `json:"name" minLength:"1" maxLength:"64"`
	WebAuthnResponse
}

// FirstFactor names the account for which a passkey is the second factor. It is empty if the passkey replaces the password.
type FirstFactor struct {
	Username string `json:"username,omitempty" maxLength:"254"`
	Password string `json:"password,omitempty" maxLength:"256"`
}

// SingleSignOn is what everybody may know of a Provider.
type SingleSignOn struct {
	Name      string `json:"name,omitempty" maxLength:"64" doc:"For the login button. Defaults to the issuer's host."`
	Only      bool   `json:"only,omitempty" doc:"There is no other way to log in or sign up."`
	AdmitsAll bool   `json:"admits_all,omitempty" doc:"Everybody whom the provider authenticates can sign up, without an invitation or approval."`
}

// Provider is an OpenID provider.
type Provider struct {
	SingleSignOn
	Issuer       string `json:"issuer" minLength:"1" maxLength:"500"`
	ClientID     string `json:"client_id" minLength:"1" maxLength:"500"`
	ClientSecret string `json:"client_secret,omitempty" maxLength:"1000" doc:"It is never returned. Without it, the stored secret of the same client ID is kept."`
	Scope        string `json:"scope,omitempty" maxLength:"500" doc:"Defaults to openid profile email."`
	RedirectURI  string `json:"redirect_uri,omitempty" maxLength:"500" readOnly:"true" doc:"Register it with the provider."`

	TrustsPrompt bool   `json:"trusts_prompt,omitempty" doc:"The provider always asks for credentials when told to, although it sends no auth_time."`
	Links        string `json:"links,omitempty" enum:"keep,drop" writeOnly:"true" doc:"Required if accounts are linked to the former issuer. Keep them only if the new one has the same people under the same subjects."`
}

// The values of Provider.Links.
const (
	KeepLinks = "keep"
	DropLinks = "drop"
)

// IdentityLink is an account's link to single sign-on.
type IdentityLink struct {
	User     string    `json:"user"`
	Username string    `json:"username"`
	Issuer   string    `json:"issuer" doc:"Under which it is stored. That stays the same if links are kept for a new issuer."`
	LinkedAt time.Time `json:"linked_at"`
	Works    bool      `json:"works" doc:"False for another provider, after a reset, or if an older account has it too."`
}

// LinkTarget names the person to whom the operator links an account. One of its members must be set.
type LinkTarget struct {
	Subject string `json:"subject,omitempty" maxLength:"255" doc:"The person's sub claim at the provider."`
	From    string `json:"from,omitempty" maxLength:"321" doc:"The ID or @name of the account that has the link now, and loses it."`
}

// ProviderCallback is the path to which a provider sends the browser back. It is Mastodon's, so a client that was registered for that keeps working.
const ProviderCallback = "/auth/auth/openid_connect/callback"

// SignOn is a single sign-on that has begun.
type SignOn struct {
	URL  string `json:"url" doc:"Send the browser here."`
	Flow string `json:"flow" doc:"Keep it secret in that browser. It works once, on any node, for ten minutes."`
}

// SignOnCallback ends a SignOn.
type SignOnCallback struct {
	Flow  string `json:"flow" minLength:"1" maxLength:"2000"`
	Query string `json:"query" maxLength:"8000" doc:"The query string with which the provider has sent the browser back."`
}

// SignOnResult has a ticket if the person has a linked account, and otherwise an identity.
type SignOnResult struct {
	Ticket   string `json:"ticket,omitempty" doc:"Send it in place of the password."`
	Identity string `json:"identity,omitempty" doc:"Sign up with it, or link it to an account, within ten minutes."`
	Username string `json:"username" doc:"The account's or, with an identity, a suggestion."`

	Confirms    bool   `json:"confirms,omitempty" doc:"The provider has just authenticated the person, so the ticket also confirms changes to the account."`
	DisplayName string `json:"display_name,omitempty" doc:"With an identity: the name at the provider. Show it before you send it with the sign-up."`
	Email       string `json:"email,omitempty" doc:"With an identity: the address at the provider."`
}

// ExternalIdentity is a person whom a Provider or an application has authenticated.
type ExternalIdentity struct {
	ID, Issuer    string
	FormerID      string // under which a server that was taken over may have linked the person
	Name, Email   string
	Username      string // a suggestion
	EmailVerified bool
	// Key is that of the application, which has no Issuer. It is nil for a Provider.
	Key *ApplicationKey `json:",omitempty"`
}

// ExternalSignUp is the input for signing up by single sign-on.
type ExternalSignUp struct {
	Identity string `json:"identity" minLength:"1" maxLength:"4000"`
	Username string `json:"username" minLength:"1" maxLength:"32"`
	Invite   string `json:"invite,omitempty" maxLength:"64"`
	Reason   string `json:"reason,omitempty" maxLength:"500"`

	DisplayName *string `json:"display_name,omitempty" maxLength:"64" doc:"Defaults to the name at the provider with the suggested username, and to the username with any other."`
	Email       *string `json:"email,omitempty" maxLength:"254" doc:"Defaults to the address at the provider. Another must be confirmed."`
}

// NewIdentityLink is the input for linking an account to single sign-on.
type NewIdentityLink struct {
	Identity string `json:"identity" minLength:"1" maxLength:"4000"`
	Credentials
}
