package social_test

import (
	"strings"
	"testing"

	"grapevine/services/social"
)

func TestScopeIncludesExactlyItsSubscopes(t *testing.T) {
	t.Parallel()
	for have, want := range map[social.Scopes]string{
		"":                      "",
		"follow":                "follow read:blocks read:follows read:mutes write:blocks write:follows write:mutes",
		"profile push":          "profile push",
		"read:accounts":         "profile read:accounts",
		"write:statuses":        "write:statuses",
		"admin:write:ip_blocks": "admin:write:ip_blocks",
	} {
		var got []string
		for _, need := range social.AllScopes() {
			if have.Include(need) {
				got = append(got, string(need))
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q includes %v", have, got)
		}
	}
	for _, need := range social.AllScopes() {
		admin := strings.HasPrefix(string(need), "admin:")
		if social.Scopes("read write follow push").Include(need) == admin || social.Scopes("admin:read admin:write").Include(need) != admin {
			t.Errorf("%s is on the wrong side of the admin scopes", need)
		}
	}
}
