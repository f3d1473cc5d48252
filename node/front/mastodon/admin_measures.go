package mastodon

import (
	"slices"
	"strconv"
	"strings"

	"grapevine/services/social"
)

// measure is Mastodon's Admin::Measure, with only the current total.
type measure struct {
	Key   string  `json:"key"`
	Unit  *string `json:"unit"`
	Total string  `json:"total"`
	Data  none    `json:"data"`
}

// measures serves the totals of a domain, which tools look at before they suspend it.
func (c *call) measures() (any, error) {
	type domain struct {
		Name       string `param:"domain"`
		Subdomains bool   `param:"include_subdomains"`
	}
	var in struct {
		Keys      []string `param:"keys"`
		Follows   domain   `param:"instance_follows"`
		Followers domain   `param:"instance_followers"`
		Accounts  domain   `param:"instance_accounts"`
		Statuses  domain   `param:"instance_statuses"`
	}
	if _, err := c.f.Moderation.AccountsOf(c.ctx, c.who); err != nil { // it checks the role
		return nil, err
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	keys := []string{"instance_follows", "instance_followers", "instance_accounts", "instance_statuses"}
	all := []measure{}
	for _, key := range in.Keys {
		i := slices.Index(keys, key)
		if i < 0 || len(in.Keys) > len(keys) {
			return nil, social.InvalidField("keys", "must be some of %s", strings.Join(keys, ", "))
		}
		of := []domain{in.Follows, in.Followers, in.Accounts, in.Statuses}[i]
		t, err := c.f.Moderation.CountDomain(c.ctx, c.who, of.Name, of.Subdomains, key == "instance_accounts" || key == "instance_statuses")
		if err != nil {
			return nil, err
		}
		all = append(all, measure{Key: key, Total: strconv.Itoa([]int{t.Following, t.Followers, t.Accounts, t.Posts}[i])})
	}
	return all, nil
}
