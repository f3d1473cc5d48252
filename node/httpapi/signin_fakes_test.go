package httpapi

import (
	"context"

	"grapevine/services/social"
)

type fakeSignOn struct{ *fakeBackend }

func (f fakeSecurity) Unlink(ctx context.Context, who social.Identity, ref, _ string) error {
	return f.recordRefs(ref).write(ctx, who)
}

func (f fakeSecurity) Passkeys(ctx context.Context, who social.Identity, ref string) ([]social.Passkey, error) {
	return []social.Passkey{}, f.recordRefs(ref).do(ctx, who, social.PageRequest{})
}

func (f fakeSecurity) PasskeyOptions(ctx context.Context, who social.Identity, ref, _ string) (social.WebAuthnOptions, error) {
	return social.WebAuthnOptions{}, f.recordRefs(ref).write(ctx, who)
}

func (f fakeSecurity) AddPasskey(ctx context.Context, who social.Identity, ref string, _ social.NewPasskey) (social.Passkey, error) {
	return social.Passkey{}, f.recordRefs(ref).write(ctx, who)
}

func (f fakeSecurity) RemovePasskey(ctx context.Context, who social.Identity, ref, id, _ string) error {
	return f.recordRefs(ref, id).write(ctx, who)
}

func (f fakeSecurity) PasskeyChallenge(ctx context.Context, _ social.FirstFactor) (social.WebAuthnOptions, error) {
	return social.WebAuthnOptions{}, f.write(ctx, social.Identity{})
}

func (f fakeSecurity) PasskeyTicket(ctx context.Context, _ social.WebAuthnResponse) (social.Ticket, error) {
	return social.Ticket{}, f.write(ctx, social.Identity{})
}

func (f fakeSignOn) Begin(ctx context.Context, _ bool) (social.SignOn, error) {
	return social.SignOn{}, f.write(ctx, social.Identity{})
}

func (f fakeSignOn) Finish(ctx context.Context, _ social.SignOnCallback) (social.SignOnResult, error) {
	return social.SignOnResult{}, f.write(ctx, social.Identity{})
}

func (f fakeSignOn) SignUp(ctx context.Context, _ social.ExternalSignUp, _ string) (social.Session, error) {
	return social.Session{}, f.write(ctx, social.Identity{})
}

func (f fakeSignOn) Link(ctx context.Context, _ social.NewIdentityLink, _ string) (social.Session, error) {
	return social.Session{}, f.write(ctx, social.Identity{})
}

func (f fakeSignOn) Provider(ctx context.Context) (social.Provider, error) {
	return social.Provider{Issuer: "https://id.example", ClientID: "grapevine"}, f.do(ctx, social.Identity{}, social.PageRequest{})
}

func (f fakeSignOn) SetProvider(ctx context.Context, _ social.Provider) (social.Provider, error) {
	return social.Provider{Issuer: "https://id.example", ClientID: "grapevine"}, f.do(ctx, social.Identity{}, social.PageRequest{})
}

func (f fakeSignOn) RemoveProvider(ctx context.Context) error {
	return f.do(ctx, social.Identity{}, social.PageRequest{})
}

func (f fakeSignOn) Links(ctx context.Context, pageReq social.PageRequest) (social.Page[social.IdentityLink], error) {
	links := social.Page[social.IdentityLink]{Items: []social.IdentityLink{{User: aliceID}}, Next: "more"}
	return links, f.do(ctx, social.Identity{}, pageReq)
}

func (f fakeSignOn) LinkOf(ctx context.Context, ref string) (social.IdentityLink, error) {
	return social.IdentityLink{User: aliceID}, f.recordRefs(ref).do(ctx, social.Identity{}, social.PageRequest{})
}

func (f fakeSignOn) SetLink(ctx context.Context, ref string, _ social.LinkTarget) (social.IdentityLink, error) {
	return f.LinkOf(ctx, ref)
}

func (f fakeSignOn) RemoveLink(ctx context.Context, ref string) error {
	return f.recordRefs(ref).do(ctx, social.Identity{}, social.PageRequest{})
}
