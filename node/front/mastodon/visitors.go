package mastodon

import "context"

// admit refuses visitors of a members-only community, unless the route is open. Every request passes
// it after authorize. Apps with only their own token are visitors, and so are applicants.
func (c *call) admit(rt *route) error {
	if c.isMember = !c.who.Anonymous() && rt.need != applicant; c.isMember || rt.isOpen {
		return nil
	}
	return c.admitReader()
}

// admitReader fails unless the client may read the community. An open route calls it before it
// names or counts members.
func (c *call) admitReader() error {
	who, err := c.AdmitReader()
	c.isMember = err == nil && !who.Anonymous()
	return err
}

// shutOut returns the error that ends a visitor's stream once the community is members-only.
func (c *call) shutOut(ctx context.Context) error {
	if c.isMember {
		return nil
	}
	return c.AdmitVisitor(ctx)
}

// signMedia signs the media URLs in a member's JSON, if they need it.
func (c *call) signMedia(doc []byte) []byte {
	if !c.isMember {
		return doc
	}
	return c.f.Signer.SignJSON(doc, c.base)
}
