package httpapi

import (
	"context"

	"grapevine/services/social"
)

// fakeAccessList has one address.
type fakeAccessList struct{ *fakeBackend }

func (f fakeAccessList) List(
	ctx context.Context, who social.Identity, _ string, pageReq social.PageRequest,
) (social.Page[social.Access], error) {
	return social.Page[social.Access]{Items: []social.Access{{ID: "email", Kind: social.AccessEmail}}, Next: "more"}, f.do(ctx, who, pageReq)
}

func (f fakeAccessList) Enable(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}

func (fakeAccessList) Spare(_ context.Context, ids []string) ([]string, error) { return ids, nil }
