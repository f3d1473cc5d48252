package mastodon

func (f *Front) accountRoutes() {
	f.handle("GET /api/v1/accounts/{id}", visitor, "read:accounts", f.getAccount)
}

func (f *Front) getAccount(c *call) (any, error) {
	u, err := f.Users.Get(c.ctx, c.id())
	if err != nil {
		return nil, err
	}
	return c.account(u)
}
