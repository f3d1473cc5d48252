package httpapi

import (
	"context"
	"errors"
	"io"

	"grapevine/services/social"
)

func (f fakePosts) SetReplyPolicy(ctx context.Context, who social.Identity, id string, _ social.ReplyPolicy) error {
	return f.recordRefs(id).write(ctx, who)
}
func (f fakePosts) HideReply(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}
func (f fakePosts) UnhideReply(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}
func (f fakePosts) AutoDelete(ctx context.Context, who social.Identity) (social.AutoDelete, error) {
	return social.AutoDelete{}, f.do(ctx, who, social.PageRequest{})
}
func (f fakePosts) CountAutoDelete(
	ctx context.Context, who social.Identity, _ social.AutoDelete, after string,
) (social.AutoDeleteCount, error) {
	next := map[string]string{"": postID}
	return social.AutoDeleteCount{Posts: 2, Next: next[after]}, f.do(ctx, who, social.PageRequest{})
}
func (f fakePosts) SetAutoDelete(ctx context.Context, who social.Identity, _ social.AutoDelete) error {
	return f.write(ctx, who)
}

func (fakeSecurity) AsLockedOut(ctx context.Context, _ social.Credentials) (context.Context, social.Identity, error) {
	return ctx, social.Identity{User: aliceID}, nil
}

func (f fakeModeration) ForExport(ctx context.Context, who social.Identity, ref string) (context.Context, social.Identity, error) {
	return ctx, social.Identity{User: aliceID}, f.recordRefs(ref).write(ctx, who)
}
func (f fakeModeration) SignUpRules(ctx context.Context, who social.Identity, list social.SignUpList, _ string, pageReq social.PageRequest) (social.Page[social.SignUpRule], error) {
	return social.Page[social.SignUpRule]{Next: "more"}, f.recordRefs(string(list)).do(ctx, who, pageReq)
}
func (f fakeModeration) AddSignUpRule(ctx context.Context, who social.Identity, list social.SignUpList, n social.NewSignUpRule) (social.SignUpRule, error) {
	return social.SignUpRule{List: list, NewSignUpRule: n}, f.recordRefs(string(list)).write(ctx, who)
}
func (f fakeModeration) RemoveSignUpRule(ctx context.Context, who social.Identity, list social.SignUpList, id string) error {
	return f.recordRefs(string(list), id).write(ctx, who)
}
func (f fakeModeration) ImportSignUpRules(ctx context.Context, who social.Identity, list social.SignUpList, _ social.SignUpEffect, file io.Reader) (social.ImportedSignUpRules, error) {
	_, err := io.Copy(io.Discard, file)
	return social.ImportedSignUpRules{Failed: []social.FailedRow{}}, errors.Join(err, f.recordRefs(string(list)).write(ctx, who))
}
func (f fakeModeration) Links(ctx context.Context, who social.Identity, ref string) (social.AccountLinks, error) {
	return social.AccountLinks{IPs: []social.UsedIP{}, Links: []social.AccountLink{}}, f.recordRefs(ref).do(ctx, who, social.PageRequest{})
}
func (fakeModeration) Challenge(string) (social.Challenge, error) { return social.Challenge{}, nil }

func (fakePosts) Reportable(context.Context, social.Identity, string) (social.Post, bool, error) {
	return social.Post{}, false, social.Errorf(social.NotFound, "there is no such post")
}
