package settings_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestAValueThatCanNeverWorkIsRefusedAlsoWhileItsFeatureIsOff(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 1, simcluster.LAN, func(s *simcluster.Simulation) {
		s.Succeeds(set(s, 0, "mail-from", "a@example.org"))
		for _, c := range []struct{ name, value, says string }{
			{"public-url", "https://example.org:587587", "port from 1 to 65535"},
			{"public-url", "https://example.org:0", "port from 1 to 65535"},
			{"public-url", "https://:443", "host name"},
			{"public-url", "https://social..example.org", "host name"},
			{"public-url", "https://example.org/?lang=en", "without ? or #"},
			{"public-url", "https://example.org/#/home", "without ? or #"},
			{"mail-from", "nobody", "such as hello@example.org"},
			{"mail-from", "Our Town hello@example.org", "such as hello@example.org"},
			{"mail-from", "hello@bü_cher.example", "such as hello@example.org"},
			{"acme-email", "nobody", "such as admin@example.org"},
			{"acme-email", "Ada <ada@example.org>", "such as admin@example.org"},
			{"acme-directory", "ca.example.org", "must be an https URL"},
			{"acme-directory", "http://ca.example.org/directory", "must be an https URL"},
			{"acme-directory", "https://ada:hunter2@ca.example.org", "without a user"},
			{"acme-directory", "https://ca.example.org:587587/directory", "port from 1 to 65535"},
			{"smtp", "smtp://mail..invalid:587", "host name"},
			{"backup-to", "s3://bucket/prefix?endpoint=https://s3.invalid:587587", "port from 1 to 65535"},
		} {
			err := set(s, 0, c.name, c.value, "link-previews", "true")
			p, ok := errors.AsType[*client.Problem](err)
			isRefused := ok && p.Status == http.StatusUnprocessableEntity && p.Field == "values."+c.name
			if !isRefused || !strings.Contains(p.Detail, c.says) || strings.Contains(p.Detail, "hunter2") {
				s.T.Errorf("%s %s: got %v, want %q", c.name, c.value, err, c.says)
			}
		}
		allHave(s, "map[mail-from:a@example.org]")
	})
}

func TestAStoredValueThatWouldNowBeRefusedBlocksNothing(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 1, simcluster.LAN, func(s *simcluster.Simulation) {
		s.Succeeds(set(s, 0, "link-previews", "true"))
		s.Crash(0)
		for name, value := range map[string]string{
			"public-url": "https://example.org:587587", "mail-from": "nobody",
			"acme-email": "nobody", "acme-directory": "nowhere",
		} {
			s.Nodes[0].Settings.Values[name] = config.StoredValue{Value: value, Time: 1}
		}
		s.Start(0)
		s.Converge()
		overview := testenv.Must(s.Operator().Overview(s.T.Context(), false, false))
		s.Equal("false", strings.Contains(fmt.Sprint(overview.Problems), "not in effect"))

		s.Succeeds(set(s, 0, "backup-keep", "3", "link-previews", ""))
		s.Succeeds(set(s, 0, "acme-email", "admin@example.org")) // although acme-directory is still wrong
		s.Succeeds(set(s, 0, "public-url", "https://example.org"))
		s.Succeeds(set(s, 0, "mail-from", ""))
		allHave(s, "map[acme-directory:nowhere acme-email:admin@example.org backup-keep:3 "+
			"public-url:https://example.org]")
	})
}
