package mastodon

import "grapevine/services/social"

func (f *Front) discoveryRoutes() {
	f.trendRoutes()
	f.adminTrendRoutes()
	f.handle("GET /api/v1/suggestions", member, "read:accounts", func(c *call) (any, error) { return c.suggested() })
	f.handle("GET /api/v2/suggestions", member, "read:accounts", f.suggestions)
}

// suggested returns accounts that are followed by the accounts that the viewer follows.
func (c *call) suggested() ([]*account, error) {
	found, err := pageByOffset(c, accountPage, func(pageReq social.PageRequest) (social.Page[social.Suggestion], error) {
		return c.f.Graph.DiscoverableSuggestions(c.ctx, c.who, pageReq)
	})
	if err != nil {
		return nil, err
	}
	users := make([]social.User, len(found))
	for i, s := range found {
		users[i] = s.User
	}
	return c.accounts(users)
}

// suggestion is Mastodon's Suggestion. Older apps read Source.
type suggestion struct {
	Source  string   `json:"source"`
	Sources []string `json:"sources"`
	Account *account `json:"account"`
}

func (f *Front) suggestions(c *call) (any, error) {
	accounts, err := c.suggested()
	all := make([]suggestion, len(accounts))
	for i, a := range accounts {
		all[i] = suggestion{Source: "past_interactions", Sources: []string{"friends_of_friends"}, Account: a}
	}
	return all, err
}
