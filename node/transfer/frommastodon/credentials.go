package frommastodon

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-webauthn/webauthn/protocol/webauthncose"

	"grapevine/crdt"
	"grapevine/services/accounts/users"
	"grapevine/services/platform/schema"
	"grapevine/services/transfer/takeover"
	"grapevine/store"
)

// credentialColumns are those of credentials, for the user u. They need credentialJoins.
const credentialColumns = `u.email, u.encrypted_password, u.confirmed_at is not null as confirmed, u.otp_required_for_login, u.otp_backup_codes, u.consumed_timestep,
	{{column "u" "users" "otp_secret" "null"}} as otp_secret, {{column "u" "users" "encrypted_otp_secret" "null"}} as encrypted_otp_secret,
	{{column "u" "users" "encrypted_otp_secret_iv" "null"}} as otp_iv, {{column "u" "users" "encrypted_otp_secret_salt" "null"}} as otp_salt,
	security.keys as security_keys, identity.all as identities`

const credentialJoins = ` left join (select user_id, json_agg(k order by id) as keys from webauthn_credentials k group by 1) security on security.user_id = u.id
	left join (select user_id, json_agg(i order by id) as all from identities i group by 1) identity on identity.user_id = u.id `

type securityKey struct {
	Created    stamp  `json:"created_at"`
	ExternalID string `json:"external_id"`
	PublicKey  string `json:"public_key"`
	Nickname   string
	SignCount  int64 `json:"sign_count"`
}

// credentials is what a member logs in with.
type credentials struct {
	Email        string
	Password     string `json:"encrypted_password"`
	Confirmed    bool
	HasFactor    bool          `json:"otp_required_for_login"`
	SecurityKeys []securityKey `json:"security_keys"`
	Identities   []struct{ Provider, UID string }
	BackupCodes  flat[string] `json:"otp_backup_codes"`
	UsedStep     int64        `json:"consumed_timestep"`
	Factor       string       `json:"otp_secret"`
	OldFactor    string       `json:"encrypted_otp_secret"`
	OldIV        string       `json:"otp_iv"`
	OldSalt      string       `json:"otp_salt"`
}

// factor returns the secret of a member's authenticator, or "" if there is none that can be read.
func (m *Migration) factor(in credentials) (secret string) {
	if in.Factor != "" {
		secret, _ = m.decrypt(in.Factor)
	} else if in.OldFactor != "" {
		secret, _ = m.cfg.Env.legacyFactor(in.OldFactor, in.OldIV, in.OldSalt)
	}
	return strings.ToUpper(secret)
}

const closedUntilReset = "closed until `grapevine user reset`: accounts "

// addCredentials adds what a member logs in with.
func (m *Migration) addCredentials(r *record, a accountRef, in credentials) {
	user := a.id()
	password, _, _ := users.ImportedCredentials(user, crdt.Row{}, in.Password, "")
	email, address, err := users.ImportedCredentials(user, crdt.Row{}, "", in.Email)
	if err != nil {
		r.noteAccount(a, "left out: email addresses that are not valid")
	} else if !in.Confirmed {
		email, address = []store.FieldValue{schema.Text(schema.FieldNewEmail, in.Email)}, nil
	}
	fields := slices.Concat(password, email, m.addFactors(r, a, in))
	switch isLinked := m.addIdentities(r, a, in); {
	case isLinked, len(password) > 0 && len(in.Identities) == 0: // with an identity, Mastodon may have made a password up
	case len(address) > 0:
		fields = append(fields, schema.Flag(schema.FieldMailPassword, true))
		r.noteAccount(a, "members who may have no password, as with LDAP, SAML or PAM, get a link by email to set one when they try to log in; set up email before you switch")
	case len(password) == 0:
		r.noteAccount(a, closedUntilReset+"that have neither a password nor a confirmed email address")
	}
	r.add(store.Mutation{Key: schema.Credential(user), Op: store.Put, Value: schema.EncodeCredential(strings.ToLower(a.Username), ""), Fields: fields})
	r.own(address...)
}

// addFactors adds a member's second factors, and returns the credential's fields for them. If none can come, the account is closed.
func (m *Migration) addFactors(r *record, a accountRef, in credentials) (fields []store.FieldValue) {
	if !in.HasFactor && len(in.SecurityKeys) == 0 {
		return nil
	}
	user, secret, lastKey := a.id(), "", r.addSecurityKeys(a, in.SecurityKeys)
	if in.HasFactor {
		secret = m.factor(in)
	}
	switch {
	case secret != "":
		r.Factor, fields = &takeover.Factor{User: user, Secret: secret}, append(fields, schema.Time(schema.FieldFactorUsed, time.Unix(30*in.UsedStep, 0)))
	case lastKey == "":
		r.Factor = &takeover.Factor{User: user}
		r.noteAccount(a, closedUntilReset+"whose second factor is damaged, or cannot be decrypted with --env")
	case in.HasFactor:
		r.noteAccount(a, "left out: authenticator apps whose secret cannot be decrypted with --env; these members have a security key")
	}
	for _, hash := range firstOf(r, "accounts with more than %d backup codes", 100, in.BackupCodes) {
		r.put(schema.RecoveryCode(user, hash), []byte(hash))
	}
	return append(fields, set(schema.Text(schema.FieldLastPasskey, lastKey))...)
}

// addSecurityKeys returns the id of the last key that it has added.
func (r *record) addSecurityKeys(a accountRef, keys []securityKey) (last string) {
	for _, k := range firstOf(r, "accounts with more than %d security keys", 100, keys) {
		p := schema.PasskeyRecord{Name: fmt.Sprintf("%.64s", k.Nickname), CreatedAt: k.Created.Time, IsImported: true}
		p.CredentialID, _ = fromBase64(k.ExternalID)
		p.PublicKey, _ = fromBase64(k.PublicKey)
		if _, err := webauthncose.ParsePublicKey(p.PublicKey); err != nil || len(p.CredentialID) == 0 {
			r.noteAccount(a, "left out: security keys that are damaged")
			continue
		}
		r.own(p.Put(a.id(), uint32(max(k.SignCount, 0))))
		last = schema.PasskeyID(p.CredentialID)
	}
	return last
}

// addIdentities adds a member's links to the OpenID provider, and reports whether there are any.
func (m *Migration) addIdentities(r *record, a accountRef, in credentials) (isLinked bool) {
	p := m.cfg.Env.provider
	for _, i := range in.Identities {
		if i.Provider != "openid_connect" || i.UID == "" || p.Issuer == "" {
			r.noteAccount(a, "left out: links to single sign-on, unless they are to the OpenID provider in --env")
			continue
		}
		r.put(schema.Identity(a.id(), schema.IdentityID(p.Issuer, cmp.Or(p.Imported.Claim, schema.SubjectClaim), i.UID)), []byte(p.Issuer))
		isLinked = true
	}
	return isLinked
}
