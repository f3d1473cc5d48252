package notify

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// maxJoined is the maximum number of other users' channels listed for an account.
const maxJoined = 1000

// NewChannel creates a private channel that who owns, or returns the one that an earlier request
// with the same Idempotency-Key created.
func (s *Service) NewChannel(ctx context.Context, who social.Identity, title, key string) (social.Channel, error) {
	if !text.Visible(title) || strings.ContainsFunc(title, unicode.IsControl) {
		return social.Channel{}, social.InvalidField("title", "must be one line, and must not be blank")
	}
	if err := s.screen(ctx, who.User, "title", title); err != nil {
		return social.Channel{}, err
	}
	once := txn.Once{Rows: s.rows, Now: s.now, User: who.User, Scope: "channel", Key: key}
	return txn.Perform(ctx, once, func(ctx context.Context, id string) (social.Channel, error) {
		return s.private(ctx, who, social.PrivateChannel(who.User, id))
	}, func(remember txn.Remember) (social.Channel, error) {
		id := social.NewID(uint16(schema.User(who.User).Slot), s.now())
		w := store.Write{Mutations: []store.Mutation{
			{Key: schema.Channel(who.User, id), Op: store.Put, Value: []byte(title)},
			{Key: schema.ChannelMember(who.User, id, who.User), Op: store.Put},
		}}
		if err := remember(&w, id); err != nil {
			return social.Channel{}, err
		}
		err := txn.Run(ctx, who.User, func(tx context.Context) error {
			err := s.checkLimit(tx, schema.Of(schema.FamilyChannel, who.User, "", false, social.MaxChannels))
			if err == nil {
				_, err = s.rows.Write(tx, w)
			}
			return err
		})
		return social.Channel{Name: social.PrivateChannel(who.User, id), Title: title, Owner: who.User}, err
	})
}

// checkLimit fails with Conflict if a range has as many rows as its limit.
func (s *Service) checkLimit(ctx context.Context, r store.Range) error {
	n, err := s.rows.Count(ctx, r)
	if err == nil && n >= r.Limit {
		err = social.Errorf(social.Conflict,
			"there can be no more than %d %s; remove one first", n, schema.KindOf(r.Family).Name).
			WithCode(social.CodeLimitReached)
	}
	return err
}

// Channels lists the private channels of which who is a member, by title.
func (s *Service) Channels(ctx context.Context, who social.Identity) ([]social.Channel, error) {
	var names []string
	for _, f := range []store.Family{schema.FamilyChannel, schema.FamilyJoined} { // the reverse index row of a new one may lag
		entries, err := s.rows.Scan(ctx, schema.Of(f, who.User, "", false, maxJoined))
		if err != nil {
			return nil, fmt.Errorf("list channels of %s: %w", who.User, err)
		}
		for _, e := range entries {
			owner := who.User
			if member, _, paired := schema.Pair(e.Key); paired {
				owner = schema.Account(member)
			}
			names = append(names, social.PrivateChannel(owner, schema.Last(e.Key)))
		}
	}
	slices.Sort(names)
	found, err := s.joined(ctx, who, slices.Compact(names)...)
	slices.SortStableFunc(found, func(a, b social.Channel) int { return strings.Compare(text.Word(a.Title), text.Word(b.Title)) })
	return found, err
}

// joined returns the named private channels that exist and have who as a member.
func (s *Service) joined(ctx context.Context, who social.Identity, names ...string) ([]social.Channel, error) {
	var keys []store.Key
	for _, name := range names {
		owner, id, _ := social.SplitChannel(name)
		keys = append(keys, schema.Channel(owner, id), schema.ChannelMember(owner, id, who.User))
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read channels of %s: %w", who.User, err)
	}
	var found []social.Channel
	for i, name := range names {
		if made, exists := rows[2*i].Last(); exists && rows[2*i+1].Exists() {
			found = append(found, social.Channel{Name: name, Title: string(made.Value), Owner: schema.Account(keys[2*i])})
		}
	}
	return found, nil
}

// private returns a private channel of which who is a member, or NotFound.
func (s *Service) private(ctx context.Context, who social.Identity, name string) (social.Channel, error) {
	name, none := social.FoldChannel(name), social.Errorf(social.NotFound, "you are not a member of a private channel with this name; GET /v1/channels lists yours")
	if _, _, private := social.SplitChannel(name); !private {
		return social.Channel{}, none
	}
	return consistency.Confirm(ctx, func(ctx context.Context) (social.Channel, error) {
		found, err := s.joined(ctx, who, name)
		switch {
		case err != nil:
			return social.Channel{}, err
		case len(found) == 0:
			return social.Channel{}, none
		}
		return found[0], nil
	})
}

// accessibleChannel returns the folded name of a channel, if it is open or who is a member.
func (s *Service) accessibleChannel(ctx context.Context, who social.Identity, name string) (string, error) {
	name, err := channelOf(name)
	if _, _, private := social.SplitChannel(name); private {
		_, err = s.private(ctx, who, name)
	}
	return name, err
}

// authorizeChannel returns the owner and id of a private channel. It fails unless who is a member
// and, if owned is set, the owner.
func (s *Service) authorizeChannel(ctx context.Context, who social.Identity, name string, owned bool) (owner, id string, err error) {
	c, err := s.private(ctx, who, name)
	if err == nil && owned && c.Owner != who.User {
		err = social.Errorf(social.Forbidden, "only the owner of the channel can do this")
	}
	owner, id, _ = social.SplitChannel(c.Name)
	return owner, id, err
}

// DeleteChannel deletes a private channel of who. Fan-out removes its members and messages.
func (s *Service) DeleteChannel(ctx context.Context, who social.Identity, name string) error {
	owner, id, err := s.authorizeChannel(ctx, who, name, true)
	if err != nil {
		return err
	}
	return s.writeAccess(ctx, store.Mutation{Key: schema.Channel(owner, id), Op: store.Remove, If: store.IfExists})
}

// Members lists the members of a private channel for one of them, oldest account first.
func (s *Service) Members(ctx context.Context, who social.Identity, name string, pageReq social.PageRequest) (social.Page[social.User], error) {
	owner, id, err := s.authorizeChannel(ctx, who, name, false)
	if err != nil {
		return social.Page[social.User]{}, err
	}
	return paging.List[social.User]{
		Scan: func(ctx context.Context, after string, limit int) (ids []string, _ error) {
			entries, err := s.rows.Scan(ctx, schema.Below(schema.Channel(owner, id), schema.FamilyChannelMember, schema.ChannelMember(owner, id, after).Sort, limit))
			for _, e := range entries {
				ids = append(ids, schema.Last(e.Key))
			}
			return ids, err
		},
		Load: func(ctx context.Context, ids []string) ([]social.User, error) {
			found, err := s.users.GetMany(ctx, ids)
			users := make([]social.User, len(ids))
			for _, u := range found {
				users[slices.Index(ids, u.ID)] = u
			}
			return users, err
		},
		Hidden: func(u social.User) bool { return u.ID == "" },
	}.Page(ctx, pageReq)
}

// AddMember adds another account to one of who's private channels. The new member can read earlier
// messages too.
func (s *Service) AddMember(ctx context.Context, who social.Identity, name, other string) error {
	owner, id, err := s.authorizeChannel(ctx, who, name, true)
	if err != nil {
		return err
	}
	member, err := s.users.Resolve(ctx, other)
	if err != nil {
		return err
	}
	if social.IsRemote(member) {
		return social.InvalidField("user", "is on another server, and cannot read channels; send a direct post instead")
	}
	blocked, err := s.relations.Blocked(ctx, who.User, []string{member})
	if err != nil {
		return err
	}
	if blocked[member] {
		return social.Errorf(social.Forbidden, "cannot add the member: one of the two accounts blocks the other").
			WithCode(social.CodeBlocked)
	}
	return txn.Run(ctx, owner, func(tx context.Context) error {
		if err := s.checkLimit(tx, schema.Below(schema.Channel(owner, id), schema.FamilyChannelMember, "", social.MaxChannelMembers)); err != nil {
			return err
		}
		return s.writeAccess(tx, store.Mutation{Key: schema.ChannelMember(owner, id, member), Op: store.Put})
	})
}

// RemoveMember removes an account from a private channel. Members can remove themselves, and the
// owner can remove others.
func (s *Service) RemoveMember(ctx context.Context, who social.Identity, name, other string) error {
	member, err := s.users.Resolve(ctx, other)
	if err != nil {
		return err
	}
	owner, id, err := s.authorizeChannel(ctx, who, name, member != who.User)
	if err != nil {
		return err
	}
	if member == owner {
		return social.Errorf(social.Conflict, "the owner cannot leave; delete the channel instead")
	}
	return s.writeAccess(ctx, store.Mutation{Key: schema.ChannelMember(owner, id, member), Op: store.Remove})
}

// writeAccess changes who may read a channel, on all reachable owners before it returns.
func (s *Service) writeAccess(ctx context.Context, m store.Mutation) error {
	if _, err := s.rows.Write(ctx, store.Write{Mutations: []store.Mutation{m}}); err != nil {
		return fmt.Errorf("write %s: %w", m.Key, err)
	}
	return nil
}
