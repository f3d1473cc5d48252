package config

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/mail"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"grapevine/p2p"
	"grapevine/store/archive"
)

// Verify reports all errors at once, each with the source of the value and what is expected. It
// does not access the disk or the network. It leaves out those of StoredErrors, which do not stop a node.
func (c Config) Verify() error {
	var own []error
	for _, e := range c.errors() {
		if !c.isStoredError(e) {
			own = append(own, e)
		}
	}
	return errors.Join(own...)
}

func (c Config) errors() []*SettingError {
	v := verifier{config: c, all: slices.Clone(c.unreadable)}
	v.addresses()
	v.ring()
	v.service()
	v.within(Backups, v.backups)
	v.within(Mail, v.mail)
	v.within(HTTPS, v.acme)
	return v.all
}

// SettingError says what is wrong with a setting.
type SettingError struct {
	Name, Where, Reason string
	// Part is what cannot work because of it.
	Part Part
}

func (e *SettingError) Error() string { return e.Where + ": " + e.Reason }

// verifier collects the errors in a Config.
type verifier struct {
	config Config
	all    []*SettingError
}

// within runs the checks of a part.
func (v *verifier) within(p Part, check func()) {
	before := len(v.all)
	check()
	for _, e := range v.all[before:] {
		e.Part = p
	}
}

func (v *verifier) wrong(bad bool, name, format string, args ...any) {
	if bad {
		v.all = append(v.all, &SettingError{name, v.config.where(name), fmt.Sprintf(format, args...), Part(name)})
	}
}

func (v *verifier) check(name string, err error) { v.wrong(err != nil, name, "%v", err) }

func (v *verifier) addresses() {
	c := v.config
	v.wrong(c.Data == "", "data", "is required: specify a directory for the node's data")
	v.check("name", p2p.VerifyName(c.Name))
	v.check("http", checkAddr(c.HTTP, true))
	if c.Admin != "" {
		v.check("admin", checkAddr(c.Admin, true))
	}
	if c.S3 != "" {
		v.check("s3", checkAddr(c.S3, true))
	}
	v.check("p2p", checkAddr(c.P2P, true))
	v.check("gossip", checkAddr(c.Gossip, true))
	v.wrong(strings.Contains(c.Advertise, "/") || isHostPort(c.Advertise), "advertise", "%q must be a host name or an address, without a port", c.Advertise)
	for _, addr := range c.Join {
		v.check("join", checkAddr(addr, false))
	}
}

func (v *verifier) ring() {
	c := v.config
	v.check("zone", VerifyZone(c.Zone))
	if c.Weight != AutoWeight {
		v.check("weight", VerifyWeight(c.Weight))
	}
	v.wrong(c.Edge && len(c.Join) == 0 && c.JoinToken == "", "edge", "needs --join: specify nodes of the cluster that this one should serve")
	v.wrong(c.Copies < 1 || c.Copies > MaxCopies, "copies", "%d must be 1 to %d; 3 survives the loss of two disks", c.Copies, MaxCopies)
	v.wrong(c.MinCopies != 1 && c.MinCopies != 2, "min-copies",
		"%d must be 1 or 2; a request can ask for more with durability=N", c.MinCopies)
	v.wrong(c.ReplaceAfter != 0 && c.ReplaceAfter < time.Second, "replace-after",
		"%v must be at least one second, or 0 for never", c.ReplaceAfter)
	v.wrong(c.PartitionBits < 1 || c.PartitionBits > MaxPartitionBits, "partition-bits", "%d must be 1 to %d; 8 makes 256 partitions", c.PartitionBits, MaxPartitionBits)
}

func (v *verifier) service() {
	c := v.config
	v.wrong(c.MaxStreams < 1 || c.MaxStreams > maxStreams, "max-streams", "%d must be 1 to %d", c.MaxStreams, maxStreams)
	v.wrong(c.MaxInFlight < 1 || c.MaxInFlight > maxInFlight, "max-in-flight", "%d must be 1 to %d", c.MaxInFlight, maxInFlight)
	v.wrong(c.CacheMB != 0 && c.CacheMB < MinCacheMB || c.CacheMB > MaxCacheMB, "cache-mb", "%d must be %d to %d MiB, or 0 for a quarter of the memory", c.CacheMB, MinCacheMB, MaxCacheMB)
	v.wrong(c.FileCache < 0 || c.FileCache > maxCache, "file-cache", "%d must be 0 to %d MiB", c.FileCache, maxCache)
	v.wrong(c.DrainSeconds < 0 || c.DrainSeconds > maxDrain, "drain-seconds", "%d must be 0 to %d", c.DrainSeconds, maxDrain)
	signUps, _ := c.SignUpLimit()
	v.wrong(signUps < 0 || signUps > maxPerMinute, "signups-per-minute",
		"%d must be 0 to %d; 0 means no limit", signUps, maxPerMinute)
	v.wrong(c.PostsPerMinute < 0 || c.PostsPerMinute > maxPerMinute, "posts-per-minute", "%d must be 0 to %d; 0 means no limit", c.PostsPerMinute, maxPerMinute)
	v.wrong(c.RemoteMediaMB < 1, "remote-media-mb", "%d must be at least 1", c.RemoteMediaMB)
	v.wrong(c.MaxUploadMB < 1 || c.MaxUploadMB > maxUpload, "max-upload-mb", "%d must be 1 to %d", c.MaxUploadMB, maxUpload)
	v.wrong(c.MaxMegapixels < 1 || c.MaxMegapixels > maxMegapixels, "max-megapixels", "%d must be 1 to %d", c.MaxMegapixels, maxMegapixels)
	v.wrong(c.TLSCert == "" && c.TLSKey != "", "tls-cert", "is required with --tls-key: specify the certificate file")
	v.wrong(c.TLSCert != "" && c.TLSKey == "", "tls-key", "is required with --tls-cert: specify the key file")
	for _, cidr := range c.TrustedProxies {
		_, err := parseNetwork(cidr)
		v.check("trusted-proxies", err)
	}
	if c.DNS != "" {
		v.check("dns", checkAddr(c.DNS, true))
		v.check("dns-name", verifyDomain(c.DNSName))
	}
	v.check("public-url", verifyPublicURL(c.PublicURL))
	v.wrong(!isWebAddress(c.OTLPEndpoint), "otlp-endpoint", "%q must be a URL such as http://127.0.0.1:4318, without a user", masked(c.OTLPEndpoint))
	_, known := levels[c.LogLevel]
	v.wrong(!known, "log-level", "%q must be debug, info, warn or error", c.LogLevel)
	v.wrong(c.LogFormat != "text" && c.LogFormat != "json", "log-format", "%q must be text or json", c.LogFormat)
}

func (v *verifier) mail() {
	c := v.config
	if c.SMTP == "" {
		return
	}
	_, err := mail.ParseAddress(c.MailFrom)
	v.wrong(err != nil, "mail-from", "must be an address such as hello@example.org, since --smtp is set")
	u, err := url.Parse(c.SMTP)
	if err != nil || u.Scheme != "smtp" && u.Scheme != "smtps" || u.Hostname() == "" {
		v.wrong(true, "smtp", "must be a URL such as smtp://USER@mail.example.org:587")
		return
	}
	_, shown := u.User.Password()
	v.wrong(shown, "smtp", "must not contain the password, which other users could see; put it in a file and use --smtp-password-file")
	v.wrong(!shown && !c.IsInherited("smtp") && (u.User == nil) != (c.SMTPPasswordFile == ""), "smtp-password-file", "must be used together with a user in --smtp; set both, or neither")
}

func (v *verifier) backups() {
	c := v.config
	if c.BackupTo == "" {
		needIt := []string{"backup-every", "backup-keep", "backup-without-files", "backup-recipients", "backup-unencrypted"}
		for _, name := range needIt {
			v.wrong(c.isPointless(name), name, "has no effect without --backup-to: specify a directory or s3://BUCKET/PREFIX")
		}
		if !c.hasStored { // otherwise the rest may be for another node's --backup-to
			return
		}
	}
	_, err := archive.ParseLocation(cmp.Or(c.BackupTo, "."))
	v.check("backup-to", err)
	_, err = archive.ParseRecipients(c.BackupRecipients)
	v.check("backup-recipients", err)
	v.wrong(c.BackupUnencrypted && len(c.BackupRecipients) > 0, "backup-unencrypted",
		"contradicts --backup-recipients; remove one of them")
	v.wrong(c.BackupEvery < time.Second, "backup-every", "%v must be at least one second; 24h is typical", c.BackupEvery)
	v.wrong(c.BackupKeep < 0 || c.BackupKeep > maxBackups, "backup-keep", "%d must be 0 to %d; 0 keeps all", c.BackupKeep, maxBackups)
}

func verifyPublicURL(address string) error {
	if !isWebAddress(address) {
		return fmt.Errorf("%q must be a URL such as https://social.example.org", masked(address))
	}
	return nil
}

// isWebAddress checks the URL of a collector; "" means none. It must not have a password,
// because settings are shown.
func isWebAddress(s string) bool {
	u, err := url.Parse(s)
	return s == "" || err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" && u.User == nil
}

// Proxies returns the parsed TrustedProxies, without those that Verify rejects.
func (c Config) Proxies() []netip.Prefix {
	var out []netip.Prefix
	for _, cidr := range c.TrustedProxies {
		if p, err := parseNetwork(cidr); err == nil {
			out = append(out, p)
		}
	}
	return out
}

// HasUntrustedProxy reports whether something else must serve HTTPS for this node, although it trusts no proxy.
func (c Config) HasUntrustedProxy() bool {
	servesTLS := c.ACME || c.TLSCert != ""
	return strings.HasPrefix(c.PublicURL, "https:") && !servesTLS && len(c.TrustedProxies) == 0
}

// parseNetwork reads ADDRESS/BITS, or one address.
func parseNetwork(s string) (netip.Prefix, error) {
	if addr, err := netip.ParseAddr(s); err == nil {
		addr = addr.Unmap()
		return netip.PrefixFrom(addr, addr.BitLen()), nil
	}
	p, err := netip.ParsePrefix(s)
	if err != nil {
		return netip.Prefix{}, fmt.Errorf("%q must be a network such as 10.0.0.0/8, or an address", s)
	}
	return p.Masked(), nil
}

// verifyDomain checks a domain name, with or without a trailing dot.
func verifyDomain(name string) error {
	bare := strings.TrimSuffix(name, ".")
	for label := range strings.SplitSeq(bare, ".") {
		if label == "" || len(label) > 63 || len(bare) > 200 || strings.ContainsFunc(label, notZone) {
			return fmt.Errorf("%q must be a domain name such as grapevine. or social.example.org", name)
		}
	}
	return nil
}

// VerifyZone checks the name of a zone; "" is none.
func VerifyZone(zone string) error {
	if len(zone) > MaxZone || strings.ContainsFunc(zone, notZone) {
		return fmt.Errorf("%q must be at most %d characters from a-z, A-Z, 0-9, - and _", zone, MaxZone)
	}
	return nil
}

// VerifyWeight checks a node's share of the data.
func VerifyWeight(weight uint32) error {
	if weight > MaxWeight {
		return fmt.Errorf("%d must be 0 to %d; the default is 100", weight, MaxWeight)
	}
	return nil
}

func notZone(r rune) bool {
	return !(r == '-' || r == '_' || r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z')
}

func isHostPort(s string) bool {
	_, _, err := net.SplitHostPort(s)
	return s != "" && err == nil
}

// checkAddr checks HOST:PORT. To listen, the host may be empty (any) and the port 0 (the
// system chooses).
func checkAddr(addr string, listen bool) error {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return fmt.Errorf("%q must be HOST:PORT", addr)
	}
	n, err := strconv.ParseUint(port, 10, 16)
	switch {
	case err != nil:
		return fmt.Errorf("%q must have a port from 0 to 65535", addr)
	case !listen && n == 0:
		return fmt.Errorf("%q must include the port of a running node", addr)
	case !listen && host == "":
		return fmt.Errorf("%q must include the host of a running node", addr)
	}
	return nil
}
