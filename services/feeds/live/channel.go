package live

import (
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// MaxChannels is the maximum number of channels per stream.
const MaxChannels = 16

// channel is one source of a stream's events.
type channel struct {
	name  string // as in events, with the tag or channel name folded
	owner string // the user, tag or channel that the list belongs to
	list  list
	kind  Kind // of its items
	// filter is for posts.
	filter social.PostFilter
	// members holds the authors of a list channel. It is nil for other channels.
	members map[string]bool
	// shown is set for a channel of posts whose client applies deletions or edits.
	shown *shown
	// sent is set for home and for a public channel. Each has its own, since they share posts.
	sent *sentSet
	// unsent holds the entries whose items could not be read, and resumeFrom the list's vector before the first of them.
	unsent     []entry
	resumeFrom *causal.Vector
	hasDropped bool // unsent was full
}

// concisePrefix, before the name of a timeline's channel, selects posts as social.PostFilter.Concise does.
const concisePrefix = "concise:"

// includes reports whether a post that passes the channel's filter belongs in the channel.
func (c channel) includes(p *social.Post) bool {
	if c.members != nil {
		return c.members[p.Author]
	}
	return c.name != "direct" || p.Visibility == social.Direct
}

// parseChannels parses channel names for a viewer.
func parseChannels(who social.Identity, names []string) ([]channel, error) {
	var all []channel
	for _, name := range names {
		c, err := parseChannel(who, name)
		if err == nil {
			err = who.Need(c.scope())
		}
		if err != nil {
			return nil, err
		}
		known := false
		for _, o := range all {
			if known = known || o.name == c.name; !known && o.filter.Followed && c.filter.Followed {
				return nil, social.InvalidField("channels", "has both home and concise:home; choose one")
			}
		}
		if !known {
			all = append(all, c)
		}
	}
	if len(all) == 0 || len(all) > MaxChannels {
		return nil, social.InvalidField("channels", "must be 1 to %d of home, notifications, direct, public, list:ID, tag:NAME and channel:NAME, separated by commas", MaxChannels)
	}
	return all, nil
}

// scope returns the scope that an app needs to follow the channel.
func (c channel) scope() social.Scope {
	if c.kind == KindPost {
		return "read:statuses"
	}
	return "read:notifications"
}

func parseChannel(who social.Identity, name string) (c channel, err error) {
	name, concise := strings.CutPrefix(name, concisePrefix)
	kind, of, named := strings.Cut(name, ":")
	c = channel{name: kind, owner: who.User, kind: KindPost, filter: social.PostFilter{Unmuted: true}}
	needsAccount := true
	switch {
	case name == "home":
		c.filter.Followed = true
		c.list = homeOf(who.User)
	case name == "direct":
		c.list, c.filter.Context = listOf(schema.Direct(who.User, "")), social.InThread
	case kind == "list" && named: // the viewer may be a member; refresh adds the others
		c.name, c.owner, c.members = name, of, map[string]bool{}
		c.list, c.filter.Context, c.filter.List = listOf(schema.AuthorPost(who.User, "")), social.InHome, of
	case name == "notifications":
		c.kind, c.list = KindNotification, listOf(schema.Notification(who.User, ""))
	case kind == "public" && slices.Contains([]string{"", ":local", ":remote"}, strings.TrimSuffix(name[len(kind):], ":media")):
		c.name, c.filter.WithMedia = name, strings.HasSuffix(name, ":media")
		c.filter.Local, c.filter.Remote = strings.HasPrefix(of, "local"), strings.HasPrefix(of, "remote")
		c.owner, c.list, c.filter.Public, needsAccount = "", public, true, false
	case kind == "tag" && named:
		tag, local := strings.CutSuffix(of, ":local")
		c.owner, c.filter.Local, needsAccount = social.FoldTag(tag), local, false
		c.list, c.filter.Tag, c.filter.Public = listOf(schema.Tagged(c.owner, "")), c.owner, true
		if c.name = "tag:" + c.owner + of[len(tag):]; c.owner == "" {
			return c, social.InvalidField("channels", "%.80q: a tag must be letters, digits and _ in any script, not only digits, and at most %d characters", name, social.MaxTag)
		}
	case kind == "channel" && named:
		c.owner = social.FoldChannel(of)
		c.kind, c.list = KindMessage, listOf(schema.ChannelMessage(c.owner, ""))
		if c.name = "channel:" + c.owner; c.owner == "" {
			return c, social.InvalidField("channels", "%.80q: a channel name must be 1 to %d characters from a-z, 0-9, period, - and _", name, social.MaxChannel)
		}
	default:
		return c, social.InvalidField("channels", "there is no channel %.80q; use home, notifications, direct, public, list:ID, tag:NAME or channel:NAME", name)
	}
	if concise {
		if c.kind != KindPost || name == "direct" {
			return c, social.InvalidField("channels", "%.80q cannot be concise; only home, public, list:ID and tag:NAME can", name)
		}
		c.name, c.filter.Concise = concisePrefix+c.name, true
	}
	if needsAccount && who.Anonymous() {
		return c, &social.Error{Kind: social.Unauthenticated, Field: "Authorization", Detail: "log in to stream " + c.name + "; public and tag:NAME need no token"}
	}
	return c, nil
}

// key identifies the channel and its owner in cursors.
func (c channel) key() uint64 {
	key := xxh3.HashString(c.name + "\x00" + c.owner)
	if c.list.isHome() {
		return key + 1 // as in the event IDs that clients hold
	}
	return key
}
