package announcements

import (
	"context"
	"fmt"
	"slices"

	"github.com/forPelevin/gomoji"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	maxCount      = 10_000 // reactions that are counted per emoji
	maxEmojiBytes = 128
	// maxShown exceeds social.MaxReactions, since members can add new emoji at the same time.
	maxShown = 4 * social.MaxReactions
)

// React adds who's reaction to an announcement. It fails with Invalid for anything but one emoji or the
// shortcode of a custom one, and with Conflict for a further emoji beyond social.MaxReactions.
func (s *Service) React(ctx context.Context, who social.Identity, id, emoji string) error {
	if err := s.checkShown(ctx, who, id); err != nil {
		return err
	}
	if _, err := gomoji.GetInfo(emoji); err != nil && !s.IsCustomEmoji(emoji) {
		return errNoEmoji
	}
	return txn.Run(ctx, id, func(tx context.Context) error {
		used, err := s.emojiOf(tx, id)
		if err != nil {
			return err
		}
		if len(used) >= social.MaxReactions && !slices.Contains(used, emoji) {
			return social.Errorf(social.Conflict,
				"an announcement has at most %d different reactions; choose one of them", social.MaxReactions).
				WithCode(social.CodeLimitReached)
		}
		return s.write(tx, store.Mutation{Key: schema.Reaction(id, emoji, who.User), Op: store.Put})
	})
}

var errNoEmoji = social.InvalidField("emoji", "must be one emoji, or the shortcode of a custom one without colons")

// Unreact removes who's reaction to an announcement, if there is one.
func (s *Service) Unreact(ctx context.Context, who social.Identity, id, emoji string) error {
	if err := s.checkShown(ctx, who, id); err != nil {
		return err
	}
	if len(emoji) > maxEmojiBytes {
		return errNoEmoji
	}
	return s.write(ctx, store.Mutation{Key: schema.Reaction(id, emoji, who.User), Op: store.Remove})
}

// emojiOf returns the emoji with which members have reacted to an announcement. It reads one row for each.
func (s *Service) emojiOf(ctx context.Context, id string) (used []string, _ error) {
	for last := ""; len(used) < maxShown; used = append(used, last) {
		next, err := s.Rows.Scan(ctx, schema.NextReaction(id, last))
		if err != nil {
			return nil, fmt.Errorf("read reactions to %s: %w", id, err)
		}
		if len(next) == 0 {
			break
		}
		last = schema.ReactionEmoji(next[0].Key)
	}
	return used, nil
}

// reactions counts the reactions to an announcement.
func (s *Service) reactions(ctx context.Context, id string) (all []social.AnnouncementReaction, _ error) {
	used, err := s.emojiOf(ctx, id)
	if err != nil || len(used) == 0 {
		return nil, err
	}
	ranges := make([]store.Range, len(used))
	for i, emoji := range used {
		ranges[i] = schema.ReactionsWith(id, emoji, maxCount)
	}
	counts, err := s.Rows.CountMany(ctx, ranges)
	if err != nil {
		return nil, fmt.Errorf("count reactions to %s: %w", id, err)
	}
	for i, n := range counts {
		if n > 0 {
			all = append(all, social.AnnouncementReaction{Emoji: used[i], Count: n})
		}
	}
	return all, nil
}
