package httpapi

import (
	"context"

	"grapevine/services/social"
)

// fakeAccessList has one address.
type fakeAccessList struct{}

func (fakeAccessList) List(context.Context, social.Identity, social.PageRequest) (social.Page[social.Access], error) {
	return social.Page[social.Access]{Items: []social.Access{{ID: "email", Kind: social.AccessEmail}}}, nil
}

func (fakeAccessList) Enable(context.Context, social.Identity, string) error { return nil }
