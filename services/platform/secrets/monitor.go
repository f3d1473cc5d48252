package secrets

import (
	"crypto/subtle"
	"encoding/base64"
	"slices"
	"strings"
)

// MonitorPrefix begins every monitoring token.
const MonitorPrefix = "gvmon_"

// MonitorToken returns the token that reads the metrics and the state of the cluster, and does nothing else.
func (s Secret) MonitorToken() string {
	return MonitorPrefix + base64.RawURLEncoding.EncodeToString(s.Key("monitoring token"))
}

// IsMonitorToken is like IsOperatorToken, so a rotation ends both.
func (k *Keyring) IsMonitorToken(token string) bool {
	return strings.HasPrefix(token, MonitorPrefix) && slices.ContainsFunc(k.Load().Accepted(), func(s Secret) bool {
		return subtle.ConstantTimeCompare([]byte(token), []byte(s.MonitorToken())) == 1
	})
}
