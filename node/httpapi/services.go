package httpapi

import (
	"context"
	"io"
	"time"

	"grapevine/node/apitypes"
	"grapevine/services/content/media"
	"grapevine/services/content/posts"
	"grapevine/services/social"
	"grapevine/store"
)

// Users manages accounts and sessions. A ref is a user id or @name.
type Users interface {
	Create(ctx context.Context, in social.NewUser) (social.Session, error)
	LogIn(ctx context.Context, username, password, code, device string) (social.Session, error)
	LogIns(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.LogIn], error)
	// Renew returns another token for the same login. If the login has no device name, it gets
	// device.
	Renew(ctx context.Context, who social.Identity, device string) (token string, expires time.Time, err error)
	EndLogIn(ctx context.Context, who social.Identity, id string, keep ...string) error
	LogOut(ctx context.Context, who social.Identity) error
	Authenticate(ctx context.Context, token string) (social.Identity, error)
	Get(ctx context.Context, ref string) (social.User, error)
	Update(ctx context.Context, who social.Identity, ref string, in social.UserPatch) (social.User, error)
	Delete(ctx context.Context, who social.Identity, ref string) error
	LogInFor(ctx context.Context, key social.ApplicationKey, in social.ApplicationLogin) (social.Session, error)
	LogOutFor(ctx context.Context, key social.ApplicationKey, externalID string) error
	DeleteFor(ctx context.Context, key social.ApplicationKey, externalID string) error
	ConfirmDeletion(ctx context.Context, who social.Identity, ref, password string) error
	List(ctx context.Context, pageReq social.PageRequest) (social.Page[social.User], store.Coverage, error)
	// GetMany returns the users with the given ids, in order, omitting those that do not exist.
	GetMany(ctx context.Context, ids []string) ([]social.User, error)
	SetPassword(ctx context.Context, who social.Identity, ref, current, next string, keep ...string) error
	LogOutEverywhere(ctx context.Context, who social.Identity, keep ...string) error
	Notices(ctx context.Context, who social.Identity) ([]social.Notice, error)
	MutedWords(ctx context.Context, who social.Identity, ref string) ([]string, error)
	MuteWords(ctx context.Context, who social.Identity, ref string, words []string) error
	PostingDefaults(ctx context.Context, who social.Identity, ref string) (social.PostingDefaults, error)
	SetPostingDefaults(ctx context.Context, who social.Identity, ref string, patch social.PostingDefaultsPatch) (social.PostingDefaults, error)
	Dismiss(ctx context.Context, who social.Identity, ref, notice string) error
}

// Takeout exports and imports accounts as streams.
type Takeout interface {
	// Export writes nothing to w before it has checked that the export is permitted.
	Export(ctx context.Context, w io.Writer, who social.Identity, ref string) error
	ExportTable(ctx context.Context, who social.Identity, ref, kind string) ([]byte, error)
	Import(ctx context.Context, r io.Reader, who social.Identity, ref, kind string) (social.Imported, error)
}

// Graph manages the relations between accounts.
type Graph interface {
	DomainBlocks

	Follow(ctx context.Context, who social.Identity, ref, other string) error
	FollowWith(ctx context.Context, who social.Identity, ref, other string, patch social.FollowPatch) error
	Unfollow(ctx context.Context, who social.Identity, ref, other string) error
	Following(ctx context.Context, viewer social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error)
	Followers(ctx context.Context, viewer social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error)
	Mutuals(ctx context.Context, viewer social.Identity, ref, other string, pageReq social.PageRequest) (social.Page[social.User], error)
	Suggestions(ctx context.Context, viewer social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.Suggestion], error)
	Path(ctx context.Context, viewer social.Identity, ref, other string) ([]social.User, error)
	// Counts takes a user id.
	Counts(ctx context.Context, user string) (social.RelationCounts, error)

	Feature(ctx context.Context, who social.Identity, ref, other string) error
	Unfeature(ctx context.Context, who social.Identity, ref, other string) error
	Featured(ctx context.Context, viewer social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error)
	DismissSuggestion(ctx context.Context, who social.Identity, ref, other string) error
	SetNote(ctx context.Context, who social.Identity, ref, other, text string) error

	FollowRequests(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error)
	Approve(ctx context.Context, who social.Identity, ref, other string) error
	Decline(ctx context.Context, who social.Identity, ref, other string) error
	RemoveFollower(ctx context.Context, who social.Identity, ref, other string) error

	Befriend(ctx context.Context, who social.Identity, ref, friend string) (social.Friendship, error)
	Unfriend(ctx context.Context, who social.Identity, ref, other string) error
	Friends(ctx context.Context, viewer social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error)
	Requests(ctx context.Context, who social.Identity, ref string, d social.RequestDirection, pageReq social.PageRequest) (social.Page[social.User], error)
	Relation(ctx context.Context, who social.Identity, ref, other string) (social.Relation, error)
	Relations(ctx context.Context, who social.Identity, ids []string) ([]social.Related, error)

	Block(ctx context.Context, who social.Identity, ref, other string) error
	Unblock(ctx context.Context, who social.Identity, ref, other string) error
	Blocks(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error)
	Mute(ctx context.Context, who social.Identity, ref, other string) error
	MuteWith(ctx context.Context, who social.Identity, ref, other string, o social.MuteOptions) error
	Unmute(ctx context.Context, who social.Identity, ref, other string) error
	Mutes(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error)
}

// Publishing handles the actions that count against the posting rate limit.
type Publishing interface {
	// Post returns the post or, if it is scheduled or held, the job that will publish it.
	Post(ctx context.Context, who social.Identity, in social.NewPost, at *time.Time) (*social.Post, *social.Job, error)
	RepostAs(ctx context.Context, who social.Identity, id string, v social.Visibility) error
	Message(ctx context.Context, who social.Identity, in social.NewChannelMessage) (social.ChannelMessage, error)
	Report(ctx context.Context, who social.Identity, in social.NewReport) (social.Report, error)
	Upload(ctx context.Context, who social.Identity, file io.Reader, description string) (social.Media, error)
	SetPicture(ctx context.Context, who social.Identity, user social.User, place media.Place, file io.Reader) (social.User, error)
}

// Posts manages posts, likes and reposts.
type Posts interface {
	Totals(ctx context.Context, author string) (posts.Totals, error)
	View(ctx context.Context, viewer social.Identity, id string) (*social.Post, error)
	ByID(ctx context.Context, viewer social.Identity, ids []string) ([]*social.Post, error)
	WithAncestors(ctx context.Context, viewer social.Identity, ids []string) ([]*social.Post, error)
	Revise(ctx context.Context, who social.Identity, id string, patch social.PostPatch) (social.Post, error)
	Delete(ctx context.Context, who social.Identity, id string) error
	ByAuthor(ctx context.Context, viewer social.Identity, ref string, f social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error)
	Like(ctx context.Context, who social.Identity, id string) error
	Unlike(ctx context.Context, who social.Identity, id string) error
	Unrepost(ctx context.Context, who social.Identity, id string) error
	Likes(ctx context.Context, viewer social.Identity, id string, pageReq social.PageRequest) (social.Page[social.User], error)
	Reposts(ctx context.Context, viewer social.Identity, id string, pageReq social.PageRequest) (social.Page[social.User], error)
	Vote(ctx context.Context, who social.Identity, id string, choices []int) error
	Quotes(ctx context.Context, viewer social.Identity, id string, pageReq social.PageRequest) (social.Page[*social.Post], error)
	AuthorControls
	SetQuotePolicy(ctx context.Context, who social.Identity, id string, q social.QuotePolicy) error
	RevokeQuote(ctx context.Context, who social.Identity, id, quote string) error
	Bookmark(ctx context.Context, who social.Identity, id string) error
	Unbookmark(ctx context.Context, who social.Identity, id string) error
	Pin(ctx context.Context, who social.Identity, id string) error
	MuteThread(ctx context.Context, who social.Identity, id string) error
	UnmuteThread(ctx context.Context, who social.Identity, id string) error
	Unpin(ctx context.Context, who social.Identity, id string) error
	Bookmarks(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[*social.Post], error)
	Liked(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[*social.Post], error)
	// Saved lists likes or bookmarks by the time at which they were made.
	Saved(ctx context.Context, who social.Identity, mark social.MarkKind, since string, pageReq social.PageRequest) (social.Page[*social.Post], error)
	FeatureTag(ctx context.Context, who social.Identity, name string) error
	UnfeatureTag(ctx context.Context, who social.Identity, name string) error
	FeaturedTags(ctx context.Context, viewer social.Identity, ref string) ([]social.FeaturedTag, error)
	FollowTag(ctx context.Context, who social.Identity, tag string) error
	UnfollowTag(ctx context.Context, who social.Identity, tag string) error
	FollowedTags(ctx context.Context, who social.Identity) ([]string, error)
	Pinned(ctx context.Context, who social.Identity, ref string, only social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error)
	Thread(ctx context.Context, viewer social.Identity, id string, pageReq social.PageRequest) (social.Thread[*social.Post], error)
	History(ctx context.Context, viewer social.Identity, id string, pageReq social.PageRequest) (social.Page[social.PostVersion], error)
}

// Media stores the images, video and audio of posts and profiles.
type Media interface {
	Get(ctx context.Context, who social.Identity, id string) (social.Media, error)
	Update(ctx context.Context, who social.Identity, id string, change social.MediaChange) (social.Media, error)
	Delete(ctx context.Context, who social.Identity, id string) error
	// Open opens an original or a preview for anybody.
	Open(ctx context.Context, id string, preview bool) (media.Content, error)
	OpenVideo(ctx context.Context, id string) (media.Content, error)
	OpenRendition(ctx context.Context, id string) (media.Content, error)
	OpenIcon(ctx context.Context, id string, form social.IconForm) (media.Content, error)
	Inspect(ctx context.Context, id string, preview bool) (media.Content, error)
	// RemovePicture removes an image from the caller's profile. User is the current state of the
	// account.
	RemovePicture(ctx context.Context, who social.Identity, user social.User, place media.Place) error
	// MaxBytes is the maximum size of an upload.
	MaxBytes() int64
}

// Previews returns previews of the links in posts.
type Previews interface {
	Of(ctx context.Context, viewer social.Identity, id string) (social.Preview, error)
}

// Timelines returns pages of posts, newest first.
type Timelines interface {
	Home(ctx context.Context, who social.Identity, f social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error)
	Mentions(ctx context.Context, who social.Identity, f social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error)
	Tagged(ctx context.Context, viewer social.Identity, tag string, f social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error)
	// List returns the posts of the accounts in one of the caller's lists.
	List(ctx context.Context, who social.Identity, list string, f social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error)
	Public(ctx context.Context, viewer social.Identity, f social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], store.Coverage, error)
}

// Cluster returns the state of the cluster as the node sees it, and executes operators'
// requests. Its errors are social.Errors.
type Cluster interface {
	Members(ctx context.Context) []apitypes.Member
	Ring(ctx context.Context) apitypes.Ring
	// Partitions includes digests of the rows of local partitions if digest is set.
	Partitions(ctx context.Context, digest bool) ([]apitypes.Partition, error)
	Health(ctx context.Context) apitypes.Health
	// Locate accepts an id, an @name, or any other string as a key.
	Locate(ctx context.Context, key string) (apitypes.Locate, error)
	// Readiness reports whether the node serves, and whether the next node can be
	// restarted.
	Readiness(ctx context.Context) apitypes.Readiness

	// Plan returns what data a change would move, without applying it. If sized is set, it uses the
	// actual size of each partition instead of the mean.
	Plan(ctx context.Context, ch apitypes.RingChanges, sized bool) (apitypes.Plan, error)
	// ChangeRing starts to change the number of copies.
	ChangeRing(ctx context.Context, patch apitypes.RingPatch) (apitypes.Ring, error)
	// Leave starts to remove this node from the ring.
	Leave(ctx context.Context) (apitypes.Departure, error)
	// CancelLeave keeps a leaving node in the ring.
	CancelLeave(ctx context.Context) (apitypes.Departure, error)
	// RenewCertificate starts to replace the certificate of --acme, and returns the present one.
	RenewCertificate(ctx context.Context) (apitypes.Certificate, error)
	// ConfirmCluster records that this node has not founded its cluster by mistake.
	ConfirmCluster(ctx context.Context) error
	// Forget removes another node, given its id or short id. Without acceptLoss, it refuses to drop a last copy.
	Forget(ctx context.Context, node string, acceptLoss bool) (apitypes.Departure, error)
	// Revoke is like Forget, but also bars the node for good.
	Revoke(ctx context.Context, node string, acceptLoss bool) (apitypes.Departure, error)
	// StartEmpty serves the lost partitions again, without their data.
	StartEmpty(ctx context.Context) (apitypes.Loss, error)
	// RestoreLost performs a step of restoring the lost partitions from a backup.
	RestoreLost(ctx context.Context, in apitypes.LostRestore) (apitypes.RestoredLoss, error)
	// Repair starts a round of anti-entropy with all peers.
	Repair(ctx context.Context) error
}

// Faults cuts or slows down the node's links to peers.
type Faults interface {
	// Inject replaces the faults in force.
	Inject(apitypes.Faults)
}
