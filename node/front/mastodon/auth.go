package mastodon

// access says whose token a route needs.
type access uint8

const (
	anyone  access = iota // the token is ignored
	visitor               // a token is optional, but an invalid one is rejected
	member                // needs the token of an account
)

// authorize checks the token of a request, and sets c.who.
func (c *call) authorize(rt *route) (err error) {
	if rt.need == anyone || rt.need == visitor && !c.HasCredentials() {
		return nil
	}
	c.who, err = c.Authenticate()
	return err
}
