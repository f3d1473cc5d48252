package users

import (
	"testing"

	"aidanwoods.dev/go-paseto"

	"grapevine/services/social"
)

// Releases without scopes have the same key, and would mistake the token for a login token.
func TestAReleaseWithoutScopesCannotOpenTheTokenOfAnApp(t *testing.T) {
	t.Parallel()
	key := paseto.NewV4SymmetricKey()
	for app, opens := range map[string]bool{"": true, "an app": false} {
		token := issue(key, social.Identity{User: "ada", TokenID: "one", Expires: never, App: app, Scopes: "read"})
		if _, err := paseto.NewParserWithoutExpiryCheck().ParseV4Local(key, token, []byte("grapevine session v1")); (err == nil) != opens {
			t.Errorf("with the app %q: %v", app, err)
		}
	}
}

func TestATokenWithAllScopesIsNotTooLong(t *testing.T) {
	t.Parallel()
	key, id := paseto.NewV4SymmetricKey(), social.NewID(1, never)
	who := social.Identity{User: id, TokenID: id, Generation: id, App: id, Expires: never}
	for _, scope := range social.AllScopes() {
		who.Scopes += social.Scopes(scope) + " "
	}
	if got, err := open(key, issue(key, who)); err != nil || got.Scopes != who.Scopes {
		t.Errorf("opened as %+v, %v", got, err)
	}
}
