package secrets

import (
	"encoding/base64"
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
	return strings.HasPrefix(token, MonitorPrefix) && isTokenOf(k.Load().Accepted(), Secret.MonitorToken, token)
}
