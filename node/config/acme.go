package config

import (
	"cmp"
	"fmt"
	"net"
	"net/mail"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/net/idna"
)

// letsEncrypt is the default of --acme-directory.
const letsEncrypt = "https://acme-v02.api.letsencrypt.org/directory"

// PublicHost returns the host of PublicURL as a certificate names it, and its HTTPS port. The host
// is "" if PublicURL has no valid one.
func (c Config) PublicHost() (host, port string) {
	u, err := url.Parse(c.PublicURL)
	if err != nil {
		return "", ""
	}
	port = cmp.Or(u.Port(), "443")
	if ip, err := netip.ParseAddr(u.Hostname()); err == nil {
		return ip.WithZone("").String(), port
	}
	host, err = idna.Lookup.ToASCII(strings.TrimSuffix(u.Hostname(), "."))
	if err != nil || verifyDomain(host) != nil {
		return "", port
	}
	return host, port
}

// HTTPSAddr returns the address of the public HTTPS listener.
func (c Config) HTTPSAddr() string {
	_, port := c.PublicHost()
	return cmp.Or(c.PublicHTTPS, ":"+port)
}

func (v *verifier) acme() {
	c := v.config
	if !c.ACME {
		for _, name := range []string{"acme-directory", "acme-email", "public-https", "public-http"} {
			v.wrong(c.isPointless(name), name, "has no effect without --acme: add --acme, or remove this flag")
		}
		return
	}
	v.wrong(c.TLSCert != "" || c.TLSKey != "", "acme", "cannot be combined with --tls-cert and --tls-key: remove those to get a certificate automatically, or remove --acme")
	unusable := verifyACMEDirectory(c.ACMEDirectory)
	v.check("acme-directory", unusable)
	if c.ACMEEmail != "" {
		v.check("acme-email", verifyACMEEmail(c.ACMEEmail))
	}
	v.check("public-http", checkAddr(c.PublicHTTP, true))
	if c.PublicHTTPS != "" {
		v.check("public-https", checkAddr(c.PublicHTTPS, true))
	}
	directory, _ := url.Parse(c.ACMEDirectory)
	v.acmeHost(unusable == nil && strings.HasSuffix(directory.Hostname(), ".letsencrypt.org"))
}

func verifyACMEDirectory(address string) error {
	if u, err := url.Parse(address); err != nil || u.Scheme != "https" || !isWebAddress(address) {
		return fmt.Errorf("%q must be an https URL without a user, such as %s", masked(address), letsEncrypt)
	}
	return nil
}

func verifyACMEEmail(address string) error {
	if parsed, err := mail.ParseAddress(address); err != nil || parsed.Address != address {
		return fmt.Errorf("%q must be a plain address such as admin@example.org", address)
	}
	return nil
}

// acmeHost checks that a certificate can be had for the public URL. A private authority may issue
// for any host, and a public one only for names in the public DNS.
func (v *verifier) acmeHost(publicAuthority bool) {
	c := v.config
	switch host, port := c.PublicHost(); {
	case c.PublicURL == "":
		v.wrong(true, "acme", "needs the host name for the certificate: add --public-url https://HOST")
	case !isWebAddress(c.PublicURL): // reported with the other URLs
	case !strings.HasPrefix(strings.ToLower(c.PublicURL), "https:"):
		v.wrong(true, "public-url", "%q is not encrypted, but --acme serves HTTPS: change it to start with https://", c.PublicURL)
	case host == "" || checkAddr(net.JoinHostPort(host, port), false) != nil:
		v.wrong(true, "public-url", "%q has no valid host and port: use a URL such as https://social.example.org", c.PublicURL)
	case publicAuthority && !isPublicName(host):
		v.wrong(true, "public-url", "%s is not a public host name, so --acme cannot get a certificate for it from Let's Encrypt: "+
			"use a name in a domain that you own, or name a private authority with --acme-directory", host)
	}
}

// isPublicName reports whether a host is neither an IP address nor a name that is reserved for local use.
func isPublicName(host string) bool {
	labels := strings.Split(host, ".")
	reserved := []string{"localhost", "localdomain", "local", "internal", "lan", "home", "arpa", "test", "example", "invalid"}
	return net.ParseIP(host) == nil && len(labels) > 1 && !slices.Contains(reserved, labels[len(labels)-1])
}
