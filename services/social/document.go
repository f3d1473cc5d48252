package social

import "time"

// Document is a long text that an admin writes for everybody to read.
type Document struct {
	Text      string    `json:"text" doc:"Plain text. Empty if the community has no such document."`
	UpdatedAt time.Time `json:"updated_at,omitzero" required:"false" doc:"When an admin last changed it. Absent if text is empty."`
}

// NewDocument replaces a Document.
type NewDocument struct {
	Text string `json:"text" maxLength:"40000" doc:"Plain text, in which links work. Empty removes the document."`
}

// MaxDocument is the maximum length of a Document, in characters.
const MaxDocument = 40_000

// DocumentKind names one of a community's documents.
type DocumentKind string

// The documents of a community.
const (
	Terms         DocumentKind = "terms"
	PrivacyPolicy DocumentKind = "privacy_policy"
)
