// Package accountarchive exports an account to a file for its owner, and imports such a file. The file has
// one JSON object per line: the profile, published and scheduled posts with their files, likes, bookmarks,
// pins, votes, relations to other accounts, lists and settings. It also has what the account wrote that an import
// does not bring: messages in channels, reactions to announcements, reports and appeals.
//
// The first line identifies the file, and the last one counts its lines and names what it omits. An import can
// be repeated, or interrupted and restarted: existing items are skipped. The package also imports
// Mastodon's archive, and imports and exports its CSV files.
package accountarchive

import (
	"cmp"
	"context"
	"io"
	"time"

	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/store"
)

// Users is what the service needs of services/accounts/users.
type Users interface {
	Get(ctx context.Context, ref string) (social.User, error)
	GetMany(ctx context.Context, ids []string) ([]social.User, error)
	IDs(ctx context.Context, names []string) ([]string, error)
	Update(ctx context.Context, who social.Identity, ref string, patch social.UserPatch) (social.User, error)
	Security(ctx context.Context, who social.Identity, ref string) (social.Security, error)
	MutedWords(ctx context.Context, who social.Identity, ref string) ([]string, error)
	MuteWords(ctx context.Context, who social.Identity, ref string, words []string) error
	PostingDefaults(ctx context.Context, who social.Identity, ref string) (social.PostingDefaults, error)
	SetPostingDefaults(ctx context.Context, who social.Identity, ref string, patch social.PostingDefaultsPatch) (social.PostingDefaults, error)
}

// Posts is what the service needs of services/content/posts.
type Posts interface {
	Archive(ctx context.Context, author, after string, limit int) (posts []social.ArchivedPost, last string, err error)
	ArchiveEdits(ctx context.Context, p social.ArchivedPost, visit func(social.ArchivedEdit) error) error
	CheckArchived(ctx context.Context, who social.Identity, n social.NewPost, at time.Time) (social.NewPost, error)
	Import(ctx context.Context, who social.Identity, posts []social.ArchivedPost) ([]social.PostImport, error)
	PauseAutoDelete(ctx context.Context, who social.Identity, run string) error
	ResumeAutoDelete(ctx context.Context, who social.Identity, run string) error
	HasImported(ctx context.Context, who social.Identity, id string) (bool, error)
	Bookmarks(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[*social.Post], error)
	ImportEdits(ctx context.Context, who social.Identity, edits []social.ArchivedEdit) (skipped []string, err error)
	ArchiveMarks(ctx context.Context, mark social.MarkKind, user, after string, limit int) (posts []string, last string, err error)
	ImportMark(ctx context.Context, mark social.MarkKind, who social.Identity, id string) error
	ArchiveVotes(ctx context.Context, user, after string, limit int) (votes []social.ArchivedVote, last string, err error)
	ImportVote(ctx context.Context, who social.Identity, vote social.ArchivedVote) error
	FollowedTags(ctx context.Context, who social.Identity) ([]string, error)
	FollowTag(ctx context.Context, who social.Identity, tag string) error
	FeaturedTags(ctx context.Context, viewer social.Identity, ref string) ([]social.FeaturedTag, error)
	FeatureTag(ctx context.Context, who social.Identity, name string) error
}

// Graph is what the service needs of services/accounts/graph.
type Graph interface {
	FollowWith(ctx context.Context, who social.Identity, ref, other string, patch social.FollowPatch) error
	Following(ctx context.Context, viewer social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error)
	Followers(ctx context.Context, viewer social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error)
	SentFollowRequests(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error)
	FollowRequests(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error)
	Requests(ctx context.Context, who social.Identity, ref string, d social.RequestDirection, pageReq social.PageRequest) (social.Page[social.User], error)
	Befriend(ctx context.Context, who social.Identity, ref, friend string) (social.Friendship, error)
	Block(ctx context.Context, who social.Identity, ref, other string) error
	MuteWith(ctx context.Context, who social.Identity, ref, other string, o social.MuteOptions) error
	BlockDomain(ctx context.Context, who social.Identity, ref, domain string) error
	BlockedDomains(ctx context.Context, who social.Identity, ref string) ([]string, error)
	Feature(ctx context.Context, who social.Identity, ref, other string) error
	SetNote(ctx context.Context, who social.Identity, ref, other, text string) error
	DismissSuggestion(ctx context.Context, who social.Identity, ref, other string) error
	RelationsTo(ctx context.Context, who social.Identity, ids []string) ([]social.Relation, error)
	Featured(ctx context.Context, viewer social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error)
	Noted(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error)
	DismissedSuggestions(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error)
	Agreed(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error)
	Blocks(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error)
	Mutes(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error)
}

// Lists is what the service needs of services/feeds/lists.
type Lists interface {
	List(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.List], error)
	Members(ctx context.Context, who social.Identity, id string, pageReq social.PageRequest) (social.Page[social.User], error)
	Create(ctx context.Context, who social.Identity, in social.NewList) (social.List, error)
	Add(ctx context.Context, who social.Identity, id, ref string) error
	Import(ctx context.Context, who social.Identity, l social.List) (made bool, err error)
	Imported(ctx context.Context, who social.Identity, id string) (string, error)
}

// Filters is what the service needs of services/feeds/filters.
type Filters interface {
	List(ctx context.Context, who social.Identity) ([]social.ContentFilter, error)
	Import(ctx context.Context, who social.Identity, f social.ContentFilter) error
}

// Media is what the service needs of services/content/media.
type Media interface {
	Copy(ctx context.Context, id string, w io.Writer) error
	Upload(ctx context.Context, who social.Identity, r io.Reader, description string) (social.Media, error)
	Update(ctx context.Context, who social.Identity, id string, change social.MediaChange) (social.Media, error)
	SetPictureFrom(ctx context.Context, who social.Identity, user social.User, place, id string) error
}

// Service exports and imports accounts. All fields up to Now are required. It is safe for concurrent use.
type Service struct {
	Rows          store.Rows
	Users         Users
	Posts         Posts
	Graph         Graph
	Lists         Lists
	Filters       Filters
	Media         Media
	Notifications Notifications
	Jobs          Jobs
	Now           func() time.Time

	// Secrets is needed if applications log their users in.
	Secrets *secrets.Keyring
	// Limit limits the posts that an account schedules by importing them.
	Limit *ratelimit.Limiter
	// Federation finds accounts of other servers.
	Federation Federation
	// Hosts returns the hosts that stand for this community in an address, even if it does not federate. CSV files are
	// written with the first. Nil means none.
	Hosts func() []string
	// Dir holds Mastodon's archives while they are imported; "" means the system's temporary directory.
	Dir string
	// Pace is that of store.Pacer, for imports. Nil means no pauses.
	Pace func(ctx context.Context, took time.Duration)
}

// The types of lines, in file order.
const (
	typeHeader      = "grapevine-export"
	typeFile        = "file" // before the line that uses it
	typeProfile     = "profile"
	typeEmail       = "email"
	typePost        = "post"
	typeEdit        = "edit" // after its post, latest first
	typeScheduled   = "scheduled-post"
	typeBookmark    = string(social.MarkBookmark)
	typeVote        = "vote"
	typeDefaults    = "posting-defaults"
	typeTag         = "followed-tag"
	typeFeaturedTag = "featured-tag"
	typeFollowing   = "following"
	typeFollower    = "follower"
	typeRequest     = "follow-request"
	typeApplicant   = "received-follow-request"
	typeAsked       = "received-friend-request"
	typeFriend      = "friend" // or an account that was sent a friend request
	typeBlock       = "block"
	typeMute        = "mute"
	typeDomain      = "blocked-domain"
	typeFeatured    = "featured-account" // after its follow
	typeNote        = "account-note"
	typeDismissed   = "dismissed-suggestion"
	typeList        = "list"
	typeMember      = "list-member" // after its list
	typeFilter      = "filter"
	typeChannel     = "channel"
	typeMessage     = "channel-message"
	typeReaction    = "announcement-reaction"
	typeReport      = "report"
	typeAppeal      = "appeal"
	typeSignUp      = "sign-up"
	typeEnd         = "end"
)

// marks are the types of the lines that follow the posts.
var marks = [...]social.MarkKind{social.MarkLike, social.MarkBookmark, social.MarkPin, social.MarkThread}

const version = 1

// MaxLine is the maximum size of a line in bytes. It fits an edited post of four-byte characters,
// all of them escaped.
const MaxLine = 256 << 10

// batch is the number of items read or written at once.
const batch = 100

type header struct {
	Type       string    `json:"type"`
	Version    int       `json:"version"`
	ExportedAt time.Time `json:"exported_at"`
	User       person    `json:"user"`
	// Domain is that of the community if it federates. It completes the addresses of the members in the file.
	Domain string `json:"domain,omitempty"`
}

// person is another account in a file.
type person struct {
	ID       string `json:"id"`
	Username string `json:"username"`
	URI      string `json:"uri,omitempty"` // of an account of another server, whose Username is its address
	address  string // as a CSV file has it, or as it follows from an export's domain
}

func (p person) name() string { return cmp.Or(p.address, p.Username, p.ID) }

type (
	profileLine struct {
		Type string `json:"type"`
		social.User
		MutedWords []string `json:"muted_words,omitempty"`
	}
	filterLine struct {
		Type string `json:"type"`
		social.ContentFilter
	}
	postLine struct {
		Type string `json:"type"`
		social.ArchivedPost
	}
	editLine struct {
		Type string `json:"type"`
		social.ArchivedEdit
	}
	personLine struct {
		Type string `json:"type"`
		person
		social.FollowPatch        // of a follow
		social.MuteOptions        // of a mute
		Note               string `json:"note,omitempty"`
	}
	markLine struct {
		Type social.MarkKind `json:"type"`
		Post string          `json:"post"`
		URI  string          `json:"uri,omitempty"`
	}
	voteLine struct {
		Type string `json:"type"`
		social.ArchivedVote
		URI string `json:"uri,omitempty"`
	}
	reactionLine struct {
		Type         string `json:"type"`
		Announcement string `json:"announcement"`
		Emoji        string `json:"emoji"`
	}
	listLine struct {
		Type string `json:"type"`
		social.List
	}
	memberLine struct {
		Type string `json:"type"`
		List string `json:"list"`
		person
	}
	domainLine struct {
		Type   string `json:"type"`
		Domain string `json:"domain"`
	}
	endLine struct {
		Type  string `json:"type"`
		Lines int    `json:"lines"` // before this one
		// Omitted names the kinds of data that the account had and the file lacks. It is nil in the files of earlier releases.
		Omitted []string `json:"omitted"`
	}
)

// Check returns the error that Import would return for any file or, if kind is empty, that Export
// would return.
func (s *Service) Check(ctx context.Context, who social.Identity, ref, kind string) error {
	if _, err := s.own(ctx, who, ref); err != nil {
		return err
	}
	if kind != "" && kindOf[kind] == "" {
		return social.InvalidField("type", "must be following, blocks, mutes, lists, bookmarks or domains")
	}
	return nil
}

// own returns the user that ref names, which must be the authenticated user.
func (s *Service) own(ctx context.Context, who social.Identity, ref string) (social.User, error) {
	if who.Anonymous() {
		return social.User{}, social.Errorf(social.Unauthenticated, "log in to export or import your account")
	}
	u, err := s.Users.Get(ctx, ref)
	if err == nil && u.ID != who.User {
		return u, social.Errorf(social.Forbidden, "you can export and import only your own account")
	}
	return u, err
}
