package posts

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Federation finds what other servers have.
type Federation interface {
	// On reports whether the community federates. It must be cheap.
	On(ctx context.Context) bool
	// HasRelays reports whether public posts may be sent to a relay. It must be cheap.
	HasRelays(ctx context.Context) bool
	// Accounts returns the ids of the accounts at some addresses. It asks their servers for those that
	// are not stored, for at most wait. If some cannot be found out, it returns the others, and Unavailable.
	Accounts(ctx context.Context, addresses []string, wait time.Duration) (map[string]string, error)
	// CompleteThread fetches the missing replies and parents of a remote post in the background.
	CompleteThread(ctx context.Context, p social.Post)
	// RefreshPost brings a remote post that a viewer looks at up to date, in the background. It must be cheap.
	RefreshPost(viewer social.Identity, p *social.Post)
}

// How long a post waits for the account at an address that is new to this community.
const (
	// mentionWait lets the response show the mention if the server is quick. Otherwise it is added later.
	mentionWait = 500 * time.Millisecond
	// recipientWait is longer, because recipients never change.
	recipientWait = 6 * time.Second
)

func lookupWait(localOnly, recipients bool) time.Duration {
	switch {
	case localOnly:
		return 0
	case recipients:
		return recipientWait
	}
	return mentionWait
}

// addAddresses adds the remote accounts that a text mentions to users, which maps names to ids and may be nil.
func (s *Service) addAddresses(ctx context.Context, t string, found []text.Entity, users map[string]string, wait time.Duration) (map[string]string, error) {
	if !mayHaveAddress(t) || s.federation == nil || !s.federation.On(ctx) {
		return users, nil
	}
	addresses := text.Addresses(t, found, s.hosts("")...)
	if len(addresses) == 0 {
		return users, nil
	}
	remote, err := s.federation.Accounts(ctx, text.AsWritten(t, addresses), wait)
	if users == nil && len(remote) > 0 {
		users = map[string]string{}
	}
	for address, id := range remote {
		users[strings.ToLower(address)] = id
	}
	return users, err
}

func mayHaveAddress(t string) bool { return strings.Count(t, "@") >= 2 }

// Unresolved returns the addresses in a member's post that may still become mentions.
func (s *Service) Unresolved(p social.Post) []string {
	if !p.Visibility.Open() || p.LocalOnly {
		return nil
	}
	return slices.DeleteFunc(text.Addresses(p.Text, p.Entities, s.hosts("")...), func(address string) bool {
		return slices.ContainsFunc(p.Entities, func(e text.Entity) bool { return strings.ToLower(e.Username) == address })
	})
}

// federates returns the field that makes fan-out pass a post or an edit on to federation even if its
// author has no remote followers.
func (s *Service) federates(ctx context.Context, p social.Post) []store.FieldValue {
	namesRemote := social.IsRemote(p.ReplyToAuthor) || slices.ContainsFunc(p.Mentions, social.IsRemote) ||
		slices.ContainsFunc(p.Entities, func(e text.Entity) bool { return social.IsRemote(e.User) })
	isRelayed := p.IsPublic() && s.federation != nil && s.federation.HasRelays(ctx)
	if namesRemote || isRelayed || s.mayConcernRemote(ctx, p) {
		return []store.FieldValue{schema.Flag(schema.FieldFederates, true)}
	}
	return nil
}

// mayConcernRemote reports whether a post has a quote or an unresolved address, or is a reply that anyone may
// read, while the community federates. Such a reply also goes to its group, and to the followers of its parent's author.
func (s *Service) mayConcernRemote(ctx context.Context, p social.Post) bool {
	refers := p.Quote != "" || p.ReplyTo != "" && p.Visibility.Open() && (p.ReplyToAuthor != p.Author || p.Group != "")
	if !refers && !mayHaveAddress(p.Text) || s.federation == nil || !s.federation.On(ctx) {
		return false
	}
	return refers || len(s.Unresolved(p)) > 0
}

// AddMentions turns addresses in a member's post into mentions, given their accounts. It is not an edit.
func (s *Service) AddMentions(ctx context.Context, id string, accounts map[string]string) error {
	return txn.Run(ctx, id, func(tx context.Context) error {
		rows, err := s.rows.GetMany(tx, []store.Key{schema.Post(id)})
		if err != nil {
			return fmt.Errorf("read post %s: %w", id, err)
		}
		if !rows[0].Exists() || len(accounts) == 0 {
			return nil
		}
		return s.mark(tx, schema.AddLateNames(id, rows[0], accounts))
	})
}
