package social

import "time"

// Role determines what an account may do to other accounts.
type Role string

// The roles. Each includes the permissions of those before it.
const (
	RoleMember    Role = "member"
	RoleModerator Role = "moderator" // moderates members and their posts, invites, and sets filters
	RoleAdmin     Role = "admin"     // also moderates moderators, assigns roles, and decides who may sign up
)

// Rank orders the roles. A member has rank 0.
func (r Role) Rank() int {
	switch r {
	case RoleAdmin:
		return 2
	case RoleModerator:
		return 1
	}
	return 0
}

// Standing is the restriction that moderators have placed on an account. It is empty if there is
// none.
type Standing string

// The standings.
const (
	Silenced  Standing = "silenced"  // only its followers see its activity
	Suspended Standing = "suspended" // it cannot log in, and nobody sees it
	Pending   Standing = "pending"   // likewise, until its sign-up is approved
)

// Hidden reports whether the account appears not to exist to everyone except moderators.
func (s Standing) Hidden() bool { return s == Suspended || s == Pending }

// MemberQuery selects accounts for moderators. The zero value selects all members.
type MemberQuery struct {
	Name  string // a part of the username or the display name
	State string // active, pending, silenced, suspended, disabled or sensitive
	Role  Role
	// Remote selects accounts of other servers instead of members. An exact address in Name finds one either way.
	Remote bool
}

// Item names something that an account has published, other than a post. At most one field is set.
type Item struct {
	Message string `json:"message,omitempty" maxLength:"64" doc:"The ID of a message in a channel."`
	Channel string `json:"channel,omitempty" maxLength:"128" doc:"The name of a private channel, for its title."`
	Object  string `json:"object,omitempty" maxLength:"1088" doc:"A file in a bucket, as BUCKET/KEY."`
	Profile bool   `json:"profile,omitempty" doc:"The display name, bio, fields and pictures of the account."`
}

// NewReport is the input for reporting an account, a post or an Item.
type NewReport struct {
	User string `json:"user,omitempty" maxLength:"321" doc:"The account, by ID, @name or @name@host. Not needed with post."`
	Post string `json:"post,omitempty" maxLength:"64" doc:"The ID of a post that you can see, or could but for a block. Moderators get a copy, whatever its visibility."`
	Item
	Reason  string `json:"reason" minLength:"1" maxLength:"500" doc:"One of the categories spam, legal, violation and other, or a few words of your own."`
	Comment string `json:"comment,omitempty" maxLength:"2000"`
	// Rules is a pointer so that reports can be compared.
	Rules   *[]int `json:"rules,omitempty" maxItems:"20" nullable:"false" doc:"With the reason violation: the community's rules that were broken, by their positions, counted from 1."`
	Forward bool   `json:"forward,omitempty" doc:"If the account is on another server, also send the comment and the post's URL to that server's moderators. You are not named."`
	// Distinct files the report even if the reporter has an open one on the same target, unless that has the
	// same reason and comment.
	Distinct bool `json:"-"`
}

// Complaint reports an account, or some of its posts, under a category instead of a free-form reason.
type Complaint struct {
	User     string   // the account's id
	Posts    []string // ids of its posts
	Rules    []string // numbers of the community's rules that it broke
	Category string   // spam, legal, violation or other; empty means other, and Rules imply violation
	Comment  string
	Distinct bool // as in NewReport
	Forward  bool // as in NewReport
}

// The kinds and states of a Report.
const (
	ReportComplaint = "report"
	ReportHeld      = "held"
	ReportSignUp    = "sign_up"
	ReportAppeal    = "appeal"

	ReportOpen     = "open"
	ReportResolved = "resolved"
)

// Report is a case for moderators to decide. It is deleted with the account that it is about, unless it is a user's open report.
type Report struct {
	ID        string    `json:"id"`
	Kind      string    `json:"kind" enum:"report,held,sign_up,appeal" doc:"report: a user's report. held: a post awaiting approval. sign_up: an account awaiting approval. appeal: an appeal against an action."`
	State     string    `json:"state" enum:"open,resolved"`
	CreatedAt time.Time `json:"created_at"`
	User      string    `json:"user" doc:"The ID of the account that it is about."`
	Username  string    `json:"username" doc:"Its username at the time."`
	Reporter  string    `json:"reporter,omitempty" doc:"The ID of the reporting account."`
	Reason    string    `json:"reason"`
	Comment   string    `json:"comment,omitempty"`
	Post      string    `json:"post,omitempty"`
	Text      string    `json:"text,omitempty" doc:"The text of the post, item or profile at the time. It is kept while the report is open."`
	Media     []string  `json:"media,omitempty" nullable:"false" doc:"The paths of the post's media. Moderators can download them while the report is open, even if the author has deleted them."`
	Job       string    `json:"job,omitempty" doc:"The ID of the job that contains the held post."`
	Against   string    `json:"against,omitempty" doc:"The ID of the action being appealed."`
	Assignee  string    `json:"assignee,omitempty" doc:"The ID of the moderator who has taken it on."`
	Outcome   *Action   `json:"outcome,omitempty" doc:"The action that resolved it."`

	Item
	ExpiresAt time.Time `json:"expires_at,omitzero" doc:"When its evidence is deleted at the latest. If it is still open, it is then dismissed."`

	HTML string `json:"html,omitempty" doc:"The text as sanitized HTML, if the post had html and is not very long."`

	Data Data `json:"data,omitempty" doc:"The data of the post or profile at the time. It is kept like text."`

	Server    string `json:"server,omitempty" doc:"The other server that has sent the report. reporter is then the account with which it signs."`
	Forwarded bool   `json:"forwarded,omitempty" doc:"Whether the report was passed on to the account's server."`

	Summary string      `json:"summary,omitempty" doc:"The reason, worded for people. For a held post, it names the filter or the limit that held it."`
	Rules   []CitedRule `json:"rules,omitempty" nullable:"false" doc:"The community's rules that the report cites."`
}

// CitedRule is a rule of the community that a report names.
type CitedRule struct {
	Number int    `json:"number" doc:"Its position among the rules, counted from 1."`
	Text   string `json:"text" doc:"Its text when the report was filed or, if that was not stored, now. Empty if there is no such rule any more."`
}

// Act is a kind of moderator action.
type Act string

// The actions that a NewAction can request.
const (
	ActWarn          Act = "warn"
	ActRemove        Act = "remove"
	ActMarkSensitive Act = "mark_sensitive"
	ActSilence       Act = "silence"
	ActSuspend       Act = "suspend"
	ActRestore       Act = "restore"
	ActDelete        Act = "delete"
	ActApprove       Act = "approve"
	ActDismiss       Act = "dismiss"
	ActAssign        Act = "assign"
	ActUnassign      Act = "unassign"
	ActReopen        Act = "reopen"
	ActClassify      Act = "classify"
	ActPurge         Act = "purge"
	ActDisable       Act = "disable"
	ActSensitive     Act = "sensitive"
)

// OnReport reports whether an action concerns only a report, so that the account is not told of it.
func (a Act) OnReport() bool {
	return a == ActAssign || a == ActUnassign || a == ActReopen || a == ActClassify
}

// Restricts reports whether an action stays in force on an account until it ends or is lifted.
func (a Act) Restricts() bool {
	return a == ActSilence || a == ActSuspend || a == ActDisable || a == ActSensitive
}

// Penalizes reports whether an action counts against an account that goes on existing.
func (a Act) Penalizes() bool {
	return a.Restricts() || a == ActWarn || a == ActRemove || a == ActMarkSensitive || a == ActPurge
}

// Other actions that appear in the audit log.
const (
	ActRole         Act = "role"
	ActReset        Act = "reset"
	ActSettings     Act = "settings"
	ActCommunity    Act = "community"
	ActAddFilter    Act = "add_filter"
	ActRemoveFilter Act = "remove_filter"
	ActInvite       Act = "invite"
	ActEndInvite    Act = "end_invite"
	ActExport       Act = "export"
	ActSingleSignOn Act = "single_sign_on"
	ActRelink       Act = "relink"
	ActFormer       Act = "former_server" // an entry in the log of a server that was taken over. Its reason says what was done
)

// NewAction is the input for a moderator action. Key, when not empty, is the Idempotency-Key.
type NewAction struct {
	Action Act    `json:"action" enum:"warn,remove,mark_sensitive,silence,suspend,restore,delete,approve,dismiss,assign,unassign,reopen,classify,purge,disable,sensitive" doc:"warn: send a warning. remove: delete a post or an item. purge: also destroy its files on every node, and refuse them from then on. mark_sensitive: act on a post. silence, suspend, disable (it cannot log in), sensitive (all its media are): act on an account, or on a post's author, and resolve all users' reports about it. restore: undo all of these four; with post, its sensitive mark; with the report of an appeal, only the appealed action. delete: delete an account or, with post, only that post. approve: accept a sign-up, or a held post's report. dismiss: close a report without action. assign, unassign: take on a user's report, or give it up. reopen: put it back in the queue. classify: replace its reason."`
	User   string `json:"user,omitempty" maxLength:"321" doc:"An ID, @name or @name@host."`
	Post   string `json:"post,omitempty" maxLength:"64"`
	Report string `json:"report,omitempty" maxLength:"64" doc:"The report to resolve. Without user and post, the action applies to the report's subject."`
	Reason string `json:"reason,omitempty" maxLength:"2000" doc:"Shown to the user. Optional only for restore, approve, dismiss, assign, unassign and reopen."`
	Key    string `json:"-"`

	Assignee string `json:"assignee,omitempty" maxLength:"321" doc:"With assign: the moderator who takes the report on, by ID or @name. Defaults to you."`

	Item
	EndsAt time.Time `json:"ends_at,omitzero" doc:"With silence, suspend, disable and sensitive: when it is lifted automatically."`
	Only   Act       `json:"only,omitempty" enum:"silence,suspend,disable,sensitive" doc:"With restore: lift only actions of this kind."`
	Media  string    `json:"media,omitempty" maxLength:"64" doc:"With purge: the ID of the only file to destroy. The others are merely removed."`

	Confirm string `json:"confirm,omitempty" maxLength:"64" doc:"With purge: from its plan. Required for files of others."`

	// If Standing is set, restore lifts only that one, and if it is Suspended or Pending,
	// the action fails with Forbidden unless the account has it.
	Standing       Standing `json:"-"`
	ReasonOptional bool     `json:"-"`
	NoEmail        bool     `json:"-"` // the user gets only the notice
	ResolveAll     bool     `json:"-"` // it resolves all users' reports about the account, as silence and suspend always do
}

// NewBulkAction is the input for an action on several reports. Key, when not empty, is the Idempotency-Key.
type NewBulkAction struct {
	Action   Act       `json:"action" enum:"warn,remove,mark_sensitive,silence,suspend,restore,delete,approve,dismiss,assign,unassign,reopen,purge,disable,sensitive" doc:"As in a single action. An account or a post is acted on once, however many of the reports are about it."`
	Reports  []string  `json:"reports" minItems:"1" maxItems:"100" nullable:"false" doc:"The IDs of the reports."`
	Reason   string    `json:"reason,omitempty" maxLength:"2000" doc:"Shown to each user. Optional only for restore, approve, dismiss, assign, unassign and reopen."`
	Assignee string    `json:"assignee,omitempty" maxLength:"321" doc:"With assign: the moderator who takes the reports on, by ID or @name. Defaults to you."`
	Key      string    `json:"-"`
	EndsAt   time.Time `json:"ends_at,omitzero" doc:"As in a single action."`
}

// BulkOutcome is what a NewBulkAction did with one report: Action, unless Err is set.
type BulkOutcome struct {
	Report string
	Action Action
	Err    error
}

// NewModerationNote is the input for a ModerationNote. Key, when not empty, is the Idempotency-Key.
type NewModerationNote struct {
	Text string `json:"text" minLength:"1" maxLength:"2000"`
	Key  string `json:"-"`
}

// ModerationNote is what a moderator has written about an account, for other moderators. It is deleted with the account.
type ModerationNote struct {
	ID            string    `json:"id"`
	CreatedAt     time.Time `json:"created_at"`
	Moderator     string    `json:"moderator" doc:"The ID of its author, or \"operator\"."`
	ModeratorName string    `json:"moderator_name,omitempty" doc:"Its author's username at the time."`
	Text          string    `json:"text"`
}

// Action is an entry of the audit log. It is kept permanently.
type Action struct {
	ID            string    `json:"id"`
	Action        Act       `json:"action" doc:"As in a new action; or role, reset, settings, community, add_filter, remove_filter, remove_trend, restore_trend, invite, end_invite, set_emoji, remove_emoji, announce, change_announcement, remove_announcement, suspend_domain, limit_domain, allow_domain, set_domain_rule, remove_domain_rule, import_domain_rules, add_sign_up_rule, remove_sign_up_rule, import_sign_up_rules, export, single_sign_on, former_server."`
	CreatedAt     time.Time `json:"created_at"`
	Moderator     string    `json:"moderator" doc:"The ID of the moderator, or \"operator\"."`
	ModeratorName string    `json:"moderator_name,omitempty" doc:"Its username at the time."`
	User          string    `json:"user,omitempty" doc:"The ID of the affected account."`
	Username      string    `json:"username,omitempty" doc:"Its username at the time."`
	Post          string    `json:"post,omitempty"`
	Report        string    `json:"report,omitempty"`
	Reason        string    `json:"reason,omitempty" doc:"The reason, or the value that was set."`

	ReportKind string `json:"report_kind,omitempty" enum:"held,sign_up,appeal" doc:"Set if the action approved or rejected a held post, a sign-up or an appeal. Entries of earlier releases lack it."`
	Summary    string `json:"summary,omitempty" doc:"What the moderator did, worded for people, such as \"made @ada an admin\"."`
	Details    string `json:"details,omitempty" doc:"The reason or the values that were set, worded for people, unless the summary has them."`

	Assignee     string `json:"assignee,omitempty" doc:"The ID of the moderator to whom another has assigned a report."`
	AssigneeName string `json:"assignee_name,omitempty" doc:"Its username at the time."`

	Undoes string `json:"undoes,omitempty" doc:"If it granted an appeal, or an action has reached its end: the ID of that action."`

	Item
	EndsAt time.Time `json:"ends_at,omitzero" doc:"When it is lifted automatically."`
	Purged *Purged   `json:"purged,omitempty"`
}

// Purged says what a purge has destroyed, and where that remains.
type Purged struct {
	Files   int       `json:"files" doc:"The number of files, including copies in other posts, profiles, buckets and reports."`
	Since   time.Time `json:"since" doc:"When the first was stored. Backups that were made by hand since then may hold it."`
	Backups []string  `json:"backups" nullable:"false" doc:"The scheduled backups that hold it, or that could not be checked."`
	Warning string    `json:"warning,omitempty" doc:"Present if the scheduled backups could not be listed."`
}

// SignUpMode says who may sign up.
type SignUpMode string

// The modes.
const (
	SignUpOpen     SignUpMode = "open"
	SignUpInvite   SignUpMode = "invite"
	SignUpApproval SignUpMode = "approval"
	SignUpClosed   SignUpMode = "closed"
)

// Settings are a community's rules for sign-ups, new accounts and visitors.
type Settings struct {
	SignUp        SignUpMode `json:"sign_up" enum:"open,invite,approval,closed" doc:"Who can sign up: anyone, people with an invitation, people who are approved or invited, or nobody."`
	NewcomerDays  int        `json:"newcomer_days" doc:"An account is new until its first post is this many days old. 0 turns the restrictions off."`
	NewcomerPosts int        `json:"newcomer_posts" doc:"How many posts a new account can make in 24 hours. Posts with a link or more than five mentions are held for review."`
	MembersOnly   bool       `json:"members_only" doc:"Without an account, nothing is served but the community's description, log-in and sign-up."`

	RestrictModerators    bool         `json:"restrict_moderators,omitempty" doc:"Only admins can reset passwords and delete accounts. Moderators can still reject sign-ups."`
	RequireStaffTwoFactor bool         `json:"require_staff_two_factor,omitempty" doc:"Moderators and admins can use their role only while they have an authenticator app or a passkey."`
	SingleSignOn          SingleSignOn `json:"single_sign_on,omitzero" required:"false" doc:"Present if the operator has set up a provider."`

	PublishPeers        bool     `json:"publish_peers,omitempty" doc:"Anybody can list the servers that the community knows."`
	PublishBlocks       Audience `json:"publish_blocks,omitempty" enum:"nobody,members,everyone" doc:"Who can list the limited and suspended domains. Absent means nobody."`
	PublishBlockReasons Audience `json:"publish_block_reasons,omitempty" enum:"nobody,members,everyone" doc:"Who also sees their public comments. Absent means nobody."`

	RequireEmail           bool `json:"require_email,omitempty" doc:"A new account works only once its email address is confirmed. This needs email to be set up."`
	ProofOfWork            bool `json:"proof_of_work,omitempty" doc:"Signing up takes a solved ALTCHA challenge. Mastodon apps send people to the web app for it."`
	IPDays                 int  `json:"ip_days,omitempty" doc:"For how many days the IP addresses of sign-ups and logins are kept for admins. Absent means that none are stored."`
	ApprovalWhenUnattended bool `json:"approval_when_unattended,omitempty" doc:"Open sign-up changes to approval once no moderator or admin has been seen for a week."`

	Federation       FederationMode `json:"federation,omitempty" enum:"off,open,allow-list" doc:"With which other servers the community exchanges posts: none, all that are not suspended, or those that are allowed. Absent means off."`
	FederationDomain string         `json:"federation_domain,omitempty" doc:"The host by which other servers know the community. It is recorded when federation is first turned on, and never changes."`
	HandleDomain     string         `json:"handle_domain,omitempty" doc:"The domain in members' addresses, if it is not federation_domain. Only a community that has taken over another server can have one."`
	SignedFetches    bool           `json:"signed_fetches,omitempty" doc:"Other servers must sign their requests for posts and profiles, so that suspended ones are refused."`
	RemoteDays       int            `json:"remote_days,omitempty" doc:"After how many days the posts and accounts of other servers expire, unless members have interacted with them. Absent means 30."`
}

// SettingsPatch changes the Settings that are not nil.
type SettingsPatch struct {
	SignUp        *SignUpMode `json:"sign_up,omitempty" enum:"open,invite,approval,closed"`
	NewcomerDays  *int        `json:"newcomer_days,omitempty" minimum:"0" maximum:"365"`
	NewcomerPosts *int        `json:"newcomer_posts,omitempty" minimum:"1" maximum:"1000"`
	MembersOnly   *bool       `json:"members_only,omitempty"`

	RestrictModerators    *bool `json:"restrict_moderators,omitempty"`
	RequireStaffTwoFactor *bool `json:"require_staff_two_factor,omitempty"`

	PublishPeers        *bool     `json:"publish_peers,omitempty"`
	PublishBlocks       *Audience `json:"publish_blocks,omitempty" enum:"nobody,members,everyone"`
	PublishBlockReasons *Audience `json:"publish_block_reasons,omitempty" enum:"nobody,members,everyone"`

	RequireEmail           *bool `json:"require_email,omitempty"`
	ProofOfWork            *bool `json:"proof_of_work,omitempty"`
	IPDays                 *int  `json:"ip_days,omitempty" minimum:"0" maximum:"365"`
	ApprovalWhenUnattended *bool `json:"approval_when_unattended,omitempty"`

	Federation    *FederationMode `json:"federation,omitempty" enum:"off,open,allow-list" doc:"Needs an https --public-url, and excludes members_only."`
	SignedFetches *bool           `json:"signed_fetches,omitempty"`
	RemoteDays    *int            `json:"remote_days,omitempty" minimum:"1" maximum:"36500"`
}

// NewFilter is the input for creating a Filter.
type NewFilter struct {
	Phrase string `json:"phrase" minLength:"1" maxLength:"100" doc:"Words, a #hashtag, or a domain or URL such as spam.example, including everything under it. Case and accents are ignored."`
	Action string `json:"action" enum:"block,hold" doc:"block: reject the text. hold: hold new posts for review, and reject edits, direct posts, messages and profiles."`
}

// FilterHold is the Action of a filter that holds posts for review.
const FilterHold = "hold"

// Filter restricts a word or phrase throughout a community.
type Filter struct {
	ID string `json:"id"`
	NewFilter
}

// ErrReview is returned for a new post that can be published only if a moderator approves it.
var ErrReview = InvalidField("text", "must be approved by a moderator").WithCode(CodeReviewRequired)

// NewInvite is the input for inviting people. Key, when not empty, is the Idempotency-Key.
type NewInvite struct {
	MaxUses   int        `json:"max_uses,omitempty" minimum:"1" maximum:"1000" doc:"How many accounts can sign up with it. Defaults to one."`
	ExpiresAt *time.Time `json:"expires_at,omitempty" doc:"Defaults to a week from now."`
	Key       string     `json:"-"`
}

// Invite lets people sign up.
type Invite struct {
	Code      string    `json:"code" doc:"Send it as invite when signing up."`
	URL       string    `json:"url" doc:"The path of its sign-up page, on any node."`
	MaxUses   int       `json:"max_uses"`
	Uses      int       `json:"uses"`
	ExpiresAt time.Time `json:"expires_at"`

	Issuer  string      `json:"issuer,omitempty" doc:"The account that it ends with. Missing for the operator."`
	EndedBy AccessEvent `json:"ended_by,omitempty" doc:"The event that has disabled it, such as demotion."`
}

// Limits of moderation.
const (
	MaxFilters    = 1000 // word filters of a community
	MaxMutedWords = 100  // of an account
	MaxPhrase     = 100  // characters
	// MaxModerationNotes is the number of notes on one account.
	MaxModerationNotes = 100
	// NewcomerMentions is the number of accounts that a new account may mention without review.
	NewcomerMentions = 5
	// AppealDays is for how many days the evidence for an action is kept, in case it is appealed.
	AppealDays = 30
	// EvidenceDays is for how many days an open report or appeal keeps its evidence.
	EvidenceDays = 180
)

// Audience says who may see something that admins publish.
type Audience string

// The audiences. The zero value is like ToNobody.
const (
	ToNobody   Audience = "nobody"
	ToMembers  Audience = "members"
	ToEveryone Audience = "everyone"
)

// Includes reports whether a reader is in the audience.
func (a Audience) Includes(isMember bool) bool {
	return a == ToEveryone || a == ToMembers && isMember
}
