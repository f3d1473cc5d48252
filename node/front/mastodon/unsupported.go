package mastodon

// unsupportedRoutes adds routes for features that Grapevine lacks. Apps read identity proofs when they
// show a profile, and many give up on an error, so that list is empty. Writes fail with an explanation.
func (f *Front) unsupportedRoutes() {
	f.handle("GET /api/v1/accounts/{id}/identity_proofs", anyone, "", func(*call) (any, error) { return none{}, nil })
	for _, r := range []struct{ method, path, scope, what string }{
		{"POST", "collections", "write:collections", "collections"},
		{"POST", "statuses/{id}/translate", "write:statuses", "translation"},
	} {
		f.handle(r.method+" /api/v1/"+r.path, member, r.scope, func(*call) (any, error) { return nil, unsupported(r.what) })
	}
}
