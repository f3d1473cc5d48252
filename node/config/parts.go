package config

import (
	"slices"
	"strings"
)

// All nodes share the stored settings, and only a running node can change them. So an error in them never stops a node.
// It runs without the part that they configure.

// Part is something that a node can run without. Its value is the setting that turns it on.
type Part string

// The parts that have several settings. Any other setting is a part of its own.
const (
	Mail    Part = "smtp"
	Backups Part = "backup-to"
	HTTPS   Part = "acme"
)

// PartOf returns the part that a setting or a credential belongs to.
func PartOf(name string) Part {
	switch group, _, _ := strings.Cut(name, "-"); group {
	case "smtp", "mail":
		return Mail
	case "backup":
		return Backups
	case "acme":
		return HTTPS
	}
	return Part(name)
}

// StoredErrors returns the errors that the cluster's settings cause on this node.
func (c Config) StoredErrors() []*SettingError {
	return slices.DeleteFunc(c.errors(), func(e *SettingError) bool { return !c.isStoredError(e) })
}

// needs has the setting without which a part cannot be turned on.
var needs = map[Part]string{Mail: "mail-from", HTTPS: "public-url"}

// isStoredError reports whether a stored value is wrong, has turned on a part that the node cannot run, or was removed
// although a part needs it.
func (c Config) isStoredError(e *SettingError) bool {
	isOwnMistake := c.origins[e.Name].place != "" && PartOf(e.Name) == e.Part
	isTurnedOn := c.IsInherited(string(e.Part)) && !isOwnMistake
	return c.IsInherited(e.Name) || isTurnedOn || slices.Contains(c.removed, needs[e.Part])
}

// Usable returns c without the parts in StartSettings that StoredErrors has. It never protects less than was meant.
func (c Config) Usable() Config {
	all := c.StoredErrors()
	isBroken := func(p Part) bool { return slices.ContainsFunc(all, func(e *SettingError) bool { return e.Part == p }) }
	if isBroken("public-url") {
		c.PublicURL = ""
	}
	if c.ACME && c.PublicURL == "" || isBroken(HTTPS) {
		if c.ACME = false; c.TLSCert == "" {
			c.S3 = "" // it would not be encrypted
		}
	}
	if isBroken("signups-per-minute") {
		c.SignUpsPerMinute = 1 // 0 is no limit
	}
	if isBroken("posts-per-minute") {
		c.PostsPerMinute = 1
	}
	return c
}
