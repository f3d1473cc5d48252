package social

import (
	"encoding/json"
	"strings"
	"time"
)

// Notification reports other users' actions to a user. P is the type of its post. A notification of
// several actions has the id and time of the newest.
type Notification[P any] struct {
	ID        string           `json:"id"`
	Kind      NotificationKind `json:"kind" doc:"poll: a poll that you made or voted in has ended. edit: a post that you reposted was edited. A direct message is a mention or reply whose post is direct."`
	GroupKey  string           `json:"group_key,omitempty" doc:"The same for all notifications that are grouped into one item: likes of one post, reposts of one post, or follows on one day (UTC)."`
	Actors    []User           `json:"actors" nullable:"false" doc:"The accounts that did it: at most three, newest first."`
	Count     int              `json:"count" doc:"The number of accounts that did it."`
	Post      P                `json:"post,omitempty" doc:"The post that was liked, reposted or edited, that mentions, quotes or replies to you, or whose poll has ended."`
	CreatedAt time.Time        `json:"created_at"`
	Read      bool             `json:"read"`
	Filtered  bool             `json:"filtered,omitempty" doc:"Whether your notification policy has set it aside."`

	Report   *Report `json:"report,omitempty" doc:"For the kind report: the report, without its copy of the post."`
	Reported *User   `json:"reported,omitempty" doc:"For the kind report: the account that it is about."`
	Notice   *Notice `json:"notice,omitempty" doc:"For the kind warning: what the moderator did, and why."`
}

// NotificationDedupKey returns what a notification of one act, encoded as JSON, tells: its kind, who did it
// and with which post. An act that is undone and repeated is the same. It returns "" for
// anything else.
func NotificationDedupKey(notification []byte) string {
	var n Notification[struct {
		ID string `json:"id"`
	}]
	if err := json.Unmarshal(notification, &n); err != nil || n.Kind == "" || len(n.Actors) != 1 {
		return ""
	}
	if info := NotificationInfo(n.Kind); info.Recurs || info.Subject == SubjectRecord {
		return n.ID
	}
	return string(n.Kind) + " " + n.Actors[0].ID + " " + n.Post.ID
}

// NotificationDedupWindow is for how long streams and webhooks do not tell again of an act that is undone
// and repeated.
const NotificationDedupWindow = 24 * time.Hour

// NotificationPage is a page of notifications, newest first.
type NotificationPage[P any] struct {
	Page[Notification[P]]
	Unread int `json:"unread" doc:"The total number of unread notifications before grouping, up to 100."`
}

// NotificationQuery selects and groups notifications. The zero value selects them one by one, without
// filtered ones and those of moderation.
type NotificationQuery struct {
	Kinds   []NotificationKind // if not nil, only these
	Actor   string             // only those caused by the account with this id
	Group   string             // only those with this group key
	Grouped []NotificationKind // the kinds to combine, of those that have a Grouping

	Filtered FilteredSelection
}

// The timelines that have a Marker.
const (
	HomeMarker          = "home"
	NotificationsMarker = "notifications"
)

// Marker says how far an account has read a timeline, on any of its devices.
type Marker struct {
	LastReadID string    `json:"last_read_id"`
	Version    int       `json:"version" doc:"Increases each time the marker is set."`
	UpdatedAt  time.Time `json:"updated_at"`
}

// Markers holds the markers that an account has set.
type Markers struct {
	Home          *Marker `json:"home,omitempty"`
	Notifications *Marker `json:"notifications,omitempty"`
}

// ChannelMessage is a message that an account published in a channel.
type ChannelMessage struct {
	ID        string    `json:"id"`
	Channel   string    `json:"channel"`
	Author    string    `json:"author" doc:"The author's user ID."`
	Message   string    `json:"message"`
	CreatedAt time.Time `json:"created_at"`
}

// Channel is a private channel: only its members read it and publish to it.
type Channel struct {
	Name  string `json:"name" doc:"Use it wherever a channel name is expected."`
	Title string `json:"title"`
	Owner string `json:"owner" doc:"The ID of the account that manages the members."`
}

// privateChannels is the prefix of private channel names. A name also contains the ids of the owner
// and the channel. So nobody can take over a channel that is in use, the sides of a split cannot
// give one name to two channels, and a node that has not received a channel does not treat it as
// open.
const privateChannels = "private."

// RemovedTitle replaces the title of a channel that a moderator has removed. Its messages are those of all its
// members, and stay.
const RemovedTitle = "(removed)"

// PrivateChannel returns the name of a private channel.
func PrivateChannel(owner, id string) string { return privateChannels + strings.ToLower(owner+"."+id) }

// SplitChannel returns the ids in the folded name of a private channel, and false for an open one.
func SplitChannel(name string) (owner, id string, private bool) {
	ids, private := strings.CutPrefix(name, privateChannels)
	owner, id, _ = strings.Cut(strings.ToUpper(ids), ".")
	_, isOwner := SlotOf(owner)
	_, isID := SlotOf(id)
	return owner, id, private && isOwner && isID
}

// NewChannelMessage is the input for publishing. Key, when not empty, is the client's
// Idempotency-Key: publishing again with the same key returns the first message.
type NewChannelMessage struct {
	Channel string `json:"channel" minLength:"1" maxLength:"64" doc:"1 to 64 characters of a-z, 0-9, period, - and _."`
	Message string `json:"message" minLength:"1" maxLength:"4096" doc:"At most 4096 bytes."`
	Key     string `json:"-"`
}

// Limits of notifications and channels.
const (
	MaxNotifications  = 1000               // per user; older ones are removed
	MaxActors         = 3                  // shown per notification
	MaxUnread         = 100                // unread notifications are counted up to this
	MaxChannel        = 64                 // characters of a channel's name
	MaxChannels       = 100                // private ones that an account owns
	MaxChannelMembers = 1000               // of a private channel
	MaxMessage        = 4 << 10            // bytes of a message
	MaxChannelHistory = 500                // per channel; older ones are removed
	ChannelHistory    = 7 * 24 * time.Hour // how long messages can be read
)

// FoldChannel returns the lower-case form in which channel names are compared, or "" for an invalid
// name. Names have 1 to MaxChannel characters from a-z, 0-9, dot, - and _.
func FoldChannel(name string) string {
	name = FoldName(name)
	if len(name) > MaxChannel || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789._-") != "" {
		return ""
	}
	return name
}
