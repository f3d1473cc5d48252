package httpapi

import (
	"context"

	"grapevine/services/social"
)

var accessKey = social.AccessKey{AccessKey: aliceID + "ABCDEFGHIJ", CreatedAt: madeAt}

type fakeAccessKeys struct{ *fakeBackend }

func (f fakeAccessKeys) NewKey(ctx context.Context, who social.Identity, ref, description, once string) (social.AccessKey, error) {
	k := accessKey
	k.Description, k.SecretKey = description, "secret"+once
	return k, f.recordRefs(ref).write(ctx, who)
}

func (f fakeAccessKeys) Keys(ctx context.Context, who social.Identity, ref string) (social.Page[social.AccessKey], error) {
	return social.Page[social.AccessKey]{Items: []social.AccessKey{accessKey}}, f.recordRefs(ref).do(ctx, who, social.PageRequest{})
}

func (f fakeAccessKeys) RevokeKey(ctx context.Context, who social.Identity, ref, key string) error {
	return f.recordRefs(ref, key).write(ctx, who)
}
