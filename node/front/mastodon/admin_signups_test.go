package mastodon_test

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	"grapevine/services/social"
)

func testSignUpBlocks(t *testing.T, c *cluster) {
	const admin = "/api/v1/admin/"
	ann, phone := c.member(t, "ann"), newcomer(t, c)
	ann.try("GET", admin+"ip_blocks", nil).is(403)
	must(c.asOperator().SetRole(t.Context(), ann.id, social.RoleAdmin))
	form := object{"username": "evader", "email": "E.ve+2@spam.example", "password": password, "agreement": true}
	for _, block := range []struct {
		list        string
		body        object
		field, want string
		status      int
	}{
		{"canonical_email_blocks", object{"email": "eve@spam.example"}, "canonical_email_hash", fmt.Sprintf("%x", sha256.Sum256([]byte("eve@spam.example"))), 422},
		{"email_domain_blocks", object{"domain": "SPAM.example"}, "domain", "spam.example", 422},
		{"ip_blocks", object{"ip": "127.0.0.1/8", "severity": "sign_up_block"}, "ip", "127.0.0.0/8", 403},
	} {
		id := ann.post(admin+block.list, block.body).at("id")
		ann.try("POST", admin+block.list, block.body).is(422)
		ann.get(admin+block.list).has("0.id", id)
		ann.get(admin+block.list+"/"+id).has(block.field, block.want)
		ann.post(admin+"canonical_email_blocks/test", form).has("#", strings.Count(block.list, "canonical"))
		phone.try("POST", "/api/v1/accounts", form).is(block.status)
		ann.do("DELETE", admin+block.list+"/"+id, nil)
	}
	ann.try("POST", admin+"ip_blocks", object{"ip": "127.0.0.1", "severity": "no_access"}).is(422) // her own
	ann.post(admin+"measures", object{"keys": []string{"instance_follows"}, "instance_follows": object{"domain": "far.example"}}).has("0.total", "0")

	must(c.asOperator().ChangeSettings(t.Context(), social.SettingsPatch{ProofOfWork: new(true)}))
	phone.try("POST", "/api/v1/accounts", form).is(403)
	must(c.asOperator().ChangeSettings(t.Context(), social.SettingsPatch{ProofOfWork: new(false), RequireEmail: new(true)}))
	phone.token = phone.post("/api/v1/accounts", form).at("access_token")
	phone.try("POST", statuses, object{"status": "unconfirmed"}).is(403)
	must(c.asOperator().ChangeSettings(t.Context(), social.SettingsPatch{RequireEmail: new(false)}))
	must(c.asOperator().Moderate(t.Context(), social.NewAction{Action: social.ActDelete, User: "@evader", Reason: "spam"}))
}
