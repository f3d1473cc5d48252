package mastodon

import (
	"time"

	"grapevine/services/platform/text"
	"grapevine/services/social"
)

func (f *Front) documentRoutes() {
	f.handle("GET /api/v1/instance/privacy_policy", anyone, "", privacyPolicy).open()
	f.handle("GET /api/v1/instance/terms_of_service", anyone, "", termsOfService).open()
	f.handle("GET /api/v1/instance/terms_of_service/{date}", anyone, "", termsOfService).open()
}

// document returns a document and its HTML, or NotFound if no admin has written it.
func (c *call) document(kind social.DocumentKind) (d social.Document, content string, err error) {
	if d, err = c.f.Moderation.Document(c.ctx, kind); err == nil && d.Text == "" {
		err = social.Errorf(social.NotFound, "this server has no such document; see its description and rules")
	}
	return d, c.paragraphs(d.Text, text.Entities(d.Text)), err
}

func privacyPolicy(c *call) (any, error) {
	d, content, err := c.document(social.PrivacyPolicy)
	return object{"updated_at": d.UpdatedAt, "content": content}, err
}

// termsOfService knows only the current terms, which took effect when they were written.
func termsOfService(c *call) (any, error) {
	d, content, err := c.document(social.Terms)
	effective := d.UpdatedAt.UTC().Format(time.DateOnly)
	if date := c.Request.PathValue("date"); err == nil && date != "" && date != effective {
		err = social.Errorf(social.NotFound, "this server keeps only its current terms, of %s", effective)
	}
	return object{"effective_date": effective, "effective": true, "content": content, "succeeded_by": nil}, err
}

// documentURL returns the URL of a document's page, or nil if there is no such document.
func (c *call) documentURL(exists bool, path string) *string {
	if !exists {
		return nil
	}
	return new(c.base + path)
}
