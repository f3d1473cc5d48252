package config_test

import (
	"strings"
	"testing"

	"grapevine/node/config"
)

func TestACMESettingsAreVerified(t *testing.T) {
	t.Parallel()
	at := func(url string) func(*config.Config) { return func(c *config.Config) { c.PublicURL = url } }
	for name, c := range map[string]struct {
		change func(*config.Config)
		want   string
	}{
		"a public name":   {at("https://social.example.org"), ""},
		"no URL":          {at(""), "add --public-url https://HOST"},
		"plain HTTP":      {at("http://social.example.org"), "start with https://"},
		"an IPv4 address": {at("https://192.0.2.1"), "use a name in a domain that you own"},
		"an IPv6 address": {at("https://[2001:db8::1]"), "not a public host name"},
		"localhost":       {at("https://localhost:8443"), "not a public host name"},
		"a local name":    {at("https://Box.LOCAL."), "not a public host name"},
		"a wildcard":      {at("https://*.example.org"), "no valid host"},
		"port 0":          {at("https://social.example.org:0"), "no valid host and port"},
		"a private authority": {func(c *config.Config) {
			c.PublicURL, c.ACMEDirectory = "https://localhost", "https://127.0.0.1:14000/dir"
		}, ""},
		"a certificate file":    {func(c *config.Config) { c.TLSCert, c.TLSKey = "c", "k" }, "cannot be combined with --tls-cert"},
		"a plain directory":     {func(c *config.Config) { c.ACMEDirectory = "http://127.0.0.1/dir" }, "--acme-directory: "},
		"a name in the contact": {func(c *config.Config) { c.ACMEEmail = "Ada <ada@example.org>" }, "--acme-email: "},
		"a port alone":          {func(c *config.Config) { c.PublicHTTPS = "443" }, "--public-https: "},
	} {
		cfg := config.Default("d")
		cfg.ACME, cfg.PublicURL = true, "https://social.example.org"
		c.change(&cfg)
		if err := cfg.Verify(); (err == nil) != (c.want == "") || err != nil && (!strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\n")) {
			t.Errorf("%s: got %v, want one error with %q", name, err, c.want)
		}
	}
}

func TestPublicURLGivesTheCertificatesHostAndThePort(t *testing.T) {
	t.Parallel()
	for url, want := range map[string]string{
		"https://social.example.org":     "social.example.org :443",
		"https://Bücher.Example.org./":   "xn--bcher-kva.example.org :443",
		"https://[2001:DB8::1]:8443/a/b": "2001:db8::1 :8443",
	} {
		c := config.Config{PublicURL: url}
		if host, _ := c.PublicHost(); host+" "+c.HTTPSAddr() != want {
			t.Errorf("%s: got %s %s, want %s", url, host, c.HTTPSAddr(), want)
		}
	}
}
