package moderation

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// communityTimeout is how long Community waits for an owner before it uses the cached value.
const communityTimeout = time.Second

// Community returns the community's public description. If no owner answers, it returns the last
// one that this node has read. Callers must not modify it.
func (s *Service) Community(ctx context.Context) (social.Community, error) {
	last := s.community.Load()
	if last == nil {
		return s.readCommunity(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, communityTimeout)
	defer cancel()
	if c, err := s.readCommunity(ctx); err == nil {
		return c, nil
	}
	return *last, nil
}

func (s *Service) readCommunity(ctx context.Context) (social.Community, error) {
	c := social.Community{Rules: []string{}}
	entries, err := s.Rows.Scan(ctx, schema.CommunityParts())
	if err != nil {
		return c, fmt.Errorf("read the description of the community: %w", err)
	}
	for _, e := range entries {
		if err := schema.DecodeDocumentInto(e.Row, &c); err != nil {
			return c, err
		}
		if at := e.Row.Time().Time(); at.After(c.UpdatedAt) {
			c.UpdatedAt = at
		}
	}
	c.Name = cmp.Or(c.Name, social.DefaultCommunityName)
	s.community.Store(&c)
	return c, nil
}

// communityChange collects changes to fields of social.Community. Each field is a row, so that the
// sides of a network split can change different ones.
type communityChange struct {
	members   []string
	mutations []store.Mutation
}

func (c *communityChange) set(member string, value any) {
	c.members = append(c.members, member)
	c.mutations = append(c.mutations, store.Mutation{Key: schema.CommunityPart(member), Op: store.Put, Value: schema.Document(map[string]any{member: value})})
}

func (c *communityChange) setText(member string, value *string) {
	if value != nil {
		c.set(member, tidy(*value))
	}
}

func tidy(s string) string { return strings.TrimSpace(text.Lines(s)) }

// Describe changes the community's description and returns all of it. It requires an admin.
func (s *Service) Describe(ctx context.Context, who social.Identity, patch social.CommunityPatch) (social.Community, error) {
	by, err := s.staff(ctx, who, social.RoleAdmin)
	if err != nil {
		return social.Community{}, err
	}
	var change communityChange
	change.setText("name", patch.Name)
	change.setText("description", patch.Description)
	change.setText("contact", patch.Contact)
	if patch.Accent != nil {
		if !accent.MatchString(*patch.Accent) {
			return social.Community{}, social.InvalidField("accent", "must be a colour such as #1e7f8c, or empty")
		}
		change.set("accent", strings.ToLower(*patch.Accent))
	}
	if patch.Rules != nil {
		rules, err := tidyRules(*patch.Rules)
		if err != nil {
			return social.Community{}, err
		}
		change.set("rules", rules)
	}
	if patch.ContactUser != nil {
		id, err := s.contactUser(ctx, *patch.ContactUser)
		if err != nil {
			return social.Community{}, err
		}
		change.set("contact_user", id)
	}
	return s.changeCommunity(ctx, by, change)
}

var accent = regexp.MustCompile(`^(#[[:xdigit:]]{6})?$`)

func tidyRules(rules []string) ([]string, error) {
	tidied := make([]string, len(rules))
	for i, rule := range rules {
		tidied[i] = tidy(rule)
		rule, hint, _ := strings.Cut(tidied[i], social.RuleHint)
		if !text.Visible(rule) || utf8.RuneCountInString(rule) > social.MaxRule || utf8.RuneCountInString(hint) > social.MaxRuleHint {
			return nil, social.InvalidField(fmt.Sprintf("rules[%d]", i), "must have 1 to %d characters, and its explanation at most %d", social.MaxRule, social.MaxRuleHint)
		}
	}
	return tidied, nil
}

// contactUser returns the id of the account that ref names, and "" for an empty ref.
func (s *Service) contactUser(ctx context.Context, ref string) (string, error) {
	if ref == "" {
		return "", nil
	}
	id, err := s.Users.Resolve(ctx, ref)
	if social.KindOf(err) == social.NotFound {
		err = social.InvalidField("contact_user", "there is no account %.40q; use an ID or @username", ref)
	} else if social.IsRemote(id) {
		err = social.InvalidField("contact_user", "is on another server; choose a member")
	}
	return id, err
}

// SetCommunityImage replaces one of the community's images. A nil file removes it. It requires an admin.
func (s *Service) SetCommunityImage(ctx context.Context, who social.Identity, which social.CommunityImage, file io.Reader) (social.Community, error) {
	by, err := s.staff(ctx, who, social.RoleAdmin)
	if err != nil {
		return social.Community{}, err
	}
	var picture *social.Media
	var use []store.Mutation
	if file != nil {
		m, err := s.Media.UploadCommunityImage(ctx, which, file)
		if err != nil {
			return social.Community{}, err
		}
		picture, use = &m, schema.UseMedia(schema.ProfilePicture(social.Operators, m.ID))
	}
	return txn.Result(ctx, social.Operators, func(tx context.Context) (social.Community, error) {
		change := communityChange{mutations: slices.Clone(use)}
		// There is more than one to delete if both sides of a split have set a picture.
		former, err := s.Rows.Scan(tx, schema.Of(schema.FamilyProfilePicture, social.Operators, "", false, social.MaxPage))
		if err != nil {
			return social.Community{}, fmt.Errorf("list pictures of the community: %w", err)
		}
		c, err := s.readCommunity(tx)
		if err != nil {
			return c, err
		}
		isKept := map[string]bool{}
		for other, m := range c.Images() {
			if m != nil && other != which {
				isKept[m.ID] = true
			}
		}
		for _, e := range former {
			if !isKept[schema.Other(e.Key)] {
				change.mutations = append(change.mutations, schema.EndMedia(e.Key)...)
			}
		}
		change.set(string(which), picture)
		return s.changeCommunity(tx, by, change)
	})
}

func (s *Service) changeCommunity(ctx context.Context, by staff, c communityChange) (social.Community, error) {
	if err := s.commit(ctx, s.entry(by, social.ActCommunity, social.Operators, strings.Join(c.members, ", ")), c.mutations...); err != nil {
		return social.Community{}, err
	}
	return s.readCommunity(ctx)
}
