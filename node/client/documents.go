package client

import (
	"context"
	"strings"

	"grapevine/services/social"
)

type (
	// Document is a community's terms or privacy policy.
	Document = social.Document
	// NewDocument replaces a Document.
	NewDocument = social.NewDocument
	// DocumentKind names a Document.
	DocumentKind = social.DocumentKind
)

// The documents of a community.
const (
	Terms         = social.Terms
	PrivacyPolicy = social.PrivacyPolicy
)

func documentPath(kind DocumentKind) string {
	return communityPath + "/" + strings.ReplaceAll(string(kind), "_", "-")
}

// Document returns the community's terms or privacy policy, with an empty text if there is none. It
// needs no token.
func (c *Client) Document(ctx context.Context, kind DocumentKind) (out Document, err error) {
	return out, c.call(ctx, "GET", documentPath(kind), nil, &out)
}

// SetDocument replaces a document, or removes it if the text is empty. It needs an admin's or the
// operator's token.
func (c *Client) SetDocument(ctx context.Context, kind DocumentKind, text string) (out Document, err error) {
	return out, c.call(ctx, "PUT", documentPath(kind), NewDocument{Text: text}, &out)
}
