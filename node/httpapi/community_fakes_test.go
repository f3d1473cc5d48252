package httpapi

import (
	"context"
	"io"

	"grapevine/services/social"
	"grapevine/store"
)

// These fakes let the tests that cover all routes reach the community routes. The behaviour of
// those routes is tested on complete nodes, through the client.
type (
	fakeModeration struct{ *fakeBackend }
	fakeSecurity   struct{ *fakeBackend }
	fakeChannels   struct{ *fakeBackend }
)

var complaint = social.Report{ID: postID, Kind: social.ReportComplaint, State: social.ReportOpen}

func (f fakeUsers) MutedWords(ctx context.Context, who social.Identity, ref string) ([]string, error) {
	return nil, f.recordRefs(ref).do(ctx, who, social.PageRequest{})
}
func (f fakeUsers) MuteWords(ctx context.Context, who social.Identity, ref string, words []string) error {
	return f.recordRefs(ref).write(ctx, who)
}

func (f fakeGraph) FollowRequests(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return social.Page[social.User]{Next: "more"}, f.recordRefs(ref).do(ctx, who, pageReq)
}
func (f fakeGraph) Approve(ctx context.Context, who social.Identity, ref, other string) error {
	return f.recordRefs(ref, other).write(ctx, who)
}
func (f fakeGraph) Decline(ctx context.Context, who social.Identity, ref, other string) error {
	return f.recordRefs(ref, other).write(ctx, who)
}
func (f fakeGraph) RemoveFollower(ctx context.Context, who social.Identity, ref, other string) error {
	return f.recordRefs(ref, other).write(ctx, who)
}

func (f fakePosts) Vote(ctx context.Context, who social.Identity, id string, choices []int) error {
	return f.recordRefs(id).write(ctx, who)
}
func (f fakePosts) Quotes(ctx context.Context, viewer social.Identity, id string, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	return f.Pinned(ctx, viewer, id, social.PostFilter{}, pageReq)
}
func (f fakePosts) SetQuotePolicy(ctx context.Context, who social.Identity, id string, _ social.QuotePolicy) error {
	return f.recordRefs(id).write(ctx, who)
}
func (f fakePosts) RevokeQuote(ctx context.Context, who social.Identity, id, quote string) error {
	return f.recordRefs(id, quote).write(ctx, who)
}
func (f fakePosts) Bookmark(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}
func (f fakePosts) Unbookmark(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}
func (f fakePosts) Pin(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}
func (f fakePosts) Unpin(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}
func (f fakePosts) Bookmarks(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	return social.Page[*social.Post]{Next: "more"}, f.do(ctx, who, pageReq)
}
func (f fakePosts) Liked(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	return social.Page[*social.Post]{Next: "more"}, f.do(ctx, who, pageReq)
}
func (f fakePosts) Saved(ctx context.Context, who social.Identity, mark social.MarkKind, _ string, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	return social.Page[*social.Post]{Next: string(mark)}, f.do(ctx, who, pageReq)
}
func (f fakePosts) FeatureTag(ctx context.Context, who social.Identity, name string) error {
	return f.recordRefs(name).write(ctx, who)
}
func (f fakePosts) UnfeatureTag(ctx context.Context, who social.Identity, name string) error {
	return f.recordRefs(name).write(ctx, who)
}
func (f fakePosts) FeaturedTags(ctx context.Context, viewer social.Identity, ref string) ([]social.FeaturedTag, error) {
	return []social.FeaturedTag{{Tag: "tea", Name: "Tea"}}, f.recordRefs(ref).do(ctx, viewer, social.PageRequest{})
}
func (f fakePosts) FollowTag(ctx context.Context, who social.Identity, tag string) error {
	return f.recordRefs(tag).write(ctx, who)
}
func (f fakePosts) UnfollowTag(ctx context.Context, who social.Identity, tag string) error {
	return f.recordRefs(tag).write(ctx, who)
}
func (f fakePosts) FollowedTags(ctx context.Context, who social.Identity) ([]string, error) {
	return []string{"tea"}, f.do(ctx, who, social.PageRequest{})
}
func (f fakeUsers) PostingDefaults(ctx context.Context, who social.Identity, ref string) (social.PostingDefaults, error) {
	return social.PostingDefaults{Visibility: social.Unlisted}, f.recordRefs(ref).do(ctx, who, social.PageRequest{})
}
func (f fakeUsers) SetPostingDefaults(ctx context.Context, who social.Identity, ref string, _ social.PostingDefaultsPatch) (social.PostingDefaults, error) {
	return social.PostingDefaults{Visibility: social.Unlisted}, f.recordRefs(ref).write(ctx, who)
}
func (f fakePosts) Pinned(ctx context.Context, who social.Identity, ref string, _ social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	return social.Page[*social.Post]{Next: "more"}, f.recordRefs(ref).do(ctx, who, pageReq)
}

func (f fakeModeration) Report(ctx context.Context, who social.Identity, in social.NewReport) (social.Report, error) {
	return complaint, f.write(ctx, who)
}
func (f fakeModeration) Appeal(ctx context.Context, who social.Identity, action, answer string) (social.Report, error) {
	return complaint, f.write(ctx, who)
}
func (f fakeModeration) Hold(ctx context.Context, who social.Identity, in social.NewPost) (social.Job, error) {
	return social.Job{}, f.write(ctx, who)
}
func (f fakeModeration) Reports(ctx context.Context, who social.Identity, state string, pageReq social.PageRequest) (social.Page[social.Report], store.Coverage, error) {
	return social.Page[social.Report]{Items: []social.Report{complaint}, Next: "more"}, store.Coverage{}, f.do(ctx, who, pageReq)
}
func (f fakeModeration) Act(ctx context.Context, who social.Identity, in social.NewAction) (social.Action, error) {
	return social.Action{}, f.write(ctx, who)
}
func (f fakeModeration) ActOnReports(ctx context.Context, who social.Identity, _ social.NewBulkAction) ([]social.BulkOutcome, error) {
	return []social.BulkOutcome{{Report: postID}, {Report: aliceID, Err: social.Errorf(social.Conflict, "it is resolved")}}, f.write(ctx, who)
}
func (f fakeModeration) PlanPurge(
	ctx context.Context, who social.Identity, _ social.NewAction,
) (social.PurgePlan, error) {
	return social.PurgePlan{Media: []string{}, Others: []social.FileUse{}}, f.do(ctx, who, social.PageRequest{})
}
func (f fakeModeration) Staff(ctx context.Context, who social.Identity) ([]social.User, error) {
	return []social.User{alice}, f.do(ctx, who, social.PageRequest{})
}
func (f fakeModeration) ReportsAbout(ctx context.Context, who social.Identity, ref, _ string, pageReq social.PageRequest) (social.Page[social.Report], error) {
	return social.Page[social.Report]{Items: []social.Report{complaint}, Next: "more"}, f.recordRefs(ref).do(ctx, who, pageReq)
}
func (f fakeModeration) LogOf(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.Action], error) {
	return social.Page[social.Action]{Next: "more"}, f.recordRefs(ref).do(ctx, who, pageReq)
}
func (f fakeModeration) Notes(ctx context.Context, who social.Identity, ref string) ([]social.ModerationNote, error) {
	return nil, f.recordRefs(ref).do(ctx, who, social.PageRequest{})
}
func (f fakeModeration) AddNote(ctx context.Context, who social.Identity, ref string, in social.NewModerationNote) (social.ModerationNote, error) {
	return social.ModerationNote{Text: in.Text}, f.recordRefs(ref).write(ctx, who)
}
func (f fakeModeration) RemoveNote(ctx context.Context, who social.Identity, ref, id string) error {
	return f.recordRefs(ref, id).write(ctx, who)
}
func (f fakeModeration) Log(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.Action], store.Coverage, error) {
	return social.Page[social.Action]{Next: "more"}, store.Coverage{}, f.do(ctx, who, pageReq)
}
func (f fakeModeration) File(ctx context.Context, who social.Identity, media string) (string, error) {
	return media, f.do(ctx, who, social.PageRequest{})
}
func (f fakeModeration) Members(ctx context.Context, who social.Identity, _ social.MemberQuery, pageReq social.PageRequest) (social.Page[social.User], store.Coverage, error) {
	return social.Page[social.User]{Next: "more"}, store.Coverage{}, f.do(ctx, who, pageReq)
}
func (f fakeModeration) User(ctx context.Context, who social.Identity, ref string) (social.User, error) {
	return alice, f.recordRefs(ref).do(ctx, who, social.PageRequest{})
}
func (f fakeModeration) SetRole(ctx context.Context, who social.Identity, ref string, role social.Role) (social.User, error) {
	return alice, f.recordRefs(ref).write(ctx, who)
}
func (f fakeModeration) Reset(
	ctx context.Context, who social.Identity, ref string, _ social.StaffReset,
) (social.ResetCode, error) {
	return social.ResetCode{}, f.recordRefs(ref).write(ctx, who)
}
func (f fakeModeration) Settings(ctx context.Context) (social.Settings, error) {
	return social.Settings{SignUp: social.SignUpOpen}, f.do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeModeration) Configure(ctx context.Context, who social.Identity, in social.SettingsPatch) (social.Settings, error) {
	return social.Settings{SignUp: social.SignUpOpen}, f.write(ctx, who)
}
func (f fakeModeration) Community(ctx context.Context) (social.Community, error) {
	return social.Community{Name: "Tea"}, f.do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeModeration) Describe(ctx context.Context, who social.Identity, _ social.CommunityPatch) (social.Community, error) {
	return social.Community{Name: "Tea"}, f.write(ctx, who)
}
func (f fakeModeration) Document(ctx context.Context, kind social.DocumentKind) (social.Document, error) {
	return social.Document{Text: string(kind)}, f.do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeModeration) SetDocument(ctx context.Context, who social.Identity, kind social.DocumentKind, in social.NewDocument) (social.Document, error) {
	return social.Document{Text: in.Text + string(kind)}, f.write(ctx, who)
}
func (f fakeModeration) SetCommunityImage(ctx context.Context, who social.Identity, _ social.CommunityImage, _ io.Reader) (social.Community, error) {
	return social.Community{Name: "Tea"}, f.write(ctx, who)
}
func (f fakeModeration) Filters(ctx context.Context, who social.Identity) ([]social.Filter, error) {
	return nil, f.do(ctx, who, social.PageRequest{})
}
func (f fakeModeration) AddFilter(ctx context.Context, who social.Identity, in social.NewFilter) (social.Filter, error) {
	return social.Filter{NewFilter: in}, f.write(ctx, who)
}
func (f fakeModeration) RemoveFilter(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}
func (f fakeModeration) Invites(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.Invite], store.Coverage, error) {
	return social.Page[social.Invite]{Next: "more"}, store.Coverage{}, f.do(ctx, who, pageReq)
}
func (f fakeModeration) Invite(ctx context.Context, who social.Identity, in social.NewInvite) (social.Invite, error) {
	return social.Invite{}, f.write(ctx, who)
}
func (f fakeModeration) EndInvite(ctx context.Context, who social.Identity, code string) error {
	return f.recordRefs(code).write(ctx, who)
}

func (f fakeSecurity) Security(ctx context.Context, who social.Identity, ref string) (social.Security, error) {
	return social.Security{}, f.recordRefs(ref).do(ctx, who, social.PageRequest{})
}
func (f fakeSecurity) SetEmail(ctx context.Context, who social.Identity, ref, password, address string) error {
	return f.recordRefs(ref).write(ctx, who)
}
func (f fakeSecurity) CorrectAddress(ctx context.Context, _ social.AddressCorrection) error {
	return f.write(ctx, social.Identity{})
}
func (f fakeSecurity) ConfirmEmail(ctx context.Context, code string) error {
	return f.recordRefs(code).write(ctx, social.Identity{})
}
func (f fakeSecurity) AskForReset(_ context.Context, username, address string) error {
	return f.do(context.Background(), social.Identity{}, social.PageRequest{})
}
func (f fakeSecurity) Reset(ctx context.Context, code, password string) error {
	return f.recordRefs(code).write(ctx, social.Identity{})
}
func (f fakeSecurity) Enrol(ctx context.Context, who social.Identity, ref, password string) (social.Enrolment, error) {
	return social.Enrolment{QR: []byte("PNG")}, f.recordRefs(ref).write(ctx, who)
}
func (f fakeSecurity) EnableTwoFactor(ctx context.Context, who social.Identity, ref, code string) ([]string, error) {
	return nil, f.recordRefs(ref).write(ctx, who)
}
func (f fakeSecurity) DisableTwoFactor(ctx context.Context, who social.Identity, ref, password string) error {
	return f.recordRefs(ref).write(ctx, who)
}
func (f fakeSecurity) Suspension(ctx context.Context, _ social.Credentials) (social.Identity, string, error) {
	return social.Identity{User: aliceID}, postID, f.do(ctx, social.Identity{}, social.PageRequest{})
}

func (f fakeChannels) NewChannel(ctx context.Context, who social.Identity, title, key string) (social.Channel, error) {
	return social.Channel{}, f.write(ctx, who)
}
func (f fakeChannels) Channels(ctx context.Context, who social.Identity) ([]social.Channel, error) {
	return nil, f.do(ctx, who, social.PageRequest{})
}
func (f fakeChannels) DeleteChannel(ctx context.Context, who social.Identity, name string) error {
	return f.recordRefs(name).write(ctx, who)
}
func (f fakeChannels) Members(ctx context.Context, who social.Identity, name string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return social.Page[social.User]{Next: "more"}, f.recordRefs(name).do(ctx, who, pageReq)
}
func (f fakeChannels) AddMember(ctx context.Context, who social.Identity, name, other string) error {
	return f.recordRefs(name, other).write(ctx, who)
}
func (f fakeChannels) RemoveMember(ctx context.Context, who social.Identity, name, other string) error {
	return f.recordRefs(name, other).write(ctx, who)
}
