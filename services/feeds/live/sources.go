package live

import (
	"context"
	"slices"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// refreshAge is the age at which Next reloads the followed hashtags and list members.
	// Service.Recheck reloads them immediately.
	refreshAge = 10 * time.Second
	// maxSources is the maximum total of followed hashtags and list members per stream.
	maxSources = 500
	// maxSent is the number of home posts that a stream remembers in order to skip duplicates.
	maxSent = 64
)

// source is a further list that feeds a channel: a followed hashtag, or a member's posts.
type source struct {
	channel int
	list    list
}

// beginSources joins the sources of a new stream, and waits until they are being followed. It fails
// with NotFound if the viewer has no list that a channel names.
func (st *Stream) beginSources(ctx context.Context) error {
	for _, c := range st.channels {
		if c.members == nil {
			continue
		}
		missing := social.Errorf(social.NotFound, "you have no list %.40q", c.owner)
		if _, isID := social.SlotOf(c.owner); !isID {
			return missing
		}
		rows, err := st.s.cfg.Store.GetMany(consistency.Everyone(ctx), []store.Key{schema.UserList(st.who.User, c.owner)})
		if err != nil {
			return err
		}
		if !rows[0].Exists() {
			return missing
		}
	}
	st.refreshFromMajority(ctx)
	st.awaitSources(ctx)
	return nil
}

// awaitSources waits until the sources are being followed.
func (st *Stream) awaitSources(ctx context.Context) {
	for _, t := range st.sources {
		if _, err := st.s.hub.known(ctx, t.feed); err != nil {
			break // like a page of the home timeline, a stream tolerates an owner that is down
		}
	}
}

// refresh makes the sources match the viewer's followed hashtags and list members. If these cannot
// be read, the sources stay as they are until the next call.
func (st *Stream) refresh(ctx context.Context) { st.setSources(st.wantedSources(ctx)) }

// refreshFromMajority is refresh for when the viewer may have just changed them through another node.
func (st *Stream) refreshFromMajority(ctx context.Context) {
	st.setSources(consistency.Latest(ctx, st.wantedSources))
}

func (st *Stream) setSources(wanted []source, err error) {
	st.refreshed = st.s.cfg.Now()
	if err != nil {
		st.s.cfg.Logger.Debug("a stream could not read its hashtags and lists; will retry", "error", err)
		return
	}
	tails := map[source]*tail{}
	for _, s := range wanted[:min(len(wanted), maxSources)] {
		if tails[s] = st.sources[s]; tails[s] == nil {
			tails[s], _ = st.s.hub.join(s.list, st.w, uint64(s.channel), nil)
		}
	}
	for s, t := range st.sources {
		if tails[s] == nil {
			st.s.hub.leave(t)
		}
	}
	st.sources = tails
}

func (st *Stream) wantedSources(ctx context.Context) (wanted []source, _ error) {
	for i, c := range st.channels {
		switch {
		case i == st.home:
			tags, err := st.s.cfg.Posts.FollowedTags(ctx, st.who)
			if err != nil {
				return nil, err
			}
			for _, tag := range tags {
				wanted = append(wanted, source{i, listOf(schema.Tagged(tag, ""))})
			}
		case c.members != nil:
			rows, err := st.s.cfg.Store.Scan(ctx, schema.ListMembers(st.who.User, c.owner, "", social.MaxListMembers))
			if err != nil {
				return nil, err
			}
			clear(c.members)
			for _, e := range rows {
				_, _, member := schema.SplitListMember(e.Key)
				if c.members[member] = true; member != st.who.User {
					wanted = append(wanted, source{i, listOf(schema.AuthorPost(member, ""))})
				}
			}
		}
	}
	return wanted, nil
}

// wasSent reports whether a post of home was just sent from another source, and remembers it if not.
func (st *Stream) wasSent(id string) bool {
	if len(st.sources) == 0 {
		return false
	}
	if slices.Contains(st.sent, id) {
		return true
	}
	st.sent = append(st.sent[max(0, len(st.sent)-maxSent+1):], id)
	return false
}
