package users

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// releaseTimeout is the timeout for releasing the name of a failed sign-up.
const releaseTimeout = 2 * time.Second

// Create signs a user up and logs in. If the sign-up is a repeat with the same Key, it logs in to
// the account that was created then.
func (s *Service) Create(ctx context.Context, n social.NewUser) (social.Session, error) {
	if err := s.signUps.spend(ctx, s.now()); err != nil {
		return social.Session{}, err
	}
	n.Username, _ = cutName(n.Username)
	n.Bio = text.Lines(n.Bio)
	if err := validateNew(n); err != nil {
		return social.Session{}, err
	}
	var err error
	if n.Language, err = social.ParseLanguage(n.Language); err != nil {
		return social.Session{}, err
	}
	if n.Data, err = social.ParseData(n.Data); err != nil {
		return social.Session{}, err
	}
	if n.Email != "" {
		if n.Email, err = addressOf(n.Email); err != nil {
			return social.Session{}, err
		}
	}
	session, known, err := s.repeated(ctx, n)
	if err != nil || known {
		return session, err
	}
	session, err = s.signUp(ctx, n)
	if social.KindOf(err) == social.Conflict || errors.Is(err, store.ErrExists) {
		// A concurrent request with the same key may have finished first.
		if other, known, again := s.repeated(ctx, n); again != nil || known {
			return other, again
		}
	}
	return session, err
}

// signUp creates a new account.
func (s *Service) signUp(ctx context.Context, n social.NewUser) (social.Session, error) {
	if s.policy != nil {
		if err := cmp.Or(s.policy.Precheck(ctx, n), s.screen(ctx, social.UserPatch{Username: &n.Username, DisplayName: &n.DisplayName, Bio: &n.Bio})); err != nil {
			return social.Session{}, err
		}
	}
	var phc string
	slot, isExternal := social.SlotOf(n.External.ID) // see writeAccount
	if !isExternal {
		var err error
		if phc, err = s.passwords.hash(ctx, n.Password); err != nil {
			return social.Session{}, err
		}
		slot = social.RandomSlot()
	}
	now := s.now()
	u := social.User{
		ID: social.NewID(slot, now), Username: n.Username, Data: n.Data,
		DisplayName: n.DisplayName, Bio: n.Bio, CreatedAt: now.UTC().Truncate(time.Millisecond),
	}
	claimed, err := s.claim(ctx, u.Username, u.ID, n.Key)
	if err != nil && !errors.Is(err, store.ErrDurability) {
		return social.Session{}, fmt.Errorf("claim name %s: %w", u.Username, err)
	}
	return s.open(ctx, n, u, phc, claimed.Dot)
}

// open writes the account after its name was claimed, records its first login, and mails a code to
// its address. If the write fails but the account may exist, it keeps the claim; without an account,
// the claim counts as abandoned after a while.
func (s *Service) open(ctx context.Context, n social.NewUser, u social.User, phc string, claim causal.Dot) (social.Session, error) {
	ms := []store.Mutation{
		{Key: schema.User(u.ID), Op: store.Put, If: store.IfAbsent, Value: schema.EncodeUser(u)},
		{Key: schema.Credential(u.ID), Op: store.Put, Value: schema.EncodeCredential(u.Username, phc)},
	}
	if s.policy != nil {
		admitted, err := s.policy.Admit(ctx, n)
		if err == nil {
			err = s.spendWork(ctx, admitted, u.ID)
		}
		if err != nil {
			return social.Session{}, s.releaseOnFailure(ctx, u.Username, claim, err)
		}
		fields, further := admission(&u, n.Reason, admitted)
		ms[0].Fields = fields
		ms = append(ms, further...)
		if n.External.Key == nil { // the address of an application's server says nothing about its users
			ms = append(ms, s.usedIP(ctx, u.ID)...)
		}
		for _, moderator := range s.policy.Staff(ctx) {
			ms = append(ms, store.Mutation{Key: schema.SignUpSent(u.ID, moderator), Op: store.Put})
		}
	}
	if n.Language != "" {
		ms[0].Fields = append(ms[0].Fields, schema.Text(schema.FieldDefaultLanguage, n.Language))
	}
	if u.Data != "" {
		ms[0].Fields = append(ms[0].Fields, schema.Text(schema.FieldData, string(u.Data)))
	}
	languages := social.Languages(n.Language).Then(social.RequestLanguages(ctx))
	if n.HasVerifiedEmail() {
		ms[1].Fields = append(newAddressFields("", languages), schema.Text(schema.FieldEmail, n.Email))
		ms = append(ms, store.Mutation{Key: schema.Address(u.ID, n.Email), Op: store.Put})
	} else if n.Email != "" {
		ms[1].Fields = newAddressFields(n.Email, languages)
		ms = append(ms, store.Mutation{Key: schema.Address(u.ID, unconfirmed(n.Email)), Op: store.Put})
	}
	session, who := s.session(patched(u, social.UserPatch{}), "", n.External.Key)
	if err := s.writeAccount(ctx, u.ID, n.External, append([]store.Mutation{recorded(who, n.Device)}, ms...)); err != nil {
		return session, s.releaseOnFailure(ctx, u.Username, claim, fmt.Errorf("write user %s: %w", u.ID, err))
	}
	// The account does not depend on the email: a member can ask for another code, and an applicant
	// gets one with the approval.
	if n.Email != "" && !n.HasVerifiedEmail() && s.mail != nil && s.limitConfirmation(ctx, n.Email) == nil {
		_ = s.sendConfirmation(ctx, account{user: u, CredentialRecord: schema.CredentialRecord{PHC: phc, NewEmail: n.Email}}, languages)
	}
	return session, nil
}

// releaseOnFailure releases a claim if the write that it was made for has definitely failed. It
// returns that write's error.
func (s *Service) releaseOnFailure(ctx context.Context, name string, claim causal.Dot, err error) error {
	if claim != (causal.Dot{}) && (errors.Is(err, store.ErrOverloaded) || errors.Is(err, store.ErrNoSpace) || isRefusal(err)) {
		// Release the name even if the request has ended.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
		defer cancel()
		err = errors.Join(err, s.release(ctx, name, claim))
	}
	return err
}

// LogIn returns a session for a username or e-mail address, its password and, with two-factor
// login, a code. It records the device name. It fails with Forbidden, and gives the reason, if the
// account is suspended or awaits approval.
func (s *Service) LogIn(ctx context.Context, username, password, code, device string) (social.Session, error) {
	if err := validateDevice(device); err != nil {
		return social.Session{}, err
	}
	a, err := s.checkLogin(ctx, username, password)
	if err == nil {
		err = s.finishLogin(ctx, a, password, code)
	}
	if err != nil {
		return social.Session{}, err
	}
	return s.startSession(ctx, a, device)
}

// finishLogin checks the second factor. Only then is a ticket spent, so that it outlasts a wrong code.
func (s *Service) finishLogin(ctx context.Context, a account, password, code string) error {
	if err := s.checkSecondFactor(ctx, a, code); err != nil {
		return err
	}
	return s.spendPassword(ctx, a, password)
}

func (s *Service) startSession(ctx context.Context, a account, device string) (social.Session, error) {
	session, who := s.session(a.user, a.Generation, nil)
	return session, s.recordLogin(ctx, who, device)
}

// checkLogin returns the account for a username or an e-mail address if the password is correct and
// the account may log in.
func (s *Service) checkLogin(ctx context.Context, name, password string) (account, error) {
	a, err := s.enter(ctx, name, password, attempt{intent: toLogIn})
	if err == nil {
		s.recordIP(ctx, a.user.ID)
	}
	if err == nil && a.proof.method == byPassword && isBcrypt(a.PHC) {
		_ = s.rehash(ctx, a, password) // the next login retries
	}
	return a, err
}

// identify is verifyPassword for a username or an e-mail address.
func (s *Service) identify(ctx context.Context, name, password string) (a account, _ error) {
	names, err := s.usernames(ctx, name)
	for _, name := range names {
		if a, err = s.verifyPassword(ctx, name, password); !errors.Is(err, errWrongLogin) {
			break
		}
	}
	if errors.Is(err, errWrongLogin) {
		err = s.mailPassword(ctx, a, name)
	}
	return a, err
}

// verifyPassword returns the account for a username and its password. An unknown name and a wrong
// password lead to the same error after the same work. Guesses are counted by account id, whichever
// name is used.
func (s *Service) verifyPassword(ctx context.Context, username, password string) (account, error) {
	name, _ := cutName(username)
	a, err := consistency.Confirm(ctx, func(ctx context.Context) (account, error) { return s.account(ctx, name) })
	if err != nil && social.KindOf(err) != social.NotFound {
		return a, err
	}
	if a.proof = s.proofOf(a, password); a.proof.method.replacesPassword() {
		return a, nil
	}
	ok, err := s.guess(ctx, cmp.Or(a.user.ID, guessID("name", name)), password, a.PHC)
	if err == nil && !ok {
		err = errWrongLogin
	}
	return a, err
}

var errWrongLogin = social.Errorf(social.Unauthenticated, "the username or the password is wrong").
	WithCode(social.CodeWrongCredentials)

// account is a user with its credentials.
type account struct {
	user       social.User
	suspension string // the id of the action, if it is suspended or disabled
	// languages are those of its mail: the ones in which its address was entered, then that of its posts.
	languages social.Languages
	schema.CredentialRecord
	credential crdt.Row
	proof      proof // by which verifyPassword has accepted it
	// application is the one whose link linkedTo has followed, if any.
	application string
}

// account returns the account that holds a name.
func (s *Service) account(ctx context.Context, name string) (account, error) {
	id, err := s.claimant(ctx, name)
	if err != nil {
		return account{}, err
	}
	rows, err := s.rows.GetMany(ctx, []store.Key{schema.User(id), schema.Credential(id)})
	if err != nil {
		return account{}, fmt.Errorf("read account %s: %w", id, err)
	}
	a, err := accountOf(id, rows)
	if err == nil && a.user.Name() != name {
		return account{}, noUser("@" + name)
	}
	return a, err
}

// accountOf reads the user row and the credential of an id, or returns NotFound.
func accountOf(id string, rows []crdt.Row) (a account, err error) {
	if !rows[0].Exists() || !rows[1].Exists() {
		return a, noUser(id)
	}
	if a.user, err = schema.InspectUser(id, rows[0]); err != nil {
		return a, err
	}
	a.suspension = cmp.Or(schema.TextOf(rows[0], schema.FieldSuspended), schema.TextOf(rows[0], schema.FieldDisabled))
	a.languages = social.Languages(schema.TextOf(rows[1], schema.FieldMailLanguages)).Then(social.Languages(schema.PostingDefaults(rows[0]).Language))
	a.credential = rows[1]
	a.CredentialRecord, err = schema.DecodeCredential(rows[1])
	return a, err
}

func isRefusal(err error) bool {
	return errors.Is(err, social.ErrUpgrading) ||
		slices.Contains([]social.Kind{social.Forbidden, social.Conflict, social.Invalid}, social.KindOf(err))
}
