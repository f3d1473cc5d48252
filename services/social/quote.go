package social

import (
	"slices"
	"strings"
	"unicode/utf8"

	"grapevine/services/platform/text"
)

// QuotePolicy says who may quote a public or unlisted post, besides its author.
type QuotePolicy string

// The quote policies. Posts and defaults have the empty policy in place of QuotePublic.
const (
	QuotePublic    QuotePolicy = "public"
	QuoteFollowers QuotePolicy = "followers"
	QuoteNobody    QuotePolicy = "nobody"
)

// Limit returns the policy if it excludes someone, and otherwise the empty policy.
func (q QuotePolicy) Limit() QuotePolicy {
	if q == QuotePublic {
		return ""
	}
	return q
}

// Validate returns an Invalid error unless q is one of the policies, or empty.
func (q QuotePolicy) Validate() error {
	if q.Limit() != "" && q != QuoteFollowers && q != QuoteNobody {
		return InvalidField("quote_policy", "must be public, followers or nobody")
	}
	return nil
}

// MissingQuote says why a post is shown without the post that it quoted.
type MissingQuote string

// The reasons for a missing quote.
const (
	QuoteRevoked MissingQuote = "revoked" // by the author of the quoted post
	QuoteDeleted MissingQuote = "deleted" // or hidden from the viewer, who must not learn which
)

// AwaitsQuoteApproval reports whether a member's post quotes one whose server has not yet confirmed that
// the member may. A post that anyone may quote needs no confirmation, and older servers never send one.
func (p *Post) AwaitsQuoteApproval() bool {
	return p.Origin == nil && p.QuoteApproval == "" && p.Quoted != nil && p.Quoted.Origin != nil && p.Quoted.QuotePolicy != ""
}

// LinkQuote moves the QuoteLine to the end of the text, for a post that is shown without the one that it quotes.
// The line is not stored in the text, because approvals, deletions and the viewer decide whether it is needed.
func (p *Post) LinkQuote() {
	line := p.QuoteLine
	if line == "" {
		return
	}
	link := Entity{Type: EntityLink, URL: line[strings.LastIndexByte(line, ' ')+1:], End: utf8.RuneCountInString(line)}
	link.Start = link.End - utf8.RuneCountInString(link.URL)
	if p.HTML != "" {
		p.HTML += `<p class="quote-inline">` + text.HTML{}.Inline(line, []Entity{link}) + "</p>"
	}
	if p.Text != "" {
		p.Text += "\n\n"
	}
	before := utf8.RuneCountInString(p.Text)
	link.Start, link.End = before+link.Start, before+link.End
	p.Text, p.Entities, p.QuoteLine = p.Text+line, append(slices.Clip(p.Entities), link), ""
}
