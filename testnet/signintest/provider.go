// Package signintest has the other parties of a login without a password: npm's oidc-provider, a mock of one, and a
// security key in software.
package signintest

import (
	_ "embed"
	"errors"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"grapevine/services/social"
	"grapevine/testnet/testenv"
)

//go:embed provider.mjs
var script string

// installed is where .ci/test-programs puts the provider.
const installed = "/usr/local/lib/oidc-provider"

// Provider is a running OpenID provider.
type Provider struct {
	social.Provider
	Stop func()
	t    *testing.T
}

// StartProvider starts a provider on the loopback address, for the community at a URL. It skips the test if none is installed.
func StartProvider(t *testing.T, site string) Provider {
	t.Helper()
	cmd := exec.Command(testenv.Program(t, "node"), "--input-type=module", "-e", script, site+social.ProviderCallback)
	if _, err := os.Stat(installed); err != nil {
		t.Skip("oidc-provider is not installed; run .ci/test-programs")
	}
	cmd.Dir = installed
	in, _ := cmd.StdinPipe() // Start fails too
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	p := Provider{t: t, Stop: sync.OnceFunc(func() { _ = errors.Join(in.Close(), cmd.Wait()) })}
	t.Cleanup(p.Stop)
	p.Name, p.ClientID, p.ClientSecret = "Campus", "grapevine", "a client secret"
	if _, err := fmt.Fscanln(out, &p.Issuer); err != nil {
		t.Fatalf("the provider has not started: %v", err)
	}
	return p
}

// LogIn does what a browser does between the two steps of a sign-on.
func (p Provider) LogIn(begun social.SignOn, name string) social.SignOnCallback {
	jar, _ := cookiejar.New(nil)
	browser := http.Client{Jar: jar, Transport: &http.Transport{DisableKeepAlives: true}, CheckRedirect: func(r *http.Request, _ []*http.Request) error {
		if !strings.HasPrefix(r.URL.String(), p.Issuer) {
			return http.ErrUseLastResponse
		}
		return nil
	}}
	form, err := browser.Get(begun.URL)
	if err != nil {
		p.t.Fatal(err)
	}
	defer form.Body.Close()
	back, err := browser.PostForm(form.Request.URL.String(), url.Values{"login": {name}})
	if err != nil {
		p.t.Fatal(err)
	}
	defer back.Body.Close()
	_, query, _ := strings.Cut(back.Header.Get("Location"), "?")
	return social.SignOnCallback{Flow: begun.Flow, Query: query}
}
