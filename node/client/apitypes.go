package client

import (
	"net/http"
	"time"

	"grapevine/node/apitypes"
)

// The types of requests and replies. Their comments are in node/apitypes.

type (
	SignUp         = apitypes.SignUp
	SignedUp       = apitypes.SignedUp
	Token          = apitypes.Token
	Account        = apitypes.Account
	UsersPage      = apitypes.UsersPage
	NewPassword    = apitypes.NewPassword
	Login          = apitypes.Login
	CurrentSession = apitypes.CurrentSession
	NewAccessKey   = apitypes.NewAccessKey
	Proof          = apitypes.Proof
	NewEmail       = apitypes.NewEmail
	LostPassword   = apitypes.LostPassword
	ResetPassword  = apitypes.ResetPassword
	Factor         = apitypes.Factor
	RecoveryCodes  = apitypes.RecoveryCodes

	Member       = apitypes.Member
	Ring         = apitypes.Ring
	RingMember   = apitypes.RingMember
	RingPatch    = apitypes.RingPatch
	RingRole     = apitypes.RingRole
	Partition    = apitypes.Partition
	Locate       = apitypes.Locate
	Owner        = apitypes.Owner
	Faults       = apitypes.Faults
	Departure    = apitypes.Departure
	Loss         = apitypes.Loss
	LostRestore  = apitypes.LostRestore
	RestoredLoss = apitypes.RestoredLoss
	RingChanges  = apitypes.RingChanges
	Plan         = apitypes.Plan
	PlanNode     = apitypes.PlanNode
	Restored     = apitypes.Restored

	NewFriend  = apitypes.NewFriend
	Befriended = apitypes.Befriended
	Path       = apitypes.Path
	MutedWords = apitypes.MutedWords

	Health          = apitypes.Health
	Formats         = apitypes.Formats
	LoadEstimate    = apitypes.LoadEstimate
	HeadRoom        = apitypes.HeadRoom
	Readiness       = apitypes.Readiness
	HealthProblem   = apitypes.HealthProblem
	Task            = apitypes.Task
	PartitionCounts = apitypes.PartitionCounts
	Transfer        = apitypes.Transfer
	Kept            = apitypes.Kept
	Stability       = apitypes.Stability
	WaitsFor        = apitypes.WaitsFor

	History     = apitypes.History
	NodeHistory = apitypes.NodeHistory
	Event       = apitypes.Event
	Insights    = apitypes.Insights

	Links          = apitypes.Links
	Link           = apitypes.Link
	Load           = apitypes.Load
	Requests       = apitypes.Requests
	Bucket         = apitypes.Bucket
	Disk           = apitypes.Disk
	Waiting        = apitypes.Waiting
	Network        = apitypes.Network
	Process        = apitypes.Process
	Hot            = apitypes.Hot
	CacheLoad      = apitypes.CacheLoad
	HotPartition   = apitypes.HotPartition
	HotKey         = apitypes.HotKey
	Explanation    = apitypes.Explanation
	ExplainedPlace = apitypes.ExplainedPlace
	ExplainedOwner = apitypes.ExplainedOwner
	ExplainedRow   = apitypes.ExplainedRow
	ExplainedWrite = apitypes.ExplainedWrite

	NewJobs        = apitypes.NewJobs
	LeaseJobs      = apitypes.LeaseJobs
	CompleteJob    = apitypes.CompleteJob
	FailJob        = apitypes.FailJob
	SnoozeJob      = apitypes.SnoozeJob
	ExtendJob      = apitypes.ExtendJob
	NewSchedule    = apitypes.NewSchedule
	NewWorkerToken = apitypes.NewWorkerToken

	// Gathered is a page of items from all partitions.
	Gathered[T any] = apitypes.Gathered[T]
	NewRole         = apitypes.NewRole
	Appeal          = apitypes.Appeal

	NotificationPage = apitypes.NotificationPage
	Unread           = apitypes.Unread
	ReadUpTo         = apitypes.ReadUpTo
	NewMessage       = apitypes.NewMessage
	NewMarker        = apitypes.NewMarker
	NewChannel       = apitypes.NewChannel

	Overview      = apitypes.Overview
	Lack          = apitypes.Lack
	NodeReport    = apitypes.NodeReport
	ReportResult  = apitypes.ReportResult
	ReportResults = apitypes.ReportResults
	Contact       = apitypes.Contact
	Certificate   = apitypes.Certificate
	NodeSettings  = apitypes.NodeSettings
	HeldPartition = apitypes.HeldPartition
	ClusterHealth = apitypes.ClusterHealth
	Finding       = apitypes.Finding

	PostPatch        = apitypes.PostPatch
	PublicPage       = apitypes.PublicPage
	Vote             = apitypes.Vote
	ConversationPage = apitypes.ConversationPage

	Problem      = apitypes.Problem
	ProblemError = apitypes.ProblemError

	Rates = apitypes.Rates

	FoundPost     = apitypes.FoundPost
	FoundPostPage = apitypes.FoundPostPage
	FoundUserPage = apitypes.FoundUserPage
	FoundTagPage  = apitypes.FoundTagPage
	Trends        = apitypes.Trends

	StreamEvent  = apitypes.StreamEvent
	Acknowledged = apitypes.Acknowledged
)

// The API's headers and other constants.
const (
	Me = apitypes.Me

	HeaderSession     = apitypes.HeaderSession
	HeaderCopies      = apitypes.HeaderCopies
	HeaderHome        = apitypes.HeaderHome
	HeaderNode        = apitypes.HeaderNode
	HeaderIdempotency = apitypes.HeaderIdempotency
	HeaderRequestID   = apitypes.HeaderRequestID
	HeaderAdmin       = apitypes.HeaderAdmin
	KindAdminOnly     = apitypes.KindAdminOnly
	KindRevoked       = apitypes.KindRevoked

	RestoreResults = apitypes.RestoreResults
	RestoreCauses  = apitypes.RestoreCauses

	HealthOK       = apitypes.HealthOK
	HealthDegraded = apitypes.HealthDegraded
	HealthWarning  = apitypes.HealthWarning
	HealthAdvice   = apitypes.HealthAdvice
	HealthFailing  = apitypes.HealthFailing

	SpanHour     = apitypes.SpanHour
	SpanDay      = apitypes.SpanDay
	SpanWeek     = apitypes.SpanWeek
	EventStarted = apitypes.EventStarted
	EventJoined  = apitypes.EventJoined
	EventLeft    = apitypes.EventLeft
	EventDown    = apitypes.EventDown
	EventUp      = apitypes.EventUp
	EventSplit   = apitypes.EventSplit
	EventHealed  = apitypes.EventHealed
	EventProblem = apitypes.EventProblem
	EventSolved  = apitypes.EventSolved

	ProblemPrefix = apitypes.ProblemPrefix

	HeaderLastEventID = apitypes.HeaderLastEventID
)

// URL returns the base URL for an address from Member.HTTP.
func URL(address string) string { return apitypes.URL(address) }

// Address returns the Member.HTTP for a base URL.
func Address(url string) string { return apitypes.Address(url) }

// IsForOperators reports whether a node with --admin serves a path only on that address.
func IsForOperators(path string) bool { return apitypes.IsForOperators(path) }

// RetryAfter returns the delay in the Retry-After header, or 0 if there is none.
func RetryAfter(h http.Header) time.Duration { return apitypes.RetryAfter(h) }

// RowCache is the name of the cache of rows in Load.Caches.
const RowCache = apitypes.RowCache

// RatesOf computes rates from two reports of one node, without a restart between them.
func RatesOf(before, now Load) Rates { return apitypes.RatesOf(before, now) }

// BucketsSince returns the histogram of the observations made between two reports.
func BucketsSince(before, now []Bucket) []Bucket { return apitypes.BucketsSince(before, now) }
