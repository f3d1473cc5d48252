package users

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/mail"
	"slices"
	"strings"
	"time"
	"unicode"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// mailedLife is the lifetime of a mailed password reset code, and codeLife that of other codes.
	mailedLife = time.Hour
	codeLife   = 24 * time.Hour
	// maxAddressees is the maximum number of accounts with one address that are sent a code.
	// Addresses are not unique, because a stranger could otherwise find out whether one is taken.
	maxAddressees = 10
	// suspectAddressAge is the age up to which a changed address may be an intruder's.
	suspectAddressAge = 30 * 24 * time.Hour
)

// Mail sends e-mail.
type Mail interface {
	// Send queues a message for sending.
	Send(ctx context.Context, m social.MailMessage) error
	// SendReset queues a reset. The messages are created later, by ResetMessages, and are
	// sent in the languages of the request if possible.
	SendReset(ctx context.Context, username, address string) error
}

// maxAddress is the maximum length of an e-mail address in bytes (RFC 5321).
const maxAddress = 254

// addressOf returns an e-mail address without the extras that mail programs copy with it: a name,
// angle brackets, mailto: and invisible characters.
func addressOf(typed string) (string, error) {
	typed = strings.TrimFunc(typed, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
	a, err := mail.ParseAddress(strings.ReplaceAll(strings.TrimPrefix(typed, "mailto:"), "＠", "@"))
	if err == nil {
		a, err = mail.ParseAddress(a.Address) // fails for one that needs quotes
	}
	if err != nil || len(a.Address) > maxAddress {
		return "", social.InvalidField("email", "must be a single email address, such as ada@example.org").
			WithCode(social.CodeEmailInvalid)
	}
	return a.Address, nil
}

// SetEmail sends a confirmation code to a new address for the authenticated user, whom ref must
// name. An empty address removes the account's address immediately.
func (s *Service) SetEmail(ctx context.Context, who social.Identity, ref, password, address string) error {
	a, err := s.reauthenticate(ctx, who, ref, "password", password)
	if err != nil {
		return err
	}
	if strings.TrimSpace(address) == "" {
		if err := s.admitAddress(ctx, a.user, ""); err != nil {
			return err
		}
		return s.setAddress(ctx, who.User, "")
	}
	if a.NewEmail, err = addressOf(address); err != nil {
		return err
	}
	if err := s.limitMail(ctx, "from "+who.User); err != nil {
		return err
	}
	if err := s.admitAddress(ctx, a.user, a.NewEmail); err != nil {
		return err
	}
	if err := s.limitConfirmation(ctx, a.NewEmail); err != nil {
		return err
	}
	if err := s.setNewAddress(ctx, who.User, a.NewEmail); err != nil {
		return err
	}
	return s.sendConfirmation(ctx, a, social.RequestLanguages(ctx))
}

// sendConfirmation mails a code to an account's new address, if possible in the languages that were asked for.
func (s *Service) sendConfirmation(ctx context.Context, a account, asked social.Languages) error {
	return s.mail.Send(ctx, s.toNewAddress(a, social.MailMessage{Template: social.MailConfirm, Username: a.user.Username, Languages: asked.Then(a.languages)}))
}

// toNewAddress addresses a message to an account's new address, with a code that confirms it.
func (s *Service) toNewAddress(a account, m social.MailMessage) social.MailMessage {
	m.To, m.Code = a.NewEmail, s.newCode(a, purposeConfirm, s.now().Add(codeLife))
	m.Path = "/#/confirm/" + m.Code
	return m
}

// ConfirmEmail confirms an address with the code that was sent to it.
func (s *Service) ConfirmEmail(ctx context.Context, code string) error {
	a, p, err := s.openCode(ctx, code)
	if err == nil && p != purposeConfirm {
		err = errNoCode
	}
	if err != nil {
		return err
	}
	return s.setAddress(ctx, a.user.ID, a.NewEmail)
}

// setNewAddress replaces the address that awaits confirmation, and applies further mutations.
func (s *Service) setNewAddress(ctx context.Context, user, address string, further ...store.Mutation) error {
	return txn.RunSerial(ctx, user, func(tx context.Context) error {
		a, err := s.latest(tx, user)
		if err != nil {
			return err
		}
		ms := slices.Clip(further)
		if old := schema.Address(user, unconfirmed(a.NewEmail)); a.NewEmail != "" && old != schema.Address(user, unconfirmed(address)) {
			ms = append(ms, store.Mutation{Key: old, Op: store.Remove})
		}
		return s.updateCredential(tx, user, ms, newAddressFields(address, social.RequestLanguages(ctx))...)
	})
}

// newAddressFields returns the credential's fields for an address that awaits confirmation. The languages
// are kept for the mail that others cause, such as moderators.
func newAddressFields(address string, languages social.Languages) []store.FieldValue {
	fields := []store.FieldValue{schema.Text(schema.FieldNewEmail, address)}
	if languages != "" {
		fields = append(fields, schema.Text(schema.FieldMailLanguages, string(languages)))
	}
	return fields
}

// setAddress confirms the address that awaits confirmation or, if address is empty, removes both addresses.
func (s *Service) setAddress(ctx context.Context, user, address string) error {
	var a account
	err := txn.RunSerial(ctx, user, func(tx context.Context) (err error) {
		if a, err = s.latest(tx, user); err != nil {
			return err
		}
		if address != "" && address != a.NewEmail {
			return errNoCode // it has just been used, or replaced
		}
		var ms []store.Mutation
		old, next := schema.Address(a.user.ID, a.Email), schema.Address(a.user.ID, address)
		if old != next {
			ms = append(ms, store.Mutation{Key: old, Op: store.Remove})
		}
		if address != "" {
			ms = append(ms, store.Mutation{Key: next, Op: store.Put})
		}
		if a.user.Unconfirmed && address != "" {
			ms = append(ms, schema.SetStanding(user, schema.Flag(schema.FieldUnconfirmed, false))...)
		}
		if a.NewEmail != "" {
			ms = append(ms, store.Mutation{Key: schema.Address(a.user.ID, unconfirmed(a.NewEmail)), Op: store.Remove})
		}
		fields := []store.FieldValue{
			schema.Text(schema.FieldEmail, address), schema.Text(schema.FieldNewEmail, ""),
			schema.Text(schema.FieldAuthorized, schema.TextOf(a.credential, schema.FieldReset)),
		}
		if a.Email != "" || s.now().Sub(a.user.CreatedAt) > codeLife {
			fields = append(fields, schema.Time(schema.FieldEmailChanged, s.now()))
		}
		return s.updateCredential(tx, a.user.ID, ms, fields...)
	})
	switch {
	case strings.EqualFold(address, a.Email):
		return err
	case address == "":
		return s.alert(ctx, a, alertEmailRemoved, err)
	}
	return s.alert(ctx, a, alertEmail, err)
}

// AskForReset requests a password reset e-mail for the account with a username, or for those with
// an address. The accounts are looked up later, so neither the result nor its timing reveals
// whether any exist.
func (s *Service) AskForReset(ctx context.Context, username, address string) (err error) {
	if (username == "") == (address == "") {
		return social.InvalidField("username", "set either this or email")
	}
	if _, err := addressOf(username); err == nil {
		username, address = "", username // forms often have one field for both
	}
	username, _ = cutName(username)
	if address != "" {
		if address, err = addressOf(address); err != nil {
			return err
		}
	}
	if err := s.limitMail(ctx, "to "+username+strings.ToLower(address)); err != nil {
		return err
	}
	return s.mail.SendReset(ctx, username, address)
}

// ResetMessages returns the e-mails for an AskForReset request, with new codes.
func (s *Service) ResetMessages(ctx context.Context, username, address string) (messages []social.MailMessage, _ error) {
	accounts, err := s.addressees(ctx, username, address)
	for _, a := range accounts {
		if schema.ResetAddress(a.credential) == "" || address != "" && !strings.EqualFold(a.Email, address) {
			continue
		}
		switch refused := s.permit(ctx, a, attempt{intent: toReset, proof: proof{method: byMailedCode}}); {
		case social.KindOf(refused) == social.Forbidden:
		case refused != nil:
			return nil, refused
		default:
			messages = append(messages, resetMessage(a, s.resetCode(a, purposeReset, mailedLife)))
		}
	}
	if social.KindOf(err) == social.NotFound {
		err = nil
	}
	return messages, err
}

// addressees returns the account with a username or, without one, those that have had an address.
func (s *Service) addressees(ctx context.Context, username, address string) (found []account, _ error) {
	ctx = consistency.Everyone(ctx) // the index of addresses is derived, so only one owner may have it yet
	if address == "" {
		a, err := s.account(ctx, username)
		return []account{a}, err
	}
	entries, err := s.rows.Scan(ctx, schema.Of(schema.FamilyAddressee, schema.AddressID(address), "", false, maxAddressees))
	if err != nil {
		return nil, fmt.Errorf("find the accounts of an address: %w", err)
	}
	for _, id := range schema.Others(entries) {
		a, err := s.latest(ctx, id)
		if err != nil && social.KindOf(err) != social.NotFound {
			return nil, err
		}
		found = append(found, a)
	}
	return found, nil
}

// unconfirmed returns the name under which the address of a sign-up is indexed until it is confirmed.
// Anybody can enter any address, so these must not crowd out the confirmed ones.
func unconfirmed(address string) string { return "unconfirmed " + address }

// usernames returns the names of the accounts that a login name may refer to. For a username or an
// unknown address, that is the input itself.
func (s *Service) usernames(ctx context.Context, entered string) (names []string, _ error) {
	address, notOne := addressOf(entered)
	if notOne != nil {
		return []string{entered}, nil
	}
	for _, indexed := range []string{address, unconfirmed(address)} {
		accounts, err := s.addressees(ctx, "", indexed)
		if err != nil {
			return nil, err
		}
		for _, a := range accounts {
			if strings.EqualFold(cmp.Or(a.Email, a.NewEmail), address) && !slices.Contains(names, a.user.Username) {
				names = append(names, a.user.Username)
			}
		}
	}
	if len(names) == 0 {
		names = []string{address}
	}
	return names, nil
}

func (s *Service) resetCode(a account, p purpose, life time.Duration) social.ResetCode {
	expires := s.now().Add(life).UTC().Truncate(time.Second)
	code := s.newCode(a, p, expires)
	return social.ResetCode{Code: code, URL: "/#/reset/" + code, ExpiresAt: expires}
}

func resetMessage(to account, code social.ResetCode) social.MailMessage {
	return social.MailMessage{
		Template: social.MailReset, To: to.Email, Username: to.user.Username, Code: code.Code, Path: code.URL,
		Languages: to.languages,
	}
}

// Reset sets a password with a code. It ends all sessions of its account, and disables all other access to it.
func (s *Service) Reset(ctx context.Context, code, password string) error {
	if err := validatePassword("new_password", password); err != nil {
		return err
	}
	a, p, err := s.openCode(consistency.Confirming(ctx), code) // a majority, as in reauthenticate
	if err == nil && p == purposeConfirm {
		err = errNoCode
	}
	try := attempt{intent: toReset, proof: proof{method: byStaffCode}}
	if p == purposeReset {
		try.proof.method = byMailedCode
	}
	if err == nil {
		err = s.permit(ctx, a, try)
	}
	if err != nil {
		return err
	}
	phc, err := s.passwords.hash(ctx, password)
	if err != nil {
		return err
	}
	w, err := s.useOnce(ctx, a.user.ID, a.user.CreatedAt, a.PHC)
	if err != nil {
		return err
	}
	fields := append(s.endAccess(a, p), schema.Text(schema.FieldHash, phc))
	if p == purposeStaffReset && a.Factor == sealedFactor { // see ImportedFactor
		fields = append(fields, schema.Text(schema.FieldFactor, ""))
	}
	if p == purposeUnlock {
		keys, err := s.passkeys(ctx, a)
		if err != nil {
			return err
		}
		for _, k := range keys {
			w.Mutations = append(w.Mutations, store.Mutation{Key: k.Key, Op: store.Remove})
		}
		ended, err := s.recoveryRemovals(ctx, a.user.ID)
		if err != nil {
			return err
		}
		fields, w.Mutations = append(fields, schema.Text(schema.FieldFactor, "")), append(w.Mutations, ended...)
	}
	w.Mutations = append(w.Mutations, schema.NextGeneration(a.user.ID, s.now(), fields...))
	if err = s.revokeTokens(ctx, a.user.ID, w); errors.Is(err, store.ErrExists) {
		return errNoCode
	}
	return s.alert(ctx, a, alertReset, err)
}

// endAccess returns the fields with which a reset disables what services/accounts/access lists, and ends the changes that
// await confirmation. The address stays enabled if the code went there, or if it is too old to be an intruder's.
func (s *Service) endAccess(a account, p purpose) []store.FieldValue {
	reset := rand.Text()
	fields := []store.FieldValue{
		schema.Text(schema.FieldReset, reset), schema.Text(schema.FieldNewFactor, ""),
		schema.Mark(schema.FieldLoggedOut, social.EventLogOutEverywhere, s.now()),
	}
	if a.Email != "" { // otherwise the unconfirmed address is the one with which its owner logs in
		fields = append(fields, schema.Text(schema.FieldNewEmail, ""))
	}
	if schema.ResetAddress(a.credential) != "" && (p == purposeReset || s.now().Sub(schema.TimeOf(a.credential, schema.FieldEmailChanged)) > suspectAddressAge) {
		// Writing the address too overrides one that the other side of a split has confirmed before.
		fields = append(fields, schema.Text(schema.FieldAuthorized, reset), schema.Text(schema.FieldEmail, a.Email))
	}
	return fields
}
