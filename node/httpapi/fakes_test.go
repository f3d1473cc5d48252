package httpapi

import (
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/crdt/causal"
	"grapevine/node/apitypes"
	"grapevine/node/client"
	"grapevine/node/front/gateway"
	"grapevine/services/content/posts"
	"grapevine/services/content/publishing"
	"grapevine/services/integrations/changes"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	aliceToken = "alices-token"
	opToken    = "operators-token"
	aliceID    = "01ARZ3NDEKTSV4RRFFQ69G5FAV"
	postID     = "01BX5ZZKBKACTAV9WEVGEMMVRZ"
)

var (
	madeAt = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	alice  = social.User{ID: aliceID, Username: "alice", DisplayName: "Alice", CreatedAt: madeAt}
	hello  = social.Post{ID: postID, Author: aliceID, Text: "hello <b>", Visibility: social.Public, CreatedAt: madeAt}
	login  = social.Session{Token: aliceToken, ExpiresAt: madeAt.Add(time.Hour), User: alice}
)

// fakeBackend is a fake of all services and of the cluster. All calls except Authenticate and those
// of the cluster go through onCall.
type fakeBackend struct {
	onCall  func(ctx context.Context) error // nil: succeed
	ready   bool
	whyNot  []string // why no node may be restarted
	blocked []string
	changes client.RingChanges

	changeFilter changes.Filter // of the latest change reader
	staysOpen    bool           // change readers wait for more

	who    social.Identity
	refs   []string // of users and posts
	cut    social.PageRequest
	only   social.PostFilter
	new    social.NewPost
	search social.Search
	req    *store.Request
}

func (w *fakeBackend) do(ctx context.Context, who social.Identity, pageReq social.PageRequest) error {
	w.who, w.cut, w.req = who, pageReq, store.RequestOf(ctx)
	if w.onCall != nil {
		return w.onCall(ctx)
	}
	return nil
}

func (w *fakeBackend) write(ctx context.Context, who social.Identity) error {
	store.RequestOf(ctx).Record(store.Receipt{Partition: 7, Dot: causal.Dot{Replica: 9, Seq: 1}, Copies: 2})
	return w.do(ctx, who, social.PageRequest{})
}

// recordRefs records the ids that a call refers to.
func (w *fakeBackend) recordRefs(refs ...string) *fakeBackend {
	w.refs = refs
	return w
}

// recordFilter records the filter of a call.
func (w *fakeBackend) recordFilter(only social.PostFilter) *fakeBackend {
	w.only = only
	return w
}

type fakeUsers struct{ *fakeBackend }

func (f fakeUsers) Create(ctx context.Context, in social.NewUser) (social.Session, error) {
	_ = ratelimit.PerMinute(100, "").Spend(ctx, "sign-ups", madeAt, "") // for the headers
	return login, f.write(ctx, social.Identity{})
}
func (f fakeUsers) LogIn(ctx context.Context, _, _, _, device string) (social.Session, error) {
	return login, f.recordRefs(device).do(ctx, social.Identity{}, social.PageRequest{}) // the token is not stored in any row
}
func (f fakeUsers) LogIns(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.LogIn], error) {
	return social.Page[social.LogIn]{Items: []social.LogIn{{ID: postID, Device: "a phone", Current: true}}, Next: "more"}, f.do(ctx, who, pageReq)
}
func (f fakeUsers) Renew(ctx context.Context, who social.Identity, device string) (string, time.Time, error) {
	return aliceToken, login.ExpiresAt, f.recordRefs(device).do(ctx, who, social.PageRequest{})
}
func (f fakeUsers) EndLogIn(ctx context.Context, who social.Identity, id string, keep ...string) error {
	return f.recordRefs(append([]string{id}, keep...)...).write(ctx, who)
}
func (f fakeUsers) LogOut(ctx context.Context, who social.Identity) error { return f.write(ctx, who) }
func (f fakeUsers) Authenticate(_ context.Context, token string) (social.Identity, error) {
	if token != aliceToken {
		return social.Identity{}, social.Errorf(social.Unauthenticated, "the token is not valid")
	}
	return social.Identity{User: aliceID, TokenID: "t1", Expires: login.ExpiresAt}, nil
}
func (f fakeUsers) Get(ctx context.Context, ref string) (social.User, error) {
	return alice, f.recordRefs(ref).do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeUsers) Update(ctx context.Context, who social.Identity, ref string, _ social.UserPatch) (social.User, error) {
	return alice, f.recordRefs(ref).write(ctx, who)
}
func (f fakeUsers) Delete(ctx context.Context, who social.Identity, ref string) error {
	return f.recordRefs(ref).write(ctx, who)
}
func (f fakeUsers) ConfirmDeletion(ctx context.Context, who social.Identity, ref, _ string) error {
	return f.Delete(ctx, who, ref)
}
func (f fakeUsers) List(ctx context.Context, pageReq social.PageRequest) (social.Page[social.User], store.Coverage, error) {
	return social.Page[social.User]{Items: []social.User{alice}, Next: "more"}, store.Coverage{Asked: 256, Answered: 250}, f.do(ctx, social.Identity{}, pageReq)
}
func (f fakeUsers) GetMany(ctx context.Context, ids []string) ([]social.User, error) {
	return []social.User{alice}, f.recordRefs(ids...).do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeUsers) SetPassword(ctx context.Context, who social.Identity, ref, _, _ string, _ ...string) error {
	return f.recordRefs(ref).write(ctx, who)
}
func (f fakeUsers) LogOutEverywhere(ctx context.Context, who social.Identity, keep ...string) error {
	return f.recordRefs(keep...).write(ctx, who)
}
func (f fakeUsers) Notices(context.Context, social.Identity) ([]social.Notice, error) {
	return []social.Notice{{ID: postID, Kind: social.NoticeRenamed, At: madeAt, OldUsername: "alice", NewUsername: "alice_0"}}, nil
}
func (f fakeUsers) Dismiss(ctx context.Context, who social.Identity, ref, notice string) error {
	return f.recordRefs(ref, notice).write(ctx, who)
}

type fakeTakeout struct{ *fakeBackend }

func (f fakeTakeout) Export(ctx context.Context, w io.Writer, who social.Identity, ref string) error {
	if err := f.recordRefs(ref).do(ctx, who, social.PageRequest{}); err != nil {
		return err
	}
	_, err := io.WriteString(w, "{}\n")
	return err
}
func (f fakeTakeout) Import(ctx context.Context, r io.Reader, who social.Identity, ref, kind string) (social.Imported, error) {
	if _, err := io.Copy(io.Discard, r); err != nil {
		return social.Imported{}, err
	}
	return social.Imported{Skipped: []social.Skip{}}, f.recordRefs(ref).write(ctx, who)
}

// fakeTakeover replies with the request.
type fakeTakeover struct{ *fakeBackend }

func (f fakeTakeover) Step(ctx context.Context, request io.Reader) ([]byte, error) {
	if err := f.write(ctx, social.Identity{}); err != nil {
		return nil, err
	}
	return io.ReadAll(request)
}

type fakeBulk struct{ *fakeBackend }

func (f fakeBulk) Import(ctx context.Context, file io.Reader, source string, _ *time.Location, ids bool, onBatch func([]social.BulkLine) error) (social.BulkDone, error) {
	if _, err := io.Copy(io.Discard, file); err != nil {
		return social.BulkDone{}, err
	}
	if err := f.recordRefs(source).write(ctx, social.Identity{}); err != nil {
		return social.BulkDone{}, err
	}
	return social.BulkDone{Lines: 2, Refused: 1, Complete: true}, onBatch([]social.BulkLine{{Line: 2, Field: "type", Detail: "is missing"}})
}

type fakeInsights struct{ *fakeBackend }

func (f fakeInsights) Insights(ctx context.Context, by string) (social.Insights, store.Coverage, error) {
	return social.Insights{By: by, Periods: []social.Period{{Start: "2026-01-02", Active: 3}}, Retention: []social.Newcomers{}, Tags: []social.TagUse{}, Languages: []social.LanguageUse{}},
		store.Coverage{Asked: 256, Answered: 250}, f.do(ctx, social.Identity{}, social.PageRequest{})
}

type fakeGraph struct{ *fakeBackend }

func (f fakeGraph) FollowWith(ctx context.Context, who social.Identity, ref, other string, _ social.FollowPatch) error {
	return f.Follow(ctx, who, ref, other)
}
func (f fakeGraph) Follow(ctx context.Context, who social.Identity, ref, other string) error {
	return f.recordRefs(ref, other).write(ctx, who)
}
func (f fakeGraph) Unfollow(ctx context.Context, who social.Identity, ref, other string) error {
	return f.recordRefs(ref, other).write(ctx, who)
}
func (f fakeGraph) list(ctx context.Context, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return social.Page[social.User]{Next: "more"}, f.recordRefs(ref).do(ctx, social.Identity{}, pageReq)
}
func (f fakeGraph) Following(ctx context.Context, _ social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return f.list(ctx, ref, pageReq)
}
func (f fakeGraph) Followers(ctx context.Context, _ social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return f.list(ctx, ref, pageReq)
}
func (f fakeGraph) Featured(ctx context.Context, _ social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return f.list(ctx, ref, pageReq)
}
func (f fakeGraph) Feature(ctx context.Context, who social.Identity, ref, other string) error {
	return f.recordRefs(ref, other).write(ctx, who)
}
func (f fakeGraph) Unfeature(ctx context.Context, who social.Identity, ref, other string) error {
	return f.recordRefs(ref, other).write(ctx, who)
}
func (f fakeGraph) DismissSuggestion(ctx context.Context, who social.Identity, ref, other string) error {
	return f.recordRefs(ref, other).write(ctx, who)
}
func (f fakeGraph) SetNote(ctx context.Context, who social.Identity, ref, other, _ string) error {
	return f.recordRefs(ref, other).write(ctx, who)
}
func (f fakeGraph) Mutuals(ctx context.Context, _ social.Identity, ref, other string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return social.Page[social.User]{Next: "more"}, f.recordRefs(ref, other).do(ctx, social.Identity{}, pageReq)
}
func (f fakeGraph) Suggestions(ctx context.Context, viewer social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.Suggestion], error) {
	because := social.SuggestionCause{Common: []string{"alice"}, Count: 1}
	return social.Page[social.Suggestion]{Items: []social.Suggestion{{User: alice, Reason: because}}, Next: "more"}, f.recordRefs(ref).do(ctx, viewer, pageReq)
}
func (f fakeGraph) Path(ctx context.Context, _ social.Identity, ref, other string) ([]social.User, error) {
	return []social.User{alice}, f.recordRefs(ref, other).do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeGraph) Counts(context.Context, string) (social.RelationCounts, error) {
	return social.RelationCounts{Following: 1, Followers: 2, Friends: 1}, nil
}
func (f fakeGraph) Befriend(ctx context.Context, who social.Identity, ref, friend string) (social.Friendship, error) {
	return social.Requested, f.recordRefs(ref).write(ctx, who)
}
func (f fakeGraph) Unfriend(ctx context.Context, who social.Identity, ref, other string) error {
	return f.Follow(ctx, who, ref, other)
}
func (f fakeGraph) private(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return social.Page[social.User]{Items: []social.User{alice}, Next: "more"}, f.recordRefs(ref).do(ctx, who, pageReq)
}
func (f fakeGraph) Requests(ctx context.Context, who social.Identity, ref string, _ social.RequestDirection, pageReq social.PageRequest) (social.Page[social.User], error) {
	return f.private(ctx, who, ref, pageReq)
}
func (f fakeGraph) Relations(ctx context.Context, who social.Identity, ids []string) ([]social.Related, error) {
	return []social.Related{{User: alice, Relation: social.Relation{Following: true}}}, f.recordRefs(ids...).do(ctx, who, social.PageRequest{})
}
func (f fakeGraph) Relation(ctx context.Context, who social.Identity, ref, other string) (social.Relation, error) {
	return social.Relation{Following: true}, f.recordRefs(ref, other).do(ctx, who, social.PageRequest{})
}
func (f fakeGraph) Block(ctx context.Context, who social.Identity, ref, other string) error {
	return f.Follow(ctx, who, ref, other)
}
func (f fakeGraph) Unblock(ctx context.Context, who social.Identity, ref, other string) error {
	return f.Follow(ctx, who, ref, other)
}
func (f fakeGraph) Blocks(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return f.private(ctx, who, ref, pageReq)
}
func (f fakeGraph) MuteWith(ctx context.Context, who social.Identity, ref, other string, _ social.MuteOptions) error {
	return f.Mute(ctx, who, ref, other)
}
func (f fakeGraph) Mute(ctx context.Context, who social.Identity, ref, other string) error {
	return f.Follow(ctx, who, ref, other)
}
func (f fakeGraph) Unmute(ctx context.Context, who social.Identity, ref, other string) error {
	return f.Follow(ctx, who, ref, other)
}
func (f fakeGraph) Mutes(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return f.private(ctx, who, ref, pageReq)
}
func (f fakeGraph) Friends(ctx context.Context, _ social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return f.list(ctx, ref, pageReq)
}

type fakePreviews struct{ *fakeBackend }

func (f fakePreviews) Of(ctx context.Context, viewer social.Identity, id string) (social.Preview, error) {
	return social.Preview{URL: "https://example.org/", Title: "Example"}, f.recordRefs(id).do(ctx, viewer, social.PageRequest{})
}

type fakePosts struct{ *fakeBackend }

func (f fakePosts) CreateWithDefaults(ctx context.Context, who social.Identity, in social.NewPost) (social.Post, error) {
	f.new = in
	return hello, f.write(ctx, who)
}
func (f fakePosts) Check(_ context.Context, _ social.Identity, in social.NewPost, _ time.Time) (social.NewPost, error) {
	return in, nil
}
func (f fakePosts) WithDefaults(_ context.Context, _ social.Identity, in social.NewPost) (social.NewPost, error) {
	return in, nil
}
func (f fakePosts) Totals(context.Context, string) (posts.Totals, error) { return posts.Totals{}, nil }
func (f fakePosts) View(ctx context.Context, viewer social.Identity, id string) (*social.Post, error) {
	return &hello, f.recordRefs(id).do(ctx, viewer, social.PageRequest{})
}
func (f fakePosts) ByID(ctx context.Context, viewer social.Identity, ids []string) ([]*social.Post, error) {
	return f.WithAncestors(ctx, viewer, ids)
}
func (f fakePosts) WithAncestors(ctx context.Context, viewer social.Identity, ids []string) ([]*social.Post, error) {
	f.recordRefs(ids...)
	return f.Views(ctx, viewer, ids)
}
func (f fakePosts) Views(ctx context.Context, viewer social.Identity, _ []string) ([]*social.Post, error) {
	return []*social.Post{&hello}, f.do(ctx, viewer, social.PageRequest{})
}
func (f fakePosts) Revise(ctx context.Context, who social.Identity, id string, _ social.PostPatch) (social.Post, error) {
	return hello, f.recordRefs(id).write(ctx, who)
}
func (f fakePosts) Delete(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}
func (f fakePosts) ByAuthor(ctx context.Context, viewer social.Identity, ref string, only social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	return social.Page[*social.Post]{Items: []*social.Post{&hello}, Next: "more"}, f.recordRefs(ref).recordFilter(only).do(ctx, viewer, pageReq)
}
func (f fakePosts) Like(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}
func (f fakePosts) Unlike(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}
func (f fakePosts) RepostAs(ctx context.Context, who social.Identity, id string, _ social.Visibility) error {
	return f.recordRefs(id).write(ctx, who)
}
func (f fakePosts) Unrepost(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}
func (f fakePosts) Likes(ctx context.Context, viewer social.Identity, id string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return social.Page[social.User]{Items: []social.User{alice}, Next: "more"}, f.recordRefs(id).do(ctx, viewer, pageReq)
}
func (f fakePosts) Reposts(ctx context.Context, viewer social.Identity, id string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return social.Page[social.User]{Items: []social.User{alice}, Next: "more"}, f.recordRefs(id).do(ctx, viewer, pageReq)
}
func (f fakePosts) Thread(ctx context.Context, viewer social.Identity, id string, pageReq social.PageRequest) (social.Thread[*social.Post], error) {
	return social.Thread[*social.Post]{
		Ancestors: []*social.Post{&hello, &hello}, Post: &hello, Next: "n.1",
	}, f.recordRefs(id).do(ctx, viewer, pageReq)
}
func (f fakePosts) History(ctx context.Context, viewer social.Identity, id string, pageReq social.PageRequest) (social.Page[social.PostVersion], error) {
	return social.Page[social.PostVersion]{Items: []social.PostVersion{{Text: "first", At: madeAt}}, Next: "more"}, f.recordRefs(id).do(ctx, viewer, pageReq)
}

type fakeTimelines struct{ *fakeBackend }

func (f fakeTimelines) Home(ctx context.Context, who social.Identity, only social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	return social.Page[*social.Post]{Items: []*social.Post{&hello, &hello}, Next: "n\"1", Prev: "p\"1"}, f.recordFilter(only).do(ctx, who, pageReq)
}
func (f fakeTimelines) Mentions(ctx context.Context, who social.Identity, only social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	return social.Page[*social.Post]{Items: []*social.Post{&hello}, Next: "more"}, f.recordFilter(only).do(ctx, who, pageReq)
}
func (f fakeTimelines) Tagged(ctx context.Context, viewer social.Identity, tag string, only social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	return social.Page[*social.Post]{Items: []*social.Post{&hello}, Next: "more"}, f.recordRefs(tag).recordFilter(only).do(ctx, viewer, pageReq)
}
func (f fakeTimelines) Public(ctx context.Context, viewer social.Identity, only social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], store.Coverage, error) {
	return social.Page[*social.Post]{Next: "more"}, store.Coverage{Asked: 256, Answered: 250}, f.recordFilter(only).do(ctx, viewer, pageReq)
}

type fakeCluster struct{ *fakeBackend }

func (f fakeCluster) Members(context.Context) []client.Member {
	return []client.Member{{ID: "node-a", HTTP: "127.0.0.1:1", Alive: true, Self: true}}
}
func (f fakeCluster) Ring(context.Context) client.Ring {
	return client.Ring{Cluster: "c", Partitions: 256, Copies: 3, Members: []client.RingMember{{ID: "node-a", State: "active", Weight: 100}}}
}
func (f fakeCluster) Partitions(ctx context.Context, digest bool) ([]client.Partition, error) {
	p := client.Partition{ID: 0, LastSlot: 255, Owners: []string{"node-a"}, WaitsFor: []string{}}
	if digest {
		p.Digest = "d"
	}
	return []client.Partition{p}, f.do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeCluster) Health(context.Context) client.Health {
	return client.Health{
		Status: client.HealthOK, Problems: []client.HealthProblem{}, Transfers: []client.Transfer{},
		Readiness: client.Readiness{Ready: true, WhyNot: []string{}}, Stability: client.Stability{WaitsFor: []client.WaitsFor{}},
	}
}
func (f fakeCluster) Locate(ctx context.Context, key string) (client.Locate, error) {
	return client.Locate{Key: key, Kind: "key", Owners: []client.Owner{}}, f.do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeCluster) Readiness(context.Context) client.Readiness {
	if !f.ready {
		return client.Readiness{Reason: "still joining", WhyNot: []string{"still joining"}}
	}
	return client.Readiness{Ready: true, SafeToRestartNext: len(f.whyNot) == 0, WhyNot: append([]string{}, f.whyNot...)}
}
func (f fakeCluster) Plan(ctx context.Context, ch client.RingChanges, _ bool) (client.Plan, error) {
	f.changes = ch
	return client.Plan{Nodes: []client.PlanNode{}, Notes: []string{}}, f.do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeCluster) CancelLeave(ctx context.Context) (client.Departure, error) {
	return client.Departure{Node: "node-a", State: "active"}, f.do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeCluster) RenewCertificate(ctx context.Context) (client.Certificate, error) {
	return client.Certificate{Source: "acme", Serial: "2a"}, f.do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeCluster) ConfirmCluster(context.Context) error { return nil }
func (f fakeCluster) Leave(ctx context.Context) (client.Departure, error) {
	return client.Departure{Node: "node-a", State: "leaving"}, f.do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeCluster) Forget(ctx context.Context, node string, _ bool) (client.Departure, error) {
	return client.Departure{Node: node, State: "gone"}, f.recordRefs(node).do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeCluster) Revoke(ctx context.Context, node string, acceptLoss bool) (client.Departure, error) {
	return f.Forget(ctx, node, acceptLoss)
}
func (f fakeCluster) ChangeRing(ctx context.Context, _ client.RingPatch) (client.Ring, error) {
	return f.Ring(ctx), f.do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeCluster) RestoreLost(ctx context.Context, _ client.LostRestore) (client.RestoredLoss, error) {
	return client.RestoredLoss{}, f.do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeCluster) StartEmpty(ctx context.Context) (client.Loss, error) {
	return client.Loss{Partitions: []int{}, ToDo: []string{}}, f.do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeCluster) Status() client.Secret {
	return client.Secret{ID: "0123abcd", Earlier: []string{}, Revoked: []string{}}
}
func (f fakeCluster) Rotate(
	ctx context.Context, _ secrets.Secret, _ []secrets.Group, _ ...string,
) (client.Secret, error) {
	return f.Status(), f.do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeCluster) Finalize(ctx context.Context) (client.Upgrade, error) {
	return client.Upgrade{Finalized: true}, f.do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeCluster) Repair(ctx context.Context) error {
	return f.do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeCluster) Inject(faults apitypes.Faults) { f.blocked = faults.Block }

// limitPosts sets the limit on posting.
func limitPosts(perMinute int) func(*Config) {
	return func(c *Config) { c.Publishing.(*publishing.Service).Limit = publishing.NewLimit(perMinute) }
}

func newAPI(t testing.TB, change func(*Config), changeGateway ...func(*gateway.Config)) (*api, *fakeBackend) {
	t.Helper()
	w := &fakeBackend{ready: true}
	c := Config{
		Users: fakeUsers{w}, Graph: fakeGraph{w}, Posts: fakePosts{w}, Previews: fakePreviews{w}, Media: fakeMedia{w}, Timelines: fakeTimelines{w}, Live: fakeLive{w}, Changes: fakeChanges{w}, Applications: fakeApplications{w}, Lists: fakeLists{w}, Notifications: fakeNotifications{w}, Webhooks: fakeWebhooks{w}, Jobs: fakeJobs{w}, Background: fakeBackground{w}, AccessKeys: fakeAccessKeys{w}, Takeout: fakeTakeout{w}, Bulk: fakeBulk{w}, Insights: fakeInsights{w}, Search: fakeSearch{w}, Trends: fakeTrends{w},
		Announcements: fakeAnnouncements{w},
		Conversations: fakeConversations{w}, Filters: fakeFilters{w}, Moderation: fakeModeration{w}, Security: fakeSecurity{w}, Passkeys: fakeSecurity{w}, SignOn: fakeSignOn{w}, Channels: fakeChannels{w},
		SendTestEmail:   func(context.Context, string) error { return nil },
		ClusterSettings: fakeSetup{}, JoinTokens: fakeSetup{}, BackupList: fakeSetup{}, LostFiles: fakeSetup{},
		Cluster: fakeCluster{w}, Rotation: fakeCluster{w}, Upgrade: fakeCluster{w}, Backups: fakeBackups{w}, Inspector: fakeInspector{w}, Secrets: secrets.NewKeyring(secrets.Secret{1}), Log: slog.New(slog.DiscardHandler), Metrics: prometheus.NewRegistry(),
	}
	c.AdminOverview = func(ctx context.Context, who social.Identity) (apitypes.AdminOverview, error) {
		return apitypes.AdminOverview{Status: apitypes.HealthOK, Lacks: []string{}}, w.do(ctx, who, social.PageRequest{})
	}
	c.Restoring, c.Takeover, c.AccessList = fakeRestoring{}, fakeTakeover{w}, fakeAccessList{w}
	c.Emoji, c.Federation = fakeEmoji{w}, fakeFederation{w}
	c.Publishing = &publishing.Service{Now: time.Now, Posts: fakePosts{w}, Scheduler: fakeBackground{w}, Moderation: fakeModeration{w}, Channels: fakeNotifications{w}, Media: fakeMedia{w}}
	if change != nil {
		change(&c)
	}
	g := gateway.Config{Users: c.Users, IsOperatorToken: func(token string) bool { return token == opToken }, Log: c.Log, Metrics: c.Metrics}
	for _, change := range changeGateway {
		change(&g)
	}
	var err error
	if c.Gateway, err = gateway.New(g); err != nil {
		t.Fatal(err)
	}
	c.Encoder = NewPostEncoder(nil)
	h, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	h.(*api).setUp()
	return h.(*api), w
}

// send makes a request. Headers are name, value pairs.
func send(h http.Handler, method, target, body string, header ...string) *httptest.ResponseRecorder {
	var r *http.Request
	if body == "" {
		r = httptest.NewRequest(method, target, nil)
	} else {
		r = httptest.NewRequest(method, target, strings.NewReader(body))
		r.Header.Set("Content-Type", "application/json")
	}
	for i := 0; i+1 < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	rec := httptest.NewRecorder()
	h.ServeHTTP(rec, r)
	return rec
}

// asAlice is the header that logs alice in.
var (
	monitorToken = secrets.Secret{1}.MonitorToken()
	asMonitor    = []string{"Authorization", "Bearer " + monitorToken}
)

var asAlice = []string{"Authorization", "Bearer " + aliceToken}

func problemOf(t testing.TB, rec *httptest.ResponseRecorder) *client.Problem {
	t.Helper()
	if ct := rec.Header().Get("Content-Type"); ct != problemJSON {
		t.Errorf("error %d has content type %q, want %s; body %s", rec.Code, ct, problemJSON, rec.Body)
	}
	p := new(client.Problem)
	if err := json.Unmarshal(rec.Body.Bytes(), p); err != nil {
		t.Fatalf("error body is not a problem: %v: %s", err, rec.Body)
	}
	if p.Status != rec.Code || p.Title == "" || !strings.HasPrefix(p.Type, client.ProblemPrefix) {
		t.Errorf("problem %+v does not describe status %d", *p, rec.Code)
	}
	if !slices.Contains(codeSchema().Enum, any(string(p.Code))) {
		t.Errorf("problem %+v has no declared code", *p)
	}
	return p
}

type fakeSetup struct{}

func (fakeSetup) Get() client.ClusterSettings {
	return client.ClusterSettings{Values: map[string]string{}}
}

func (f fakeSetup) Change(context.Context, client.ClusterSettingsPatch) (client.ClusterSettings, error) {
	return f.Get(), nil
}

func (fakeSetup) Issue(client.NewJoinToken) (client.JoinToken, error) {
	return client.JoinToken{Addresses: []string{}}, nil
}

func (fakeSetup) Key() client.BackupKey {
	return client.BackupKey{Secret: "0a0b0c0d", Recipient: "age1"}
}

func (fakeSetup) List(context.Context) (client.BackupList, error) {
	return client.BackupList{Items: []client.StoredBackup{}}, nil
}

func (fakeSetup) LostFiles(context.Context) client.LostFiles {
	return client.LostFiles{Items: []client.LostFile{}}
}

func (f fakeBackups) Relay(ctx context.Context, w io.Writer, _ string, p store.Partition, files bool) error {
	return f.Backup(ctx, w, p, false, files)
}
