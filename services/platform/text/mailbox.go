package text

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"strings"
)

// MailDomain returns the normalized domain of an email address. It takes a domain too.
func MailDomain(address string) string {
	typed := address[strings.LastIndex(address, "@")+1:]
	domain, _ := Domain(typed)
	return cmp.Or(domain, strings.ToLower(typed))
}

// MailboxHashes returns hashes that the usual spellings of an email address share: case, periods and a +suffix are ignored.
// The first is that of Mastodon's canonical email blocks. If the provider has two domains, the second is for the other.
func MailboxHashes(address string) (hashes []string) {
	if address == "" {
		return nil
	}
	name, _, _ := strings.Cut(strings.ToLower(strings.TrimSpace(address)), "@")
	name, _, _ = strings.Cut(strings.ReplaceAll(name, ".", ""), "+")
	domain := MailDomain(address)
	for _, domain := range []string{domain, map[string]string{"gmail.com": "googlemail.com", "googlemail.com": "gmail.com"}[domain]} {
		if domain != "" {
			hashes = append(hashes, fmt.Sprintf("%x", sha256.Sum256([]byte(name+"@"+domain))))
		}
	}
	return hashes
}
