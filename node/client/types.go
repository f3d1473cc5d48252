package client

import (
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/archive"
)

// Aliases of the domain types, so that programs need only this package. Their comments are in
// services/social.

type (
	// Page is a page of a list.
	Page[T any] = social.Page[T]
	// PageRequest selects a page of a list.
	PageRequest = social.PageRequest
	// Code tells errors apart. CodeOf returns that of an error.
	Code = social.Code
	// ErrorParams are the values in the detail of a Problem.
	ErrorParams = social.ErrorParams

	User             = social.User
	UserPatch        = social.UserPatch
	ProfileField     = social.ProfileField
	Notice           = social.Notice
	Session          = social.Session
	LogIn            = social.LogIn
	AuthorizedApp    = social.AuthorizedApp
	Relation         = social.Relation
	FollowPatch      = social.FollowPatch
	MuteOptions      = social.MuteOptions
	Related          = social.Related
	RelationCounts   = social.RelationCounts
	Friendship       = social.Friendship
	RequestDirection = social.RequestDirection
	Suggestion       = social.Suggestion
	SuggestionCause  = social.SuggestionCause
	List             = social.List
	NewList          = social.NewList

	ContentFilter      = social.ContentFilter
	NewContentFilter   = social.NewContentFilter
	ContentFilterPatch = social.ContentFilterPatch
	FilterRule         = social.FilterRule
	FilterKeyword      = social.FilterKeyword
	FilteredPost       = social.FilteredPost
	FilterMatch        = social.FilterMatch
	FilterContext      = social.FilterContext
	FilterAction       = social.FilterAction
	Marker             = social.Marker
	Markers            = social.Markers

	Post        = social.Post
	NewPost     = social.NewPost
	PostCounts  = social.PostCounts
	PostViewer  = social.PostViewer
	PostVersion = social.PostVersion
	PostFilter  = social.PostFilter
	Poll        = social.Poll
	PollOption  = social.PollOption
	NewPoll     = social.NewPoll
	Preview     = social.Preview
	Media       = social.Media
	Visibility  = social.Visibility
	FollowedTag = social.FollowedTag

	Access               = social.Access
	AccessKind           = social.AccessKind
	AccessEvent          = social.AccessEvent
	PostingDefaults      = social.PostingDefaults
	PostingDefaultsPatch = social.PostingDefaultsPatch
	Community            = social.Community
	CommunityPatch       = social.CommunityPatch

	// Data is the text of an app's own JSON object on a post or a profile.
	Data = social.Data
	// Entity is a mention, hashtag or link in a post's text.
	Entity     = social.Entity
	EntityType = social.EntityType
	// Thread is a post with its ancestors and replies.
	Thread[T any] = social.Thread[T]

	Search      = social.Search
	SearchType  = social.SearchType
	SearchOrder = social.SearchOrder
	TagFinding  = social.TagFinding
	TrendingTag = social.TrendingTag

	// Conversation has the direct posts between some people. P is the type of its post.
	Conversation[P any] = social.Conversation[P]

	// Notification reports an action by other users. P is the type of its post.
	Notification[P any]     = social.Notification[P]
	NotificationKind        = social.NotificationKind
	NotificationPreferences = social.NotificationPreferences
	NotifyFrom              = social.NotifyFrom
	Channel                 = social.Channel
	ChannelMessage          = social.ChannelMessage

	Webhook         = social.Webhook
	NewWebhook      = social.NewWebhook
	AccessKey       = social.AccessKey
	WebhookPatch    = social.WebhookPatch
	WebhookDelivery = social.WebhookDelivery

	ApplicationKey    = social.ApplicationKey
	NewApplicationKey = social.NewApplicationKey
	KeyRevocation     = social.KeyRevocation
	ApplicationLogin  = social.ApplicationLogin
	ApplicationUser   = social.ApplicationUser

	Job           = social.Job
	NewJob        = social.NewJob
	JobError      = social.JobError
	JobState      = social.JobState
	WorkerToken   = social.WorkerToken
	RetriedJobs   = social.RetriedJobs
	LeasedJob     = social.LeasedJob
	Queue         = social.Queue
	JobSchedule   = social.JobSchedule
	DeliveryState = social.DeliveryState

	Security   = social.Security
	Enrolment  = social.Enrolment
	ResetCode  = social.ResetCode
	StaffReset = social.StaffReset

	Role          = social.Role
	Standing      = social.Standing
	Report        = social.Report
	NewReport     = social.NewReport
	CitedRule     = social.CitedRule
	MemberQuery   = social.MemberQuery
	Act           = social.Act
	Action        = social.Action
	NewAction     = social.NewAction
	NewBulkAction = social.NewBulkAction

	ModerationNote    = social.ModerationNote
	NewModerationNote = social.NewModerationNote

	Settings      = social.Settings
	SettingsPatch = social.SettingsPatch
	SignUpMode    = social.SignUpMode
	Filter        = social.Filter
	NewFilter     = social.NewFilter
	Invite        = social.Invite
	NewInvite     = social.NewInvite

	Origin              = social.Origin
	Resolved            = social.Resolved
	FederationMode      = social.FederationMode
	DomainRule          = social.DomainRule
	NewDomainRule       = social.NewDomainRule
	DomainAction        = social.DomainAction
	DomainImpact        = social.DomainImpact
	DomainBlock         = social.DomainBlock
	ImportedDomainRules = social.ImportedDomainRules
	FailedRow           = social.FailedRow
	Server              = social.Server
	ServerFollows       = social.ServerFollows
	ServerState         = social.ServerState
	ServerQuery         = social.ServerQuery
	Move                = social.Move
	JobProgress         = social.JobProgress

	Relay                    = social.Relay
	NewRelay                 = social.NewRelay
	RelayHandshake           = social.RelayHandshake
	RelayState               = social.RelayState
	BlocklistSubscription    = social.BlocklistSubscription
	NewBlocklistSubscription = social.NewBlocklistSubscription
	BlocklistMode            = social.BlocklistMode
	BlocklistPreview         = social.BlocklistPreview
	DomainRuleChange         = social.DomainRuleChange

	Imported = social.Imported
	BulkDone = social.BulkDone
	BulkLine = social.BulkLine
	Skip     = social.Skip

	Change       = social.Change
	ChangeOp     = social.ChangeOp
	StreamClosed = social.StreamClosed

	// InsightFigures are the statistics in Insights.
	InsightFigures = social.Insights
	Period         = social.Period
	Newcomers      = social.Newcomers
	TagUse         = social.TagUse
	LanguageUse    = social.LanguageUse

	// Coverage reports how many partitions answered.
	Coverage = store.Coverage
	// EngineStats describes a node's storage engine.
	EngineStats = store.EngineStats

	// BackupFile is the file to which a backup is written, such as an *os.File.
	BackupFile = archive.File
	// BackupSummary describes the contents of a backup.
	BackupSummary = archive.Summary
	// BackupHeader identifies the cluster and the time of a backup.
	BackupHeader = archive.Header
)

// The values of these types.
const (
	Public    = social.Public
	Unlisted  = social.Unlisted
	Followers = social.Followers
	Direct    = social.Direct

	EntityMention = social.EntityMention
	EntityTag     = social.EntityTag
	EntityLink    = social.EntityLink

	FilterWarn      = social.FilterWarn
	FilterBlur      = social.FilterBlur
	FilterHide      = social.FilterHide
	InHome          = social.InHome
	InNotifications = social.InNotifications
	InPublic        = social.InPublic
	InThread        = social.InThread
	InAccount       = social.InAccount

	Requested = social.Requested
	Friends   = social.Friends
	Incoming  = social.Incoming
	Outgoing  = social.Outgoing

	FederationOff       = social.FederationOff
	FederationOpen      = social.FederationOpen
	FederationAllowList = social.FederationAllowList
	DomainSuspend       = social.DomainSuspend
	DomainLimit         = social.DomainLimit
	DomainNone          = social.DomainNone
	ServerUp            = social.ServerUp
	ServerFailing       = social.ServerFailing
	ServerDown          = social.ServerDown
	DomainAllow         = social.DomainAllow

	SearchPosts = social.SearchPosts
	SearchUsers = social.SearchUsers
	SearchTags  = social.SearchTags
	ByRelevance = social.ByRelevance
	NewestFirst = social.NewestFirst

	NotifyMention       = social.NotifyMention
	NotifyReply         = social.NotifyReply
	NotifyLike          = social.NotifyLike
	NotifyRepost        = social.NotifyRepost
	NotifyFollow        = social.NotifyFollow
	NotifyFriendRequest = social.NotifyFriendRequest
	NotifyFriendAccept  = social.NotifyFriendAccept
	NotifyFollowRequest = social.NotifyFollowRequest
	NotifyQuote         = social.NotifyQuote
	NotifyPoll          = social.NotifyPoll
	NotifyEdit          = social.NotifyEdit
	NotifyNewPost       = social.NotifyNewPost
	NotifySignUp        = social.NotifySignUp
	NotifyReport        = social.NotifyReport
	NotifyWarning       = social.NotifyWarning
	NotifyAll           = social.NotifyAll
	NotifyFollowing     = social.NotifyFollowing
	NotifyOff           = social.NotifyOff

	RoleMember     = social.RoleMember
	RoleModerator  = social.RoleModerator
	RoleAdmin      = social.RoleAdmin
	Silenced       = social.Silenced
	Suspended      = social.Suspended
	Pending        = social.Pending
	ReportOpen     = social.ReportOpen
	ReportResolved = social.ReportResolved
	SignUpOpen     = social.SignUpOpen
	SignUpInvite   = social.SignUpInvite
	SignUpApproval = social.SignUpApproval
	SignUpClosed   = social.SignUpClosed

	ActWarn          = social.ActWarn
	ActRemove        = social.ActRemove
	ActMarkSensitive = social.ActMarkSensitive
	ActSilence       = social.ActSilence
	ActSuspend       = social.ActSuspend
	ActRestore       = social.ActRestore
	ActDelete        = social.ActDelete
	ActApprove       = social.ActApprove
	ActDismiss       = social.ActDismiss
	ActAssign        = social.ActAssign
	ActUnassign      = social.ActUnassign
	ActReopen        = social.ActReopen
	ActClassify      = social.ActClassify
	ActRole          = social.ActRole
	ActReset         = social.ActReset
	ActSettings      = social.ActSettings
	ActCommunity     = social.ActCommunity
	ActAddFilter     = social.ActAddFilter
	ActRemoveFilter  = social.ActRemoveFilter
	ActInvite        = social.ActInvite
	ActEndInvite     = social.ActEndInvite

	ActSuspendDomain     = social.ActSuspendDomain
	ActLimitDomain       = social.ActLimitDomain
	ActSetDomainRule     = social.ActSetDomainRule
	ActImportDomainRules = social.ActImportDomainRules
	ActAllowDomain       = social.ActAllowDomain
	ActRemoveDomainRule  = social.ActRemoveDomainRule

	ActAddRelay             = social.ActAddRelay
	ActRemoveRelay          = social.ActRemoveRelay
	ActSubscribeBlocklist   = social.ActSubscribeBlocklist
	ActChangeBlocklist      = social.ActChangeBlocklist
	ActApplyBlocklist       = social.ActApplyBlocklist
	ActUnsubscribeBlocklist = social.ActUnsubscribeBlocklist

	RelayMastodon = social.RelayMastodon
	RelayLitePub  = social.RelayLitePub
	RelayPending  = social.RelayPending
	RelayAccepted = social.RelayAccepted
	RelayRejected = social.RelayRejected

	JobWaiting = social.JobWaiting
	JobLeased  = social.JobLeased
	JobDone    = social.JobDone
	JobDead    = social.JobDead
	// HeldQueue has an account's posts that are held for moderation.
	HeldQueue = social.HeldQueue
	// MaxJobsLeased is the maximum number of jobs leased per request.
	MaxJobsLeased = social.MaxJobsLeased
	// MaxJobDelay is how far in the future a job can be due.
	MaxJobDelay = social.MaxJobDelay
	// MaxJobsAdded is the maximum number of jobs added per request.
	MaxJobsAdded = social.MaxJobsAdded

	OpPut    = social.OpPut
	OpDelete = social.OpDelete
	OpReset  = social.OpReset
	OpMark   = social.OpMark

	DeliveryPending   = social.DeliveryPending
	DeliveryDelivered = social.DeliveryDelivered
	DeliveryDead      = social.DeliveryDead
)

// The events that end Access.
const (
	EventLogOut           = social.EventLogOut
	EventLogInRevoked     = social.EventLogInRevoked
	EventLogOutEverywhere = social.EventLogOutEverywhere
	EventPasswordChange   = social.EventPasswordChange
	EventReset            = social.EventReset
	EventSuspension       = social.EventSuspension
	EventDemotion         = social.EventDemotion
	EventDeletion         = social.EventDeletion
	EventKeyReplaced      = social.EventKeyReplaced
	EventKeyRevoked       = social.EventKeyRevoked
	EventRotation         = social.EventRotation
)

// EndingAll is for Client.Access.
const EndingAll = social.EndingAll

// The kinds of Access.
const (
	AccessLogIn          = social.AccessLogIn
	AccessApp            = social.AccessApp
	AccessPush           = social.AccessPush
	AccessInvitation     = social.AccessInvitation
	AccessResetCode      = social.AccessResetCode
	AccessApplicationKey = social.AccessApplicationKey
	AccessEmail          = social.AccessEmail
	AccessWebhook        = social.AccessWebhook
	AccessS3Key          = social.AccessS3Key
	AccessWorkerToken    = social.AccessWorkerToken
	AccessScheduledPost  = social.AccessScheduledPost
)

type (
	// VerifiedLink is a page that links back to a profile.
	VerifiedLink = social.VerifiedLink
	// Audience says who may see a published list.
	Audience = social.Audience
)

// The audiences.
const (
	ToNobody   = social.ToNobody
	ToMembers  = social.ToMembers
	ToEveryone = social.ToEveryone
)

// Further entries of the audit log.
const (
	ActSingleSignOn = social.ActSingleSignOn
	ActRelink       = social.ActRelink
	ActFormer       = social.ActFormer
)
