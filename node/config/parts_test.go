package config_test

import (
	"fmt"
	"strings"
	"testing"

	"grapevine/node/config"
)

func stored(pairs string) config.Stored {
	s := config.Stored{Values: map[string]config.StoredValue{}}
	for pair := range strings.FieldsSeq(pairs) {
		name, value, _ := strings.Cut(pair, "=")
		s.Values[name] = config.StoredValue{Value: value}
	}
	return s
}

func TestAStoredSettingStopsNoNodeAndLowersNoProtection(t *testing.T) {
	t.Parallel()
	const site = "https://social.example.org"
	for _, c := range []struct {
		stored string
		own    func(*config.Config)
		want   string // the broken parts; acme, s3, public-url and signups-per-minute
	}{
		{"acme=true public-url=" + site, nil, "[] true :1 " + site + " 0"},
		{"acme=true", nil, "[acme] false   0"},
		{"acme=true public-url=nonsense", nil, "[public-url] false   0"},
		{"acme=true public-url=http://a.example.org", nil, "[acme] false  http://a.example.org 0"},
		{"acme=true", func(c *config.Config) { c.PublicURL = "http://example.org" }, "[acme] false  http://example.org 0"},
		{
			"acme=true public-url=" + site, func(c *config.Config) { c.TLSCert, c.TLSKey = "c", "k" },
			"[acme] false :1 " + site + " 0",
		},
		{"acme-email=nobody", func(c *config.Config) { c.ACME, c.PublicURL = true, site }, "[acme] false  " + site + " 0"},
		{"public-url=", func(c *config.Config) { c.ACME = true }, "[acme] false   0"},
		{"mail-from=", func(c *config.Config) { c.SMTP = "smtp://localhost" }, "[smtp] false :1  0"},
		{"smtp=smtp://localhost", nil, "[smtp] false :1  0"},
		{"backup-recipients=nobody", func(c *config.Config) { c.BackupTo = "/backups" }, "[backup-to] false :1  0"},
		{"signups-per-minute=many", nil, "[signups-per-minute] false :1  1"},
	} {
		cfg := config.Default("d")
		if cfg.S3 = ":1"; c.own != nil {
			c.own(&cfg)
		}
		cfg = cfg.Inherit(stored(c.stored))
		var broken []config.Part
		for _, e := range cfg.StoredErrors() {
			broken = append(broken, e.Part)
		}
		u := cfg.Usable()
		got := fmt.Sprintf("%v %t %s %s %d", broken, u.ACME, u.S3, u.PublicURL, u.SignUpsPerMinute)
		if err := cfg.Verify(); got != c.want || err != nil {
			t.Errorf("%s: got %q and %v, want %q", c.stored, got, err, c.want)
		}
	}
}

func TestANodesOwnMistakeStillStopsIt(t *testing.T) {
	t.Parallel()
	cfg := config.Default("d")
	cfg.PublicURL = "nonsense"
	if err := cfg.Inherit(stored("acme=true")).Verify(); !strings.Contains(fmt.Sprint(err), "--public-url") {
		t.Errorf("got %v", err)
	}
}
