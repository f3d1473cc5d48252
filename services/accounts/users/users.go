// Package users manages accounts: sign-up, login and logout, authentication by token, and the
// public profile.
//
// Usernames are unique. A name is claimed in the name's slot, through the partition's first healthy
// owner, so claims are checked serially. Claims made on both sides of a network split remain valid
// until it heals; then the earlier one wins. An account keeps the names that it has had, even once it is deleted.
//
// Any node can verify a token without a lookup. Whether its user still exists and has not logged it
// out is read from the user's partition.
//
// Each token belongs to a generation. A new password, and logging out everywhere, start the next
// one and invalidate all earlier tokens, regardless of the nodes' clocks.
//
// The service limits guesses of passwords and codes, and requests for e-mail. A front end only
// needs to pass the client's address, with ratelimit.WithClient, and to respond to a
// ratelimit.Error.
package users

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"aidanwoods.dev/go-paseto"

	"grapevine/services/accounts/access"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/issuers"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/memo"
)

// Policy applies the rules of the community.
type Policy interface {
	// Precheck returns the error with which Admit would reject a sign-up now.
	Precheck(ctx context.Context, n social.NewUser) error
	// Admit accepts a sign-up request.
	Admit(ctx context.Context, n social.NewUser) (social.Admission, error)
	// CheckAddress refuses an email address, or "" for none, that is not allowed.
	CheckAddress(ctx context.Context, address string) (social.Admission, error)
	// CheckIdentity refuses a person whom a suspension blocks.
	CheckIdentity(ctx context.Context, person social.ExternalIdentity) error
	// BlockPeople adds the people to whom an account is linked to what its suspension blocks.
	BlockPeople(ctx context.Context, user string, people []social.ExternalIdentity) error
	// IPDays returns for how many days the addresses of sign-ups and logins are kept.
	IPDays(ctx context.Context) (int, error)
	// Provider returns the community's provider of single sign-on.
	Provider(ctx context.Context) (schema.Provider, error)
	// RequiresStaffTwoFactor returns the setting of that name.
	RequiresStaffTwoFactor(ctx context.Context) (bool, error)
	// StaffSeen notes that a moderator or an admin has made a request.
	StaffSeen()
	// Staff returns the ids of the accounts to notify of a sign-up.
	Staff(ctx context.Context) []string
	// Screen refuses texts that are not allowed.
	Screen(ctx context.Context, field string, texts ...string) error
}

// Config is what the service needs.
type Config struct {
	Rows store.Rows
	// Secrets signs tokens and codes, and encrypts the secrets of authenticators.
	Secrets *secrets.Keyring
	// Earliest returns a time that has certainly come. Nil means Now.
	Earliest func() time.Time
	// Now is the wall clock. Nil means time.Now.
	Now func() time.Time
	// Cache holds decrypted tokens and decoded users. If nil, nothing is cached.
	Cache *memo.Cache
	// Ended is called after tokens of an account were revoked: from then on, all reachable owners
	// reject them. It may be nil.
	Ended func(ctx context.Context, user string)
	// Policy decides who may sign up, and which words are allowed. Nil allows everything.
	Policy Policy
	// HasFederated reports whether other servers may know the community's accounts. Nil means that they do not.
	HasFederated func(context.Context) bool
	// OwnersHaveAll reports whether no other node, reachable or not, has a write of a slot that its owners lack. Nil
	// means always.
	OwnersHaveAll func(context.Context, store.Slot) bool
	// PublicURL is the site for which passkeys work, and to which verified links lead back. Without it, passkeys work on localhost.
	PublicURL string
	// Mail is needed for e-mail addresses and resets.
	Mail Mail
	// SendsEmail reports whether mail reaches members. Nil means never.
	SendsEmail func() bool
	// CountGuess passes a guess to the GuessCounter that tracks its limits for the whole cluster.
	// Nil means that the service counts locally.
	CountGuess func(ctx context.Context, g Guess) (wait time.Duration, err error)
	// HashParallel is the maximum number of passwords hashed at once. 0 means one per core.
	HashParallel int
	// HashWaiting is the maximum number of requests waiting to hash a password; further ones fail
	// with Overloaded. 0 means 256.
	HashWaiting int
	// HashCost is the cost of a new password hash. The zero Cost means DefaultCost.
	HashCost Cost
	// SignUpsPerMinute limits the sign-ups from one client address; 0 means no limit.
	SignUpsPerMinute int
	// ExemptsPrivate lifts that limit for loopback and private addresses.
	ExemptsPrivate bool
	// MembersOnly reports whether only members may read the community. Nil means never.
	MembersOnly func() bool
}

// Service manages accounts. It is safe for concurrent use.
type Service struct {
	rows       store.Rows
	access     access.Service
	earliest   func() time.Time
	now        func() time.Time
	ended      func(context.Context, string)
	policy     Policy // may be nil
	mail       Mail
	secrets    *secrets.Keyring
	factors    secrets.Cipher
	passwords  *hasher
	ceremonies secrets.Envelope[ceremony]
	publicURL  string
	tokenKeys  *secrets.Keys[paseto.V4SymmetricKey]
	tokens     memo.Table[claims] // by the hash of the token
	profiles   *memo.Memo[*social.User]
	limits     *limits
	countGuess func(context.Context, Guess) (time.Duration, error)
	signUps    signUpLimit

	membersOnly   func() bool
	sendsEmail    func() bool
	hasFederated  func(context.Context) bool
	ownersHaveAll func(context.Context, store.Slot) bool
}

// New returns the service. It fails only if a limit in cfg is out of range.
func New(cfg Config) (*Service, error) {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Earliest == nil {
		cfg.Earliest = cfg.Now
	}
	if cfg.Ended == nil {
		cfg.Ended = func(context.Context, string) {}
	}
	if cfg.MembersOnly == nil {
		cfg.MembersOnly = func() bool { return false }
	}
	if cfg.OwnersHaveAll == nil {
		cfg.OwnersHaveAll = func(context.Context, store.Slot) bool { return true }
	}
	if cfg.HasFederated == nil {
		cfg.HasFederated = func(context.Context) bool { return false }
	}
	if cfg.CountGuess == nil {
		counter := NewGuessCounter()
		cfg.CountGuess = func(_ context.Context, g Guess) (time.Duration, error) { return counter.Count(g), nil }
	}
	passwords, err := newHasher(cfg)
	if err != nil {
		return nil, err
	}
	tokens := memo.NewTable(cfg.Cache, "tokens", claims.size)
	s := &Service{
		rows: cfg.Rows, now: cfg.Now, earliest: cfg.Earliest, ended: cfg.Ended, membersOnly: cfg.MembersOnly, hasFederated: cfg.HasFederated,
		ownersHaveAll: cfg.OwnersHaveAll, sendsEmail: cfg.SendsEmail,
		access:  access.Service{Issuers: issuers.Service{Rows: cfg.Rows, Secrets: cfg.Secrets}, Now: cfg.Now},
		secrets: cfg.Secrets, tokenKeys: newTokenKeys(), factors: secrets.NewCipher(cfg.Secrets, "second factors"),
		ceremonies: secrets.NewEnvelope[ceremony](cfg.Secrets, "passkey challenges"), publicURL: cfg.PublicURL,
		policy: cfg.Policy, mail: cfg.Mail, passwords: passwords, tokens: tokens, limits: newLimits(),
		countGuess: cfg.CountGuess, signUps: newSignUpLimit(cfg),
	}
	s.profiles = memo.New(cfg.Cache, memo.Func[*social.User]{Name: "profiles", Compute: s.readProfiles, Size: profileSize})
	return s, nil
}

// Get returns the user that ref names, by id or @name. Here and in all lists, an account whose
// standing is hidden is treated as nonexistent.
func (s *Service) Get(ctx context.Context, ref string) (social.User, error) {
	return consistency.Confirm(ctx, func(ctx context.Context) (social.User, error) { return s.Find(ctx, ref) })
}

// Resolve returns the id of the user that ref names, by id or @name.
func (s *Service) Resolve(ctx context.Context, ref string) (string, error) {
	u, err := s.Get(ctx, ref)
	return u.ID, err
}

// Find is like Get, but does not ask other owners before it reports NotFound. It is for guesses, such as
// the words of a search, most of which name nobody.
func (s *Service) Find(ctx context.Context, ref string) (social.User, error) {
	id, err := s.lookUp(ctx, ref)
	if err != nil {
		return social.User{}, err
	}
	row, err := s.rows.Get(ctx, schema.User(id))
	switch {
	case errors.Is(err, store.ErrNotFound), schema.StandingOf(row).Hidden() && ctx.Value(ownerKey{}) != id:
		return social.User{}, noUser(ref)
	case err != nil:
		return social.User{}, fmt.Errorf("read user %s: %w", id, err)
	}
	u, err := schema.DecodeUser(id, row)
	if err == nil {
		err = s.checkNamed(ctx, ref, u)
	}
	if err != nil {
		return social.User{}, err
	}
	return u, nil
}

// Inspect returns the user that ref names, whatever its standing, and its mailbox. It is for moderators.
func (s *Service) Inspect(ctx context.Context, ref string) (u social.User, box social.Mailbox, err error) {
	id, err := consistency.Confirm(ctx, func(ctx context.Context) (string, error) { return s.lookUp(ctx, ref) })
	if err != nil {
		return u, box, err
	}
	a, err := s.latest(ctx, id)
	if err == nil {
		err = s.checkNamed(ctx, ref, a.user)
	}
	return a.user, social.Mailbox{Address: a.Email, Unconfirmed: a.NewEmail, Languages: a.languages}, err
}

// lookUp returns the id that a ref stands for, without checking that the user exists.
func (s *Service) lookUp(ctx context.Context, ref string) (string, error) {
	if name, isName := cutName(ref); isName {
		for _, form := range []string{ref, name} { // folding may change an internationalized domain
			if address, ok := text.Address(form); ok {
				return s.holder(ctx, address)
			}
		}
		return s.claimant(ctx, name)
	}
	if _, ok := social.SlotOf(ref); !ok {
		return "", social.Errorf(social.NotFound, "%.40q is not a user ID; to use a username, put @ in front of it", ref)
	}
	return ref, nil
}

func noUser(ref string) error {
	return social.Errorf(social.NotFound, "there is no user %.40q", ref).WithCode(social.CodeUserNotFound)
}

// GetMany returns the users of the ids in their order, leaving out those that
// do not exist.
func (s *Service) GetMany(ctx context.Context, ids []string) ([]social.User, error) {
	found, err := s.profiles.GetMany(ctx, ids)
	if err != nil {
		return nil, err
	}
	users := make([]social.User, 0, len(ids))
	for _, u := range found {
		if u != nil {
			users = append(users, *u)
		}
	}
	return users, nil
}

// ByID is like GetMany, but a majority confirms that an account does not exist: the caller may forget it.
func (s *Service) ByID(ctx context.Context, ids []string) ([]social.User, error) {
	users, err := s.GetMany(ctx, ids)
	if err != nil || len(users) == len(ids) {
		return users, err
	}
	return s.GetMany(consistency.Confirming(ctx), ids)
}

// readProfiles returns the user of each id, or nil for one that does not exist or is hidden.
func (s *Service) readProfiles(ctx context.Context, ids []string) ([]*social.User, error) {
	keys := make([]store.Key, len(ids))
	for i, id := range ids {
		keys[i] = schema.User(id)
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read %d users: %w", len(ids), err)
	}
	users := make([]*social.User, len(ids))
	for i, row := range rows {
		if !row.Exists() || schema.StandingOf(row).Hidden() {
			continue
		}
		u, err := schema.DecodeUser(ids[i], row)
		if err != nil {
			return nil, err
		}
		users[i] = &u
	}
	return users, nil
}

// profileSize estimates the memory of a user, in bytes.
func profileSize(u *social.User) int {
	if u == nil {
		return 0
	}
	size := 256 + len(u.DisplayName) + len(u.Bio) + len(u.Avatar) + len(u.Header) + len(u.Data)
	if size += len(u.BioHTML); u.Fields != nil {
		for i := range *u.Fields {
			size += 256 + len(u.FieldHTML(i))
		}
	}
	if u.Aliases != nil {
		size += 256 * len(*u.Aliases)
	}
	if u.Origin != nil {
		size += 256 * (1 + len(u.Origin.Emoji))
	}
	return size
}

// List returns all members, newest first, and how many partitions answered.
func (s *Service) List(ctx context.Context, pageReq social.PageRequest) (social.Page[social.User], store.Coverage, error) {
	var coverage store.Coverage
	var entries []store.Entry
	page, err := paging.List[social.User]{
		Scan: func(ctx context.Context, after string, limit int) (ids []string, err error) {
			var c store.Coverage
			after = min(cmp.Or(after, social.RemotePrefix), social.RemotePrefix)
			entries, c, err = s.rows.ScanIndex(ctx, store.IndexRange{Family: schema.FamilyUser, After: after, Reverse: true, Limit: limit})
			if err != nil {
				return nil, fmt.Errorf("list users: %w", err)
			}
			if coverage.Asked == 0 || c.Answered < coverage.Answered {
				coverage = c // the lowest coverage among the page's scans
			}
			for _, e := range entries {
				ids = append(ids, e.Key.Sort)
			}
			return ids, nil
		},
		Load: func(_ context.Context, ids []string) (all []social.User, err error) {
			all = make([]social.User, len(ids))
			for i, id := range ids {
				if all[i], err = schema.DecodeUser(id, entries[i].Row); err != nil {
					return nil, err
				}
			}
			return all, nil
		},
		Hidden: func(u social.User) bool { return u.ID == "" || u.Standing.Hidden() },
	}.Page(ctx, pageReq)
	return page, coverage, err
}

// Delete deletes the account of the authenticated user, whom ref must name. The account and its
// tokens stop working immediately; its posts and follows are removed soon after.
func (s *Service) Delete(ctx context.Context, who social.Identity, ref string) error {
	u, err := s.Own(ctx, who, ref)
	if err == nil {
		err = s.BlockIfSuspended(ctx, u)
	}
	if err != nil {
		return err
	}
	err = txn.Run(ctx, u.ID, func(tx context.Context) error {
		row, err := s.rows.Get(consistency.Confirming(tx), schema.User(u.ID)) // a majority, as in reauthenticate
		if err != nil {
			return err
		}
		return s.revokeTokens(tx, u.ID, store.Write{Mutations: schema.MemberRemoval(u, row)})
	})
	if err != nil {
		return fmt.Errorf("delete user %s: %w", u.ID, err)
	}
	return nil
}

// ConfirmDeletion is Delete, if the password is right.
func (s *Service) ConfirmDeletion(ctx context.Context, who social.Identity, ref, password string) error {
	if _, err := s.reauthenticate(ctx, who, ref, "password", password); err != nil {
		return err
	}
	return s.Delete(ctx, who, ref)
}

// Own returns the user that ref names, which must be the authenticated user.
func (s *Service) Own(ctx context.Context, who social.Identity, ref string) (social.User, error) {
	if who.Anonymous() {
		return social.User{}, social.Errorf(social.Unauthenticated, "log in to change your account")
	}
	u, err := s.Get(ctx, ref)
	if err != nil {
		return social.User{}, err
	}
	if u.ID != who.User {
		return social.User{}, social.Errorf(social.Forbidden, "you can change only your own account")
	}
	return u, nil
}
