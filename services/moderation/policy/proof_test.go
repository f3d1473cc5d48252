package policy_test

import (
	"encoding/base64"
	"fmt"
	"testing"
	"time"

	"grapevine/services/platform/secrets"
	"grapevine/services/social"
)

// The challenge is from version 1 of ALTCHA's library, and expires 20 minutes after virtual time begins.
func TestAProofInAltchasFormatCountsOnlyAsItWasSigned(t *testing.T) {
	const (
		hash      = "4fe66add9e63ff0c3c08f50462e85bd68d269f8d4ae88492c12d525b08a46a7c"
		signature = "5f98e7cf989e34901f65eaaa825acd22acb2fa2c1d937a7fadc572b4c54de476"
		salt      = "914326f8609c929bcf972a5e?expires=946686000&"
		number    = 122079
		form      = `{"algorithm":"SHA-256","challenge":%q,"maxNumber":200000,"salt":%q,"signature":%q,"number":%d}`
	)
	proof := func(hash, salt, signature string, number int) string {
		return base64.StdEncoding.EncodeToString(fmt.Appendf(nil, form, hash, salt, signature, number))
	}
	inCommunity(t, func(c *community) {
		c.Secrets = secrets.NewKeyring(secrets.Secret{1})
		c.set(social.SettingsPatch{ProofOfWork: new(true)})
		admit := func(name, proof string) (social.Admission, error) {
			return c.Admit(c.t.Context(), social.NewUser{Username: name, Proof: proof})
		}
		right, shifted := proof(hash, salt, signature, number), proof(hash, salt+"1", signature, 22079)

		// Work is what the accounts service spends, so the sender must not be able to choose it.
		for _, proof := range []string{right, proof("another", salt, signature, number)} {
			if a, err := admit("Ada", proof); err != nil || a.Work != hash || a.WorkExpires.Unix() != 946686000 {
				c.t.Errorf("a solution is admitted as %+v, %v", a, err)
			}
		}
		refused := func(what, name, proof string) {
			if _, err := admit(name, proof); outcome(err) != "forbidden" {
				c.t.Errorf("%s is %s", what, outcome(err))
			}
		}
		refused("another name", "bob", right)
		refused("another number", "ada", proof(hash, salt, signature, number+1))
		refused("a missing signature", "ada", proof(hash, salt, "", number))
		refused("a later expiry", "ada", proof(hash, "914326f8609c929bcf972a5e?expires=946686001&", signature, number))
		refused("a digit that has moved to the salt", "ada", shifted)
		refused("what is not Base64", "ada", "?")

		c.Now = func() time.Time { return time.Unix(946686001, 0) }
		refused("an expired solution", "ada", right)
	})
}
