package frommastodon

import (
	"slices"
	"strings"
	"time"

	"grapevine/crdt"
	"grapevine/services/accounts/users"
	"grapevine/services/platform/schema"
	"grapevine/services/transfer/takeover"
	"grapevine/store"
)

// credentials is what a member logs in with.
type credentials struct {
	Email              string
	Password           string `json:"encrypted_password"`
	Confirmed          bool
	Disabled, Memorial bool
	HasFactor          bool     `json:"otp_required_for_login"`
	HasSecurityKey     bool     `json:"has_security_key"`
	BackupCodes        []string `json:"otp_backup_codes"`
	UsedStep           int64    `json:"consumed_timestep"`
	Factor             string   `json:"otp_secret"`
	OldFactor          string   `json:"encrypted_otp_secret"`
	OldIV              string   `json:"otp_iv"`
	OldSalt            string   `json:"otp_salt"`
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

// addCredentials adds what a member logs in with. If a protection cannot come, the account is closed.
func (m *Migration) addCredentials(r *record, a accountRef, in credentials) {
	user := a.id()
	password, _, _ := users.ImportedCredentials(user, crdt.Row{}, in.Password, "")
	email, address, _ := users.ImportedCredentials(user, crdt.Row{}, "", in.Email)
	if !in.Confirmed {
		email, address = []store.FieldValue{schema.Text(schema.FieldNewEmail, in.Email)}, nil
	}
	fields := slices.Concat(password, email)
	if in.HasFactor {
		r.Factor = &takeover.Factor{User: user, Secret: m.factor(in)}
		fields = append(fields, schema.Time(schema.FieldFactorUsed, time.Unix(30*in.UsedStep, 0)))
	}
	var closed string
	switch {
	case in.Disabled || in.Memorial:
		closed, in.BackupCodes = "that are frozen or memorials", nil
	case len(password) == 0:
		closed = "that have no password, as with single sign-on"
	case in.HasFactor && r.Factor.Secret == "" && !in.HasSecurityKey:
		closed = "whose authenticator's secret cannot be decrypted with --env"
	case in.HasSecurityKey && (!in.HasFactor || r.Factor.Secret == ""):
		closed = "whose only second factor is a security key"
	}
	if closed != "" {
		r.Factor = &takeover.Factor{User: user}
		r.notes = append(r.notes, noteOn("@"+a.Username, "closed until `grapevine user reset`: accounts "+closed))
	}
	r.add(store.Mutation{Key: schema.Credential(user), Op: store.Put, Value: schema.EncodeCredential(strings.ToLower(a.Username), ""), Fields: fields})
	r.own(address...)
	for _, hash := range in.BackupCodes {
		if r.Factor != nil {
			r.put(schema.RecoveryCode(user, hash), []byte(hash))
		}
	}
}
