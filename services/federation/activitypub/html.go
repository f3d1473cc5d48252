package activitypub

import (
	"math"
	"strings"
	"unicode"

	"golang.org/x/net/html"
)

// HTML is read in three steps: tree.go nests its tags, clean.go reduces them to the elements that are allowed, and
// writer.go writes those as text and as markup. So both forms say the same, and filters see all that readers see.

// TextOptions says how to treat some parts of a post.
type TextOptions struct {
	// Mention returns the text for a link that is a mention, such as @ada, and otherwise "". It may be nil.
	Mention func(href, label string) string
	// Names has the ids of the mentioned accounts, by username.
	Names map[string]string
	// Tags has the hashtags and mentions that the server has declared.
	Tags []Tag
	// Undeclared also takes for a mention or a hashtag what only looks like one, as profiles need.
	Undeclared bool
	// Base is the URL against which relative links are resolved. Without it, they are only their labels.
	Base string
	// Inline leaves out paragraphs and other blocks.
	Inline bool

	// HasQuote leaves out the line that stands in for a quote. Unless that is marked, it must lead to one of
	// QuoteLinks or, if the quoted post's page is not known, to QuoteHost.
	HasQuote   bool
	QuoteLinks []string
	QuoteHost  string
}

// Content is HTML that has only allowed elements, properly nested.
type Content struct {
	elements []*element
	// QuoteLine is the text that stands in for a quote. It is empty if the rest links to the quoted post.
	QuoteLine string
}

// Read reads HTML, in time proportional to its size.
func Read(source string, options TextOptions) Content {
	c := cleaner{TextOptions: options, keepsSpaces: !strings.Contains(source, "\n"), hashtags: declared(options.Tags), mentioned: mentioned(options.Tags)}
	root := parseTree(strings.ToValidUTF8(source, ""))
	if options.Inline {
		return Content{elements: c.tidy(c.children(root, place{inline: true}))}
	}
	blocks := c.blocks(c.children(root, place{}))
	if options.HasQuote {
		blocks = c.withoutQuote(blocks)
	}
	if len(blocks) > 0 && blocks[0].name == "p" { // no text begins with a space
		blocks[0].children = c.tidy(blocks[0].children)
	}
	return Content{blocks, c.quoteLine}
}

// Plain returns a plain text as one block, such as p or h2, with links for its URLs.
func Plain(name, s string) Content {
	c := cleaner{keepsSpaces: true}
	return Content{elements: c.block(name, &html.Node{}, c.tidy(c.text(s, place{})))}
}

// Text returns the content as plain text.
func (c Content) Text() string {
	var w Writer
	w.Add(c, math.MaxInt32)
	return string(w.text)
}

// Text converts HTML to plain text. A link becomes its URL, after its label if that says something else, so that it
// cannot be disguised.
func Text(source string, options TextOptions) string {
	options.Undeclared = true
	return Read(source, options).Text()
}

// isWritten excludes control characters, and those that reverse the text after them.
func isWritten(r rune) bool { return !unicode.IsControl(r) && r != '\u202d' && r != '\u202e' }

// written is isWritten for strings.Map.
func written(r rune) rune {
	if !isWritten(r) {
		return -1
	}
	return r
}

func isInWord(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) || r == '_' }

// Line returns a plain text on one line, without control characters.
func Line(s string) string {
	return strings.Join(strings.FieldsFunc(s, func(r rune) bool { return r == ' ' || !isWritten(r) }), " ")
}
