package node_test

import (
	"encoding/json"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// sharedLog is the log of several nodes.
type sharedLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *sharedLog) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(line)
}

func (l *sharedLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

func TestWithoutAMailServerAResetIsRefusedAndTheLogHasNoAddressOrCode(t *testing.T) {
	t.Parallel()
	for _, publicURL := range []string{"https://town.example", ""} {
		synctest.Test(t, func(t *testing.T) {
			s, log := simcluster.Layout{Nodes: 1}.Open(t, simcluster.LAN, nil), new(sharedLog)
			s.Log = log
			s.Configure = func(cfg *config.Config, _ *node.Deps) { cfg.PublicURL, cfg.UnsafeLogMail = publicURL, false }
			s.Run(func() {
				ctx, visitor := t.Context(), s.As(simcluster.Visitor, 0)
				ada := client.SignUp{Username: "ada", Password: simcluster.Password, Email: "ada@example.org"}
				s.Succeeds(visitor.SignUp(ctx, ada))
				for _, lost := range []client.LostPassword{{Username: "ada"}, {Email: ada.Email}, {Username: "nobody"}} {
					err := visitor.AskForReset(ctx, lost)
					s.Refused(http.StatusConflict, "grapevine user reset")(err)
					s.Equal("true", client.CodeOf(err) == social.CodeEmailNotSetUp)
				}
				code := testenv.Must(s.Operator().GiveResetCode(ctx, "@ada", social.StaffReset{})).Code
				s.Succeeds(visitor.ResetPassword(ctx, code, "another long password"))
				time.Sleep(time.Hour)
				if text := log.String(); strings.Contains(text, ada.Email) || strings.Contains(text, `"code"`) {
					t.Errorf("the log has:\n%s", text)
				}
			})
		})
	}
}

func TestOutsideTheClusterRoutesTheMonitoringTokenIsLikeAnyWrongToken(t *testing.T) {
	t.Parallel()
	var doc struct{ Paths map[string]map[string]any }
	if err := json.Unmarshal(testenv.Must(os.ReadFile("httpapi/openapi.json")), &doc); err != nil {
		t.Fatal(err)
	}
	doc.Paths["/api/v1/accounts/verify_credentials"] = map[string]any{"get": nil}
	doc.Paths["/api/v1/admin/accounts"] = map[string]any{"get": nil}
	simcluster.Simulate(t, 1, simcluster.LAN, func(s *simcluster.Simulation) {
		own, wrong := config.Secret{1}.MonitorToken(), config.Secret{2}.MonitorToken()
		s.Succeeds(s.Operator().ChangeSettings(s.T.Context(), social.SettingsPatch{MembersOnly: new(true)}))
		s.Equal("200 401", s.Ask(0, own, "GET", "/metrics").Code, s.Ask(0, wrong, "GET", "/metrics").Code)
		for path, methods := range doc.Paths {
			for method := range methods {
				method, target := strings.ToUpper(method), strings.NewReplacer("{", "", "}", "").Replace(path)
				if method == http.MethodGet && client.IsForOperators(path) {
					continue // see TestTheClusterIsShownOnlyToTheOperatorAMonitorAndAtTheAdminListener
				}
				if got, want := s.Ask(0, own, method, target).Code, s.Ask(0, wrong, method, target).Code; got != want {
					s.T.Errorf("%s %s: %d, but %d with a wrong token", method, path, got, want)
				}
			}
		}
	})
}
