package mastodon

// unsupportedRoutes adds routes for features that Grapevine lacks. Apps read these lists when they
// start or show a profile, and many give up on an error, so the lists are empty. Writes fail with
// an explanation.
func (f *Front) unsupportedRoutes() {
	for _, r := range []struct {
		path  string
		need  access
		scope string
	}{
		{"accounts/{id}/identity_proofs", anyone, ""},
		{"domain_blocks", member, "read:blocks"},
	} {
		f.handle("GET /api/v1/"+r.path, r.need, r.scope, func(*call) (any, error) { return none{}, nil })
	}
	for _, r := range []struct{ method, path, scope, what string }{
		{"POST", "collections", "write:collections", "collections"},
		{"POST", "domain_blocks", "write:blocks", "members' own domain blocks"},
		{"DELETE", "domain_blocks", "write:blocks", "members' own domain blocks"},
		{"POST", "statuses/{id}/translate", "write:statuses", "translation"},
	} {
		f.handle(r.method+" /api/v1/"+r.path, member, r.scope, func(*call) (any, error) { return nil, unsupported(r.what) })
	}
}
