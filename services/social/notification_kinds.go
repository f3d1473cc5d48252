package social

// NotificationKind is the kind of action that a user is notified of.
type NotificationKind string

// The kinds of notification.
const (
	NotifyMention       NotificationKind = "mention"
	NotifyReply         NotificationKind = "reply"
	NotifyLike          NotificationKind = "like"
	NotifyRepost        NotificationKind = "repost"
	NotifyFollow        NotificationKind = "follow"
	NotifyFriendRequest NotificationKind = "friend_request"
	NotifyFriendAccept  NotificationKind = "friend_accept"
	NotifyFollowRequest NotificationKind = "follow_request"
	NotifyQuote         NotificationKind = "quote"
	NotifyPoll          NotificationKind = "poll" // a poll ended that the user made or voted in
	NotifyEdit          NotificationKind = "edit" // of a post that the user reposted

	NotifyNewPost NotificationKind = "new_post" // of an account that the user follows with Notify

	NotifySignUp  NotificationKind = "sign_up" // for moderators
	NotifyReport  NotificationKind = "report"  // for moderators
	NotifyWarning NotificationKind = "warning" // a moderator acted against the user
)

// notificationKinds describes every kind. Code that treats kinds differently reads this table;
// CONTRIBUTING.md has the recipe for a new one.
var notificationKinds = [...]NotificationKindInfo{
	{
		Kind: NotifyMention, Code: 1, Subject: SubjectActorsPost, Public: true,
		MastodonType: "mention", PushTitle: "%s mentioned you",
		preference: func(p *NotificationPreferences) *NotifyFrom { return &p.Mention },
	},
	{
		Kind: NotifyReply, Code: 2, Subject: SubjectResponse, Public: true,
		MastodonType: "mention", PushTitle: "%s replied to you",
		preference: func(p *NotificationPreferences) *NotifyFrom { return &p.Reply },
	},
	{
		Kind: NotifyLike, Code: 3, Subject: SubjectOwnPost, Grouping: GroupByPost, Public: true,
		MastodonType: "favourite", PushTitle: "%s liked your post",
		preference: func(p *NotificationPreferences) *NotifyFrom { return &p.Like },
	},
	{
		Kind: NotifyRepost, Code: 4, Subject: SubjectOwnPost, Grouping: GroupByPost, Public: true,
		MastodonType: "reblog", PushTitle: "%s reposted your post",
		preference: func(p *NotificationPreferences) *NotifyFrom { return &p.Repost },
	},
	{
		Kind: NotifyFollow, Code: 5, Subject: SubjectAccount, Grouping: GroupByDay, Public: true,
		MastodonType: "follow", PushTitle: "%s followed you",
		preference: func(p *NotificationPreferences) *NotifyFrom { return &p.Follow },
	},
	{
		Kind: NotifyFriendRequest, Code: 6, Subject: SubjectAccount,
		preference: func(p *NotificationPreferences) *NotifyFrom { return &p.FriendRequest },
	},
	{
		Kind: NotifyFriendAccept, Code: 7, Subject: SubjectAccount, Public: true, Solicited: true,
		preference: func(p *NotificationPreferences) *NotifyFrom { return &p.FriendAccept },
	},
	{
		Kind: NotifyFollowRequest, Code: 8, Subject: SubjectAccount,
		MastodonType: "follow_request", PushTitle: "%s asked to follow you",
		preference: func(p *NotificationPreferences) *NotifyFrom { return &p.FollowRequest },
	},
	{
		Kind: NotifyQuote, Code: 9, Subject: SubjectResponse, Public: true,
		MastodonType: "quote", PushTitle: "%s quoted your post",
		preference: func(p *NotificationPreferences) *NotifyFrom { return &p.Quote },
	},
	{
		Kind: NotifyPoll, Code: 10, Subject: SubjectActorsPost, Solicited: true, NotifiesActor: true,
		MastodonType: "poll", PushTitle: "A poll by %s has ended",
		preference: func(p *NotificationPreferences) *NotifyFrom { return &p.Poll },
	},
	{
		Kind: NotifyEdit, Code: 11, Subject: SubjectActorsPost, Solicited: true, Recurs: true,
		MastodonType: "update", PushTitle: "%s edited a post",
		preference: func(p *NotificationPreferences) *NotifyFrom { return &p.Edit },
	},
	{
		Kind: NotifyNewPost, Code: 12, Subject: SubjectActorsPost, Solicited: true,
		MastodonType: "status", PushTitle: "%s just posted",
		preference: func(p *NotificationPreferences) *NotifyFrom { return &p.NewPost },
	},
	{
		Kind: NotifySignUp, Code: 13, Subject: SubjectAccount, Grouping: GroupByDay, Solicited: true, Moderation: true, ForStaff: true,
		MastodonType: "admin.sign_up", PushTitle: "%s signed up",
		preference: func(p *NotificationPreferences) *NotifyFrom { return &p.SignUp },
	},
	{
		Kind: NotifyReport, Code: 14, Subject: SubjectRecord, Solicited: true, Moderation: true, ForStaff: true,
		MastodonType: "admin.report", PushTitle: "%s filed a report",
		preference: func(p *NotificationPreferences) *NotifyFrom { return &p.Report },
	},
	{
		Kind: NotifyWarning, Code: 15, Subject: SubjectRecord, Solicited: true, NotifiesActor: true, Moderation: true,
		MastodonType: "moderation_warning", PushTitle: "A moderator has warned %s",
		preference: func(p *NotificationPreferences) *NotifyFrom { return &p.Warning },
	},
}

// NotificationKindInfo describes a kind of notification.
type NotificationKindInfo struct {
	Kind NotificationKind
	// Code identifies the kind in stored rows. It is never 0, and is never changed or reused.
	Code     uint8
	Subject  NotificationSubject
	Grouping NotificationGrouping

	Public        bool // anyone can see the action, so operators' webhooks may receive it
	Solicited     bool // it follows from something that the recipient did, so policies against strangers do not apply
	NotifiesActor bool // the actor can be the recipient
	Recurs        bool // a repetition is a new event, whose notification replaces the previous one

	// Moderation marks the kinds that repeat what /v1 has in the moderators' queue and in notices. Lists,
	// streams and webhooks get them only on request. Blocks and mutes do not hide them.
	Moderation bool
	ForStaff   bool // it is shown only while the recipient is a moderator or an admin

	// MastodonType is the kind's name in Mastodon's API. If it is empty, apps neither list the kind
	// nor get push messages for it.
	MastodonType string
	// PushTitle is the title of a push message, with %s for the actor's name.
	PushTitle string

	preference func(*NotificationPreferences) *NotifyFrom
}

// NotificationSubject says what a notification is about, and so which post it shows.
type NotificationSubject uint8

// The subjects of notifications.
const (
	SubjectAccount    NotificationSubject = iota + 1 // the recipient's account; there is no post
	SubjectOwnPost                                   // a post of the recipient
	SubjectActorsPost                                // a post of the actor
	SubjectResponse                                  // a post of the actor that refers to one of the recipient
	SubjectRecord                                    // a report or a moderator's action; there is no post
)

// NotificationGrouping says which notifications of one kind can be shown as one item. Zero means none.
type NotificationGrouping uint8

// The groupings of notifications.
const (
	GroupByPost NotificationGrouping = iota + 1
	GroupByDay                       // in UTC
)

// NotificationInfo describes a kind. It returns the zero value for an unknown one.
func NotificationInfo(k NotificationKind) NotificationKindInfo {
	for i := range notificationKinds {
		if notificationKinds[i].Kind == k {
			return notificationKinds[i]
		}
	}
	return NotificationKindInfo{}
}

// NotificationKindOf returns the kind with a stored code, or "" if this build knows none.
func NotificationKindOf(code uint8) NotificationKind {
	for i := range notificationKinds {
		if notificationKinds[i].Code == code {
			return notificationKinds[i].Kind
		}
	}
	return ""
}

// NotificationKinds are all kinds, in the order in which they are listed.
func NotificationKinds() []NotificationKind {
	return NotificationKindsWhere(func(NotificationKindInfo) bool { return true })
}

// NotificationKindsWhere returns the kinds that match, in the same order. The result is never nil.
func NotificationKindsWhere(match func(NotificationKindInfo) bool) []NotificationKind {
	kinds := make([]NotificationKind, 0, len(notificationKinds))
	for _, info := range notificationKinds {
		if match(info) {
			kinds = append(kinds, info.Kind)
		}
	}
	return kinds
}

// NotifyFrom specifies whose actions of one kind a user is notified of.
type NotifyFrom string

// The preferences of a kind.
const (
	NotifyAll       NotifyFrom = "all"
	NotifyFollowing NotifyFrom = "following" // only from accounts that the user follows
	NotifyOff       NotifyFrom = "off"
)

// NotificationPreferences specifies, for each kind, whose actions a user is notified of. In an
// update, an empty value leaves that kind unchanged.
type NotificationPreferences struct {
	Mention       NotifyFrom `json:"mention,omitempty" enum:"all,following,off"`
	Reply         NotifyFrom `json:"reply,omitempty" enum:"all,following,off"`
	Like          NotifyFrom `json:"like,omitempty" enum:"all,following,off"`
	Repost        NotifyFrom `json:"repost,omitempty" enum:"all,following,off"`
	Follow        NotifyFrom `json:"follow,omitempty" enum:"all,following,off"`
	FriendRequest NotifyFrom `json:"friend_request,omitempty" enum:"all,following,off"`
	FriendAccept  NotifyFrom `json:"friend_accept,omitempty" enum:"all,following,off"`
	FollowRequest NotifyFrom `json:"follow_request,omitempty" enum:"all,following,off"`
	Quote         NotifyFrom `json:"quote,omitempty" enum:"all,following,off"`
	Poll          NotifyFrom `json:"poll,omitempty" enum:"all,following,off"`
	Edit          NotifyFrom `json:"edit,omitempty" enum:"all,following,off"`
	NewPost       NotifyFrom `json:"new_post,omitempty" enum:"all,following,off"`

	SignUp  NotifyFrom `json:"sign_up,omitempty" enum:"all,following,off"`
	Report  NotifyFrom `json:"report,omitempty" enum:"all,following,off"`
	Warning NotifyFrom `json:"warning,omitempty" enum:"all,following,off"`
}

// Of returns a pointer to the preference for a kind, or nil for an unknown kind.
func (p *NotificationPreferences) Of(k NotificationKind) *NotifyFrom {
	if field := NotificationInfo(k).preference; field != nil {
		return field(p)
	}
	return nil
}
