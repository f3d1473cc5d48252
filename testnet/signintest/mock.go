package signintest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"grapevine/services/social"
)

// Claims are those of an ID token, or of an answer of the UserInfo endpoint.
type Claims map[string]any

// MockTime is when a Mock issues all its tokens, in Unix seconds.
const MockTime = 4_000_000_000

// Mock is an OpenID provider that says whatever a test wants. Each of its realms is an issuer.
type Mock struct {
	social.Provider
	url    string
	key    *ecdsa.PrivateKey
	logins sync.Map // the ID token's and UserInfo's Claims, by the code, which is also the access token
}

// StartMock starts a Mock on the loopback address.
func StartMock(t testing.TB) *Mock {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	m := &Mock{key: key}
	server := httptest.NewUnstartedServer(m)
	server.Config.SetKeepAlivesEnabled(false)
	server.Start()
	t.Cleanup(server.Close)
	m.url = server.URL
	m.Name, m.Issuer, m.ClientID, m.ClientSecret = "Club", m.Realm("club"), "grapevine", MockSecret
	return m
}

// MockSecret is the client secret that a Mock accepts.
const MockSecret = "the-secret-of-the-mock"

// Realm returns the issuer with a name.
func (m *Mock) Realm(name string) string { return m.url + "/" + name }

// LogIn answers a sign-on with an ID token. Without info, the UserInfo endpoint answers 401.
func (m *Mock) LogIn(begun social.SignOn, token, info Claims) social.SignOnCallback {
	issuer, query, _ := strings.Cut(begun.URL, "/auth?")
	asked, _ := url.ParseQuery(query) // the node then refuses the answer
	all := Claims{"iss": issuer, "aud": m.ClientID, "nonce": asked.Get("nonce"), "iat": MockTime, "exp": MockTime + 300}
	maps.Copy(all, token)
	code := rand.Text()
	m.logins.Store(code, [2]Claims{all, info})
	return social.SignOnCallback{Flow: begun.Flow, Query: "code=" + code + "&state=" + asked.Get("state")}
}

func (m *Mock) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	realm, endpoint, _ := strings.Cut(r.URL.Path[1:], "/")
	issuer := m.Realm(realm)
	code := r.FormValue("code") + strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
	_, secret, _ := r.BasicAuth()
	if secret != "" {
		code = r.FormValue("code")
	}
	stored, _ := m.logins.Load(code)
	said, _ := stored.([2]Claims)
	var answer Claims
	switch endpoint {
	case "keys":
		keys := []oidctest.PublicKey{{PublicKey: m.key.Public(), KeyID: "1", Algorithm: oidc.ES256}}
		http.StripPrefix("/"+realm, &oidctest.Server{PublicKeys: keys}).ServeHTTP(w, r)
		return
	case "token":
		if token, _ := json.Marshal(said[0]); secret == MockSecret {
			signed := oidctest.SignIDToken(m.key, "1", oidc.ES256, string(token))
			answer = Claims{"access_token": code, "token_type": "Bearer", "id_token": signed}
		}
	case "info":
		answer = said[1]
	default:
		answer = Claims{
			"issuer": issuer, "authorization_endpoint": issuer + "/auth", "token_endpoint": issuer + "/token",
			"userinfo_endpoint": issuer + "/info", "jwks_uri": issuer + "/keys",
			"id_token_signing_alg_values_supported": []string{oidc.ES256},
		}
	}
	if w.Header().Set("Content-Type", "application/json"); answer == nil {
		w.WriteHeader(http.StatusUnauthorized)
	}
	_ = json.NewEncoder(w).Encode(answer) // the node has hung up
}
