package apitypes

import (
	"time"

	"grapevine/services/social"
	"grapevine/store"
)

// SignUp is the body of POST /v1/users. Key, when not empty, is sent as the Idempotency-Key.
type SignUp struct {
	Username    string `json:"username" minLength:"1" maxLength:"32" doc:"ASCII letters, digits and _. It is converted to lower case and trimmed. Names that look official, such as admin, or have a special meaning, such as me, are reserved."`
	Password    string `json:"password" minLength:"8" maxLength:"256"`
	DisplayName string `json:"display_name,omitempty" maxLength:"64" doc:"Defaults to the username."`
	Bio         string `json:"bio,omitempty" maxLength:"500"`
	Email       string `json:"email,omitempty" maxLength:"254" doc:"For password resets and messages from moderators, such as the approval of the sign-up. It is private. A confirmation code is sent to it, unless too many were requested."`
	Device      string `json:"device,omitempty" maxLength:"64" doc:"A name for this login. Defaults to a description of the User-Agent."`
	Key         string `json:"-"`
	Invite      string `json:"invite,omitempty" maxLength:"64" doc:"An invitation code, if the community requires one."`
	Reason      string `json:"reason,omitempty" maxLength:"500" doc:"Why you want to join. Shown to moderators if sign-ups need approval."`
	Proof       string `json:"proof,omitempty" maxLength:"2000" doc:"If the community requires a proof of work: the solution of GET /v1/sign-up-challenge, as ALTCHA encodes it."`

	Data social.Data `json:"data,omitempty"`
}

// SignedUp is the reply of POST /v1/users: the new account, logged in.
type SignedUp struct {
	social.User
	Session Token `json:"session"`
}

// Token authorizes the requests of an account.
type Token struct {
	Token     string    `json:"token" doc:"Send it as Authorization: Bearer TOKEN, to any node."`
	ExpiresAt time.Time `json:"expires_at"`
}

// Account is the reply for a single account, with more fields than in lists. Notices are
// only for its owner.
type Account struct {
	social.User
	social.RelationCounts
	Posts   *int            `json:"posts_count,omitempty" doc:"For an account of another server: how many posts that server reports."`
	Notices []social.Notice `json:"notices,omitempty" nullable:"false" doc:"Notices about changes to your account, newest first, until you dismiss them."`
}

// UsersPage is a page of all accounts, with the number of partitions that answered.
type UsersPage struct {
	social.Page[social.User]
	Shards store.Coverage `json:"shards" doc:"How many partitions answered."`
}

// NewPassword is the body of PUT /v1/users/{user}/password.
type NewPassword struct {
	Current string `json:"current_password" minLength:"1" maxLength:"256"`
	New     string `json:"new_password" minLength:"8" maxLength:"256"`

	Keep []string `json:"keep,omitempty" doc:"The IDs from GET /v1/access?ending=all that are to go on working."`
}

// Me can be passed as a user ref to mean the client's own account.
const Me = "me"

// Login is the body of POST /v1/sessions.
type Login struct {
	Username string `json:"username" minLength:"1" maxLength:"254" doc:"The username, or the email address of the account."`
	Password string `json:"password" minLength:"1" maxLength:"256"`
	Device   string `json:"device,omitempty" maxLength:"64" doc:"A name for this login. Defaults to a description of the User-Agent."`
	Code     string `json:"code,omitempty" maxLength:"64" doc:"With two-factor authentication: the code from the authenticator app, or a recovery code."`
}

// CurrentSession is the reply of GET /v1/sessions/current.
type CurrentSession struct {
	User      social.User `json:"user" doc:"The account of the token."`
	ExpiresAt time.Time   `json:"expires_at"`
}

// NewAccessKey is the body of POST /v1/users/{user}/keys. Key is sent as the Idempotency-Key.
type NewAccessKey struct {
	Description string `json:"description,omitempty" maxLength:"100" doc:"A label for the key."`
	Key         string `json:"-"`
}

// Proof is the body of requests that require the password in addition to a token.
type Proof struct {
	Password string `json:"password" minLength:"1" maxLength:"256" doc:"The account's password."`
}

// NewEmail is the body of PUT /v1/users/{user}/email.
type NewEmail struct {
	Email string `json:"email" maxLength:"254" doc:"Empty for none."`
	Proof
}

// LostPassword is the body of POST /v1/password-resets. Set one of the two fields.
type LostPassword struct {
	Username string `json:"username,omitempty" maxLength:"64"`
	Email    string `json:"email,omitempty" maxLength:"254"`
}

// ResetPassword is the body of POST /v1/password-resets/{code}.
type ResetPassword struct {
	New string `json:"new_password" minLength:"8" maxLength:"256"`
}

// Factor is the body of PUT /v1/users/{user}/two-factor.
type Factor struct {
	Code string `json:"code" minLength:"1" maxLength:"64" doc:"The code from the authenticator app."`
}

// RecoveryCodes is the reply of PUT /v1/users/{user}/two-factor.
type RecoveryCodes struct {
	Codes []string `json:"recovery_codes" nullable:"false" doc:"Single-use codes that can replace a code from the authenticator app."`
}
