package mastodon

import "grapevine/services/social"

func (f *Front) discoveryRoutes() {
	f.trendRoutes()
	f.adminTrendRoutes()
	f.handle("GET /api/v1/suggestions", member, "read:accounts", func(c *call) (any, error) {
		accounts, _, err := c.suggested()
		return accounts, err
	})
	f.handle("GET /api/v2/suggestions", member, "read:accounts", f.suggestions)
}

// suggested returns accounts that the viewer might follow, and by their ids whether the viewer's follows led to them.
func (c *call) suggested() ([]*account, map[string]bool, error) {
	found, err := pageByOffset(c, accountPage, func(pageReq social.PageRequest) (social.Page[social.Suggestion], error) {
		return c.f.Graph.DiscoverableSuggestions(c.ctx, c.who, pageReq)
	})
	if err != nil {
		return nil, nil, err
	}
	users, byFollows := make([]social.User, len(found)), map[string]bool{}
	for i, s := range found {
		users[i], byFollows[s.User.ID] = s.User, s.Reason.Count > 0
	}
	accounts, err := c.accounts(users)
	return accounts, byFollows, err
}

// suggestion is Mastodon's Suggestion. Older apps read Source.
type suggestion struct {
	Source  string   `json:"source"`
	Sources []string `json:"sources"`
	Account *account `json:"account"`
}

func (f *Front) suggestions(c *call) (any, error) {
	accounts, byFollows, err := c.suggested()
	all := make([]suggestion, len(accounts))
	for i, a := range accounts {
		all[i] = suggestion{Source: "global", Sources: []string{"most_followed"}, Account: a}
		if byFollows[a.ID] {
			all[i].Source, all[i].Sources = "past_interactions", []string{"friends_of_friends"}
		}
	}
	return all, err
}
