package social

import "time"

// Security describes an account's recovery options and second factor.
type Security struct {
	Email         string `json:"email,omitempty" doc:"The confirmed address."`
	Unconfirmed   string `json:"unconfirmed_email,omitempty" doc:"An address that is awaiting confirmation."`
	TwoFactor     bool   `json:"two_factor" doc:"Whether an authenticator app is set up."`
	RecoveryCodes int    `json:"recovery_codes" doc:"How many are left."`
	NoPassword    bool   `json:"no_password,omitempty" doc:"The account has no password."`
	Passkeys      int    `json:"passkeys,omitempty" doc:"How many it has. With any, the password alone does not log in."`
	SingleSignOn  bool   `json:"single_sign_on,omitempty" doc:"Whether it is linked to the community's provider."`
}

// Enrolment holds the data needed to set up an authenticator app (TOTP, RFC 6238).
type Enrolment struct {
	Secret string `json:"secret" doc:"The secret in Base32, for manual entry."`
	URI    string `json:"uri" doc:"The otpauth URL."`
	QR     []byte `json:"qr" doc:"The URL as a QR code in PNG format."`
}

// ResetCode is a single-use code for setting a new password.
type ResetCode struct {
	Mailed    bool      `json:"mailed" doc:"Whether it went to the account's email address. It is then not shown."`
	Code      string    `json:"code,omitempty"`
	URL       string    `json:"url,omitempty" doc:"The path of the password reset page, on any node."`
	ExpiresAt time.Time `json:"expires_at"`
}

// StaffReset says how staff want to reset a password.
type StaffReset struct {
	TwoFactor bool // using the code also removes the second factors
	ShowCode  bool // the code is returned although the account could get it by email
}

// MailMessage is an e-mail to the owner of an account. Its fields are what templates can use.
type MailMessage struct {
	Template string
	To       string
	Username string
	Code     string // of MailConfirm and MailReset, and of an approval that goes to an unconfirmed address
	Path     string // of the page that takes the code
	Action   Act    // of MailModerated
	Reason   string
	// About is what the Action applied to: ReportSignUp, ReportHeld, ReportAppeal, "post", "item", "end", or "" for the account.
	// For MailSecurity it is what has changed.
	About  string
	EndsAt time.Time `json:",omitzero"` // of the Action
	// Waiting has the number of open reports of each kind, for MailStaff.
	Waiting map[string]int `json:",omitempty"`
	// Languages are those of the recipient.
	Languages Languages
	// Once, if not empty, makes the cluster send only the first of the messages with this value.
	Once string `json:"-"`
}

// Mailbox is where an account gets e-mail, and in which languages. Address is empty unless it is confirmed.
type Mailbox struct {
	Address     string
	Unconfirmed string
	Languages   Languages
}

// The templates of e-mail.
const (
	MailConfirm   = "confirm"
	MailReset     = "reset"
	MailModerated = "moderated"
	MailSecurity  = "security"
	MailStaff     = "staff"
)

// ApplicationKey describes a key with which an application reads the change feed, and perhaps logs its own users in.
type ApplicationKey struct {
	ID          string     `json:"id" doc:"Identifies the key. It grants no access."`
	Application string     `json:"application"`
	PublicOnly  bool       `json:"public_only" doc:"Whether it gives access only to public data."`
	Accounts    bool       `json:"accounts,omitempty" doc:"Whether it can log the application's own users in."`
	CreatedAt   *time.Time `json:"created_at,omitempty" doc:"Missing for keys of earlier releases."`
	ExpiresAt   time.Time  `json:"expires_at"`
	Revoked     bool       `json:"revoked" doc:"Whether it was revoked, or has ended with a rotation of the secret."`
	SecretID    string     `json:"secret_id,omitempty" doc:"The ID of the secret that signed it, if that is known."`
	Key         string     `json:"key,omitempty" doc:"The key itself. It is shown only when it is created."`
}

// NewApplicationKey is the input for creating an application key.
type NewApplicationKey struct {
	Application string `json:"application" minLength:"1" maxLength:"64" doc:"A name of your choice. Several keys can share it."`
	Private     bool   `json:"private,omitempty" doc:"Also give access to private data, such as direct messages."`
	PublicOnly  bool   `json:"public_only,omitempty" doc:"Give access only to public data, which is the default, even with private."`
	Accounts    bool   `json:"accounts,omitempty" doc:"Also let it create accounts for the application, and log them in."`
	Days        int    `json:"days,omitempty" minimum:"1" maximum:"36500" default:"365" doc:"How long the key is valid."`
}

// MaxExternalID is the maximum length of an application's ID for one of its users, in characters.
const MaxExternalID = 255

// ApplicationUser names one of an application's own users.
type ApplicationUser struct {
	ExternalID string `json:"external_id" minLength:"1" maxLength:"255" doc:"Your ID for the user, compared exactly."`
}

// ApplicationLogin is the input with which an application logs one of its users in.
type ApplicationLogin struct {
	ExternalID  string `json:"external_id" minLength:"1" maxLength:"255" doc:"Your ID for the user, compared exactly."`
	Username    string `json:"username" minLength:"1" doc:"Used only to create the account. Up to 32 characters."`
	DisplayName string `json:"display_name,omitempty" doc:"Used only to create the account. Up to 64 characters."`
	Device      string `json:"device,omitempty" maxLength:"64" doc:"Names the login. Defaults to the application."`
	Code        string `json:"code,omitempty" maxLength:"64" doc:"Needed if the account has a second factor."`
	Data        Data   `json:"data,omitempty" doc:"The profile's data. Used only to create the account."`
}

// KeyRevocation selects the application keys to revoke. Exactly one of the first three fields is set.
type KeyRevocation struct {
	ID          string `json:"id,omitempty" maxLength:"64" doc:"The ID of a key that is listed."`
	Key         string `json:"key,omitempty" maxLength:"256" doc:"A key itself, listed or not."`
	Application string `json:"application,omitempty" maxLength:"64" doc:"All keys created so far for this name, listed or not."`
	KeepCreated bool   `json:"keep_created,omitempty" doc:"Keep the webhooks, keys and scheduled posts that its logins have created. Only for one key that has not leaked."`
}
