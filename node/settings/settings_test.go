package settings_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/settings"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/platform/secrets"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func set(s *simcluster.Simulation, at int, pairs ...string) error {
	values := map[string]string{}
	for pair := range slices.Chunk(pairs, 2) {
		values[pair[0]] = pair[1]
	}
	return simcluster.ErrorOf(s.As(simcluster.Operator, at).ChangeClusterSettings(s.T.Context(), client.ClusterSettingsPatch{Values: values}))
}

func allHave(s *simcluster.Simulation, want string) {
	s.T.Helper()
	s.Eventually("all nodes have "+want, func() error {
		for i := range s.Nodes {
			if got, err := s.As(simcluster.Operator, i).ClusterSettings(s.T.Context()); fmt.Sprint(got.Values) != want {
				return errors.Join(err, fmt.Errorf("node %d has %v", i, got.Values))
			}
		}
		return nil
	})
}

func TestSettingsReachNodesThatWereDownCutOffOrNew(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		s.Succeeds(set(s, 0, "link-previews", "true", "backup-keep", "3"))
		s.Crash(4)
		heal := s.Split()
		s.Succeeds(set(s, 0, "link-previews", ""))
		s.Nodes[1].Ahead.Store(int64(-30 * time.Second))
		s.Succeeds(set(s, 1, "backup-keep", "4"))
		heal()
		s.Start(4)
		s.Add()
		allHave(s, "map[backup-keep:4]")
	})
}

func TestAnInvalidValueChangesNothing(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 1, simcluster.LAN, func(s *simcluster.Simulation) {
		for says, pairs := range map[string][]string{
			"cannot store":                  {"data", "/tmp"},
			"mail-from":                     {"smtp", "smtp://localhost"},
			"smtp-password":                 {"smtp", "smtp://ada@mail.invalid", "mail-from", "a@example.org"},
			"must not contain the password": {"smtp", "smtp://ada:word@mail.invalid", "mail-from", "a@example.org"},
			"port from 1 to 65535":          {"smtp", "smtp://mail.invalid:587587", "mail-from", "a@example.org"},
			"needs backup-to":               {"backup-keys", "a:b"},
			"absolute path":                 {"backup-to", "backups"},
			"duration":                      {"backup-every", "daily"},
			"age public key":                {"backup-recipients", "AGE-SECRET-KEY-1"},
			"needs the host name":           {"acme", "true"},
		} {
			s.Refused(http.StatusUnprocessableEntity, says)(set(s, 0, append(pairs, "link-previews", "true")...))
		}
		allHave(s, "map[]")
	})
}

func TestMailGoesToTheStoredServerAtOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var dialled atomic.Value
		s := simcluster.Sharded.Open(t, simcluster.LAN, nil)
		s.Configure = func(_ *config.Config, deps *node.Deps) {
			deps.DialMail = func(_ context.Context, _, addr string) (net.Conn, error) {
				dialled.Store(addr)
				return nil, errors.New("refused")
			}
		}
		s.Run(func() {
			s.Succeeds(set(s, 1, "smtp", "smtp://mail.invalid:2525", "mail-from", "a@example.org"))
			s.Succeeds(s.As(simcluster.Visitor, 0).SignUp(t.Context(), client.SignUp{Username: "ada", Password: simcluster.Password, Email: "ada@example.org"}))
			s.Settle()
			if logged := s.Mailed(); dialled.Load() != "mail.invalid:2525" || len(logged) > 0 {
				t.Errorf("dialled %v, and logged %v", dialled.Load(), logged)
			}
		})
	})
}

func TestANodeStartsWithoutMailThatCannotWork(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 1, simcluster.LAN, func(s *simcluster.Simulation) {
		ctx := s.T.Context()
		s.Succeeds(set(s, 0, "mail-from", "a@example.org"))
		s.Crash(0)
		s.Nodes[0].Settings.Values["smtp"] = config.StoredValue{Value: "smtp://mail.invalid:587587", Time: 1}
		s.Nodes[0].Settings.Values["backup-every"] = config.StoredValue{Value: "daily", Time: 1}
		s.Start(0)
		s.Settle()
		problems := func() string {
			return fmt.Sprint(testenv.Must(s.Operator().Overview(ctx, false, false)).Nodes[0].Health.Problems)
		}
		s.Equal("true", strings.Contains(problems(), "an error in backup-every, smtp"))
		ada := client.SignUp{Username: "ada", Password: simcluster.Password, Email: "ada@example.org"}
		s.Succeeds(s.As(simcluster.Visitor, 0).SignUp(ctx, ada))
		s.Equal("0", len(s.Mailed())) // its code is not in the log
		s.Refused(http.StatusConflict, "not usable")(s.Operator().SendTestEmail(ctx, ada.Email))

		s.Succeeds(set(s, 0, "smtp", "")) // although another part is still wrong
		s.Succeeds(set(s, 0, "backup-every", ""))
		time.Sleep(10 * time.Minute)
		s.Equal("1 false", len(s.Mailed()), strings.Contains(problems(), "not in effect"))
		s.Refused(http.StatusConflict, "no mail server")(s.Operator().SendTestEmail(ctx, ada.Email))
	})
}

func TestCodesLeaveTheLogOnceAServerIsStoredEvenIfItCannotWork(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		s.Succeeds(set(s, 0, "mail-from", "a@example.org"))
		heal := s.Split()
		s.Succeeds(set(s, 0, "mail-from", ""))
		s.Succeeds(set(s, 1, "smtp", "smtp://mail.invalid"))
		heal()
		allHave(s, "map[smtp:smtp://mail.invalid]")
		s.Refused(http.StatusConflict, "not usable")(s.As(simcluster.Operator, 0).SendTestEmail(s.T.Context(), "a@b.example"))
	})
}

func TestCredentialsAreEncryptedAndServeOnlyTheirServerInTheirCluster(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 1, simcluster.LAN, func(s *simcluster.Simulation) {
		s.Succeeds(set(s, 0, "smtp", "smtp://ada@mail.invalid", "smtp-password", "hunter2", "mail-from", "a@example.org"))
		s.Refused(http.StatusUnprocessableEntity, "smtp-password")(set(s, 0, "smtp", "smtp://ada@other.invalid"))
		allHave(s, "map[mail-from:a@example.org smtp:smtp://ada@mail.invalid smtp-password:********]")
		saved := s.Nodes[0].Settings
		if strings.Contains(fmt.Sprint(saved), "hunter2") {
			s.T.Errorf("saved %v", saved)
		}
		for _, c := range []struct{ own, cluster, want string }{
			{"", saved.Cluster, "smtp://ada@mail.invalid hunter2"},
			{"smtp://localhost", saved.Cluster, "smtp://localhost"},
			{"", "a new one in the same directory", ""},
		} {
			network, cfg := simnet.New(simcluster.LAN), config.Default("unused")
			cfg.SMTP = c.own
			store := settings.New(settings.Config{
				Node: cfg.Inherit(saved), Saved: saved, Secrets: secrets.NewKeyring(config.Secret{1}),
				Transport: network.Join("a", p2p.Addrs{}).Transport(), Log: slog.New(slog.DiscardHandler),
			})
			s.Succeeds(store.Bind(c.cluster))
			s.Equal(c.want, store.Current().SMTP+" "+store.Current().SMTPPassword)
			network.Close()
		}
	})
}
