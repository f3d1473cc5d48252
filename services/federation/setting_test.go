package federation_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

func TestFederationIsTurnedOnOnlyWhereItCanWork(t *testing.T) {
	t.Parallel()
	layout{Nodes: 3}.simulate(t, func(s *simulation) {
		const path = "/v1/moderation/settings"
		type patch = map[string]any
		op, ada, open := simcluster.TheOperator(), s.SignUp(0, "ada"), patch{"federation": "open"}
		restart := func(publicURL string) {
			s.Configure = func(cfg *config.Config, _ *node.Deps) { cfg.PublicURL = publicURL }
			s.Crash(0)
			s.Start(0)
			s.Converge()
		}
		set := func(p patch) (now social.Settings) {
			t.Helper()
			s.Expect(http.StatusOK, 0, op, "PATCH", path, p, &now)
			return now
		}
		reported := func(want bool) {
			t.Helper()
			s.Eventually("the health is current", func() error {
				health := s.Send(0, op, "GET", "/v1/cluster/health", "").Body.String()
				if strings.Contains(health, "restart the node with --public-url https://tea.example") != want {
					return errors.New(health)
				}
				return nil
			})
		}

		s.rejects(http.StatusConflict, "needs an https address", op, "PATCH", path, open)
		restart("http://tea.example")
		s.rejects(http.StatusConflict, "needs an https address", op, "PATCH", path, open)
		restart("https://Tea.example")
		s.rejects(http.StatusForbidden, "admin", ada, "PATCH", path, open)
		s.rejects(http.StatusNotFound, "does not federate", ada, "GET", "/v1/resolve?q=@bob@far.example", nil)

		s.rejects(http.StatusForbidden, "moderator", ada, "GET", "/v1/moderation/domains", nil)
		s.Expect(http.StatusOK, 0, op, "PUT", "/v1/users/@ada/role", patch{"role": "moderator"}, nil)
		s.Expect(http.StatusOK, 0, ada, "GET", "/v1/moderation/domains", nil, nil)
		s.rejects(http.StatusForbidden, "admin", ada, "PUT", "/v1/moderation/domains/spam.example", patch{"action": "suspend"})
		s.rejects(http.StatusForbidden, "admin", ada, "DELETE", "/v1/moderation/domains/spam.example", nil)

		s.rejects(http.StatusConflict, "members-only", op, "PATCH", path, patch{"federation": "open", "members_only": true})
		if now := set(patch{"members_only": true}); now.Federation.On() || now.FederationDomain != "" {
			t.Errorf("refused requests have left %+v", now)
		}
		s.rejects(http.StatusConflict, "turn members-only off first", op, "PATCH", path, patch{"federation": "allow-list"})
		if now := set(patch{"federation": "open", "members_only": false}); now.Federation != social.FederationOpen || now.FederationDomain != "tea.example" {
			t.Errorf("the settings are %+v", now)
		}
		s.rejects(http.StatusConflict, "turn federation off first", op, "PATCH", path, patch{"members_only": true})
		reported(false)

		restart("https://coffee.example")
		reported(true)
		if now := set(patch{"federation": "off"}); now.FederationDomain != "tea.example" {
			t.Errorf("the domain is forgotten: %+v", now)
		}
		reported(false)
		s.rejects(http.StatusConflict, "know this community as tea.example", op, "PATCH", path, open)
	})
}
