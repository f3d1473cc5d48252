package config

import (
	"cmp"
	"errors"
	"fmt"
	"net/mail"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/net/idna"

	"grapevine/store/archive"
)

// VerifyNewValue returns an error, which says what is expected, if a value that is about to be stored in the cluster
// can never work, whatever the other settings are. "" removes a setting, and is valid.
//
// It adds to the checks of Verify and StoredErrors. Those must stay more lenient: a node that has such a value, and
// starts with it, has to keep starting.
func VerifyNewValue(name, value string) error {
	if value == "" {
		return nil
	}
	switch name {
	case "public-url":
		return cmp.Or(verifyPublicURL(value), verifyServer(value), verifyLinkPrefix(value))
	case "acme-directory":
		return cmp.Or(verifyACMEDirectory(value), verifyServer(value))
	case "acme-email":
		return verifyACMEEmail(value)
	case "smtp":
		return verifyServer(value)
	case "mail-from":
		return verifySender(value)
	case "backup-to":
		at, err := archive.ParseLocation(value)
		if err != nil {
			return err
		}
		if err := verifyServer(at.Endpoint); err != nil {
			return fmt.Errorf("the endpoint %w", err)
		}
	}
	return nil
}

// verifyServer checks the host and the port of a URL. It leaves a text that is no URL, or has neither, to the check of
// the setting, which has an example. It does not repeat the URL, which may contain a password.
func verifyServer(address string) error {
	u, _ := url.Parse(address)
	if u == nil || u.Host == "" {
		return nil
	}
	if port, err := strconv.ParseUint(cmp.Or(u.Port(), "1"), 10, 16); err != nil || port == 0 {
		return errors.New("must have a port from 1 to 65535; correct it, or leave it out for the default")
	}
	if !isHost(u.Hostname()) {
		return errors.New("must have a valid host name, such as example.org, or an IP address")
	}
	return nil
}

// isHost reports whether a text is an IP address or a domain name, which may be internationalized.
func isHost(host string) bool {
	if _, err := netip.ParseAddr(host); err == nil {
		return true
	}
	ascii, err := asciiDomain(host)
	return err == nil && verifyDomain(ascii) == nil
}

// asciiDomain converts only names that need it, since IDNA refuses the underscores that private names may have.
func asciiDomain(name string) (string, error) {
	if !strings.ContainsFunc(name, func(r rune) bool { return r > unicode.MaxASCII }) {
		return name, nil
	}
	return idna.Lookup.ToASCII(name)
}

// verifyLinkPrefix checks that a path can be appended to a URL.
func verifyLinkPrefix(address string) error {
	if strings.ContainsAny(address, "?#") {
		return errors.New("must be a URL without ? or #, such as https://social.example.org, since links begin with it")
	}
	return nil
}

func verifySender(from string) error {
	parsed, err := mail.ParseAddress(from)
	if err == nil {
		_, err = asciiDomain(parsed.Address[strings.LastIndex(parsed.Address, "@")+1:])
	}
	if err != nil {
		return fmt.Errorf("%q must be an address such as hello@example.org, or 'Our Town <hello@example.org>'", from)
	}
	return nil
}
