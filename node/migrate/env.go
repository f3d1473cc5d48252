package migrate

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/subosito/gotenv"

	"grapevine/services/platform/text"
)

// Env is what a takeover needs of Mastodon's environment.
type Env struct {
	Domain       string // of its URLs
	handleDomain string
	pushKey      []byte

	otpSecret, primaryKey, keySalt string

	isLimited, signsFetches bool
	all                     map[string]string
}

// maxEnv is the maximum size of an environment file, in bytes.
const maxEnv = 1 << 20

// ParseEnv reads a file such as .env.production.
func ParseEnv(r io.Reader) (e Env, _ error) {
	file, err := io.ReadAll(text.ToUTF8(io.LimitReader(r, maxEnv)))
	if err != nil {
		return e, err
	}
	for line := range bytes.Lines(file) { // one by one, so that a line that we do not need cannot make it fail
		values, _ := gotenv.StrictParse(bytes.NewReader(line))
		for name, value := range values {
			if e.all == nil {
				e.all = map[string]string{}
			}
			e.all[name] = value
		}
	}
	var ok bool
	if e.handleDomain, ok = text.Domain(e.all["LOCAL_DOMAIN"]); !ok {
		return e, errors.New("has no line LOCAL_DOMAIN=DOMAIN")
	}
	if e.Domain, ok = text.Domain(cmp.Or(e.all["WEB_DOMAIN"], e.handleDomain)); !ok {
		return e, fmt.Errorf("has a WEB_DOMAIN that is no domain: %.80q", e.all["WEB_DOMAIN"])
	}
	if key := e.all["VAPID_PRIVATE_KEY"]; key != "" {
		raw, err := base64.RawURLEncoding.DecodeString(strings.NewReplacer("+", "-", "/", "_", "=", "").Replace(key))
		if err != nil || len(raw) > 32 {
			return e, errors.New("has a VAPID_PRIVATE_KEY that is not 32 bytes in Base64")
		}
		e.pushKey = append(make([]byte, 32-len(raw)), raw...) // Mastodon leaves out leading zeros
	}
	e.otpSecret, e.primaryKey, e.keySalt = e.all["OTP_SECRET"], e.all[primaryKeyName], e.all[keySaltName]
	e.isLimited, e.signsFetches = e.isOn("LIMITED_FEDERATION_MODE") || e.isOn("WHITELIST_MODE"), e.isOn("AUTHORIZED_FETCH")
	return e, nil
}

const primaryKeyName, keySaltName = "ACTIVE_RECORD_ENCRYPTION_PRIMARY_KEY", "ACTIVE_RECORD_ENCRYPTION_KEY_DERIVATION_SALT"

func (e Env) isOn(name string) bool { return e.all[name] == "true" }
