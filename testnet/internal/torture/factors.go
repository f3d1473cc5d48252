package torture

import (
	"errors"
	"fmt"
	"time"

	"github.com/pquerna/otp/totp"

	"grapevine/node/client"
)

// codePeriod is how long a two-factor code lasts. A node accepts each once, and also that of the next period.
const codePeriod = 30 * time.Second

// secondFactor is a guest's authenticator.
type secondFactor struct {
	*guest
	secret string
	used   time.Time // the period of the last code
}

func (f *secondFactor) code(at time.Time) string {
	f.used = at.Truncate(codePeriod)
	code, _ := totp.GenerateCode(f.secret, at) // a malformed secret makes the request fail
	return code
}

// useSecondFactors logs in with the second factors of earlier mixes that have an unused code, and sets up another.
func (n *featureUser) useSecondFactors() {
	for _, f := range n.factors {
		if f.used.After(time.Now()) {
			continue
		}
		n.do(n.newNode, f.guest, "a login with a second factor", func(c *client.Client) (string, error) {
			login := client.Login{Username: f.name, Password: passwordOf(f.name)}
			if _, err := c.LogIn(n.ctx, login); err == nil {
				return "", errors.New("it needs no code")
			}
			login.Code = f.code(time.Now().Add(codePeriod))
			_, err := c.LogIn(n.ctx, login)
			return "", err
		})
	}
	f := &secondFactor{guest: n.signUp(n.newNode, fmt.Sprint("careful_", n.mixes))}
	if f.guest == nil {
		return
	}
	n.factors = append(n.factors, f)
	n.do(n.newNode, f.guest, "a second factor", func(c *client.Client) (string, error) {
		enrolment, err := c.EnrolTwoFactor(n.ctx, passwordOf(f.name))
		if f.secret = enrolment.Secret; err == nil {
			_, err = c.EnableTwoFactor(n.ctx, f.code(time.Now()))
		}
		return "", err
	})
}
