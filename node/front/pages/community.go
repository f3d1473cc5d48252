package pages

import (
	"cmp"
	"errors"
	"html/template"
	"net/http"
	"net/mail"
	"strings"
	"time"

	"grapevine/node/front/console"
	"grapevine/node/front/gateway"
	"grapevine/node/locales"
	"grapevine/services/social"
)

// summary is summaryIn for what does not vary by language.
func summary(c social.Community) string { return summaryIn(locales.English(), c) }

// summaryIn returns the first paragraph of a community's description.
func summaryIn(l *locales.Locale, c social.Community) string {
	first, _, _ := strings.Cut(c.Description, "\n\n")
	return cmp.Or(excerpt(first, descriptionLength), l.T("Share posts, follow people and join the conversation."))
}

type about struct {
	Description []piece
	Contact     []piece
	Email       string // if Contact is an address
	ContactUser *person
	SignUp      social.SignUpMode
	IsPrivate   bool
	Host        string
}

func aboutPage(v *visit) error {
	c, err := v.readCommunity(v.ctx)
	if err != nil {
		return err
	}
	settings, err := v.f.Moderation.Settings(v.ctx)
	if err != nil {
		return err
	}
	refusal := v.f.Rules.AdmitVisitor(v.ctx)
	private := errors.Is(refusal, social.ErrMembersOnly)
	if refusal != nil {
		v.emoji, v.partial = nil, !private // a visitor may not load their images
	}
	content := about{Description: v.linked(cmp.Or(c.Description, summaryIn(v.Locale, c)), nil), Contact: v.linked(c.Contact, nil), SignUp: settings.SignUp, IsPrivate: private}
	_, content.Host, _ = strings.Cut(v.base, "://")
	if address, err := mail.ParseAddress(c.Contact); err == nil {
		content.Email = address.Address
	}
	if c.ContactUser != "" && refusal == nil {
		found, err := v.f.Users.GetMany(v.ctx, []string{c.ContactUser})
		if v.partial = err != nil; len(found) > 0 {
			content.ContactUser = v.person(found[0])
		}
	}
	return v.show("about", page{Title: v.T("About"), Description: summaryIn(v.Locale, c), Path: "/about", Community: c, Content: content})
}

type document struct {
	Text      []piece
	UpdatedAt time.Time
}

// documentPage serves the terms or the privacy policy. Apps link to them whether or not they exist,
// so a missing one gets a 404 that says so.
func documentPage(kind social.DocumentKind, path string) func(*visit) error {
	return func(v *visit) error {
		d, err := v.f.Moderation.Document(v.ctx, kind)
		if err != nil {
			return err
		}
		title := v.T("Terms of service")
		if kind == social.PrivacyPolicy {
			title = v.T("Privacy policy")
		}
		if d.Text == "" {
			v.noIndex = true
			return v.showWith(http.StatusNotFound, "document", page{Title: title})
		}
		v.emoji = nil // as in apps
		return v.show("document", page{Title: title, Description: excerpt(d.Text, descriptionLength), Path: path, Content: document{v.linked(d.Text, nil), d.UpdatedAt}})
	}
}

// introWait is short, because operators need the console when the cluster is in trouble.
const introWait = 500 * time.Millisecond

// Introduce returns the head of the console's page, and what it shows without JavaScript, in the
// request's language. The frame is empty after an error.
func (f *Front) Introduce(x *gateway.Exchange) console.Frame {
	v, c := f.newVisit(x), f.lastCommunity()
	// The console bypasses admission, so only one request at a time may read.
	if f.introducing.TryLock() {
		c = v.community(introWait)
		f.introducing.Unlock()
	}
	p := page{Description: summaryIn(v.Locale, c), Path: "/", Community: c}
	tags, err1 := v.render("about", "console-head", p)
	body, err2 := v.render("about", "console-intro", p)
	if err := cmp.Or(err1, err2); err != nil {
		_ = x.Classify(err) // logs it
		return console.Frame{}
	}
	return console.Frame{Language: v.Language, Direction: v.Direction, Head: template.HTML(tags), Intro: template.HTML(body)}
}

// robots keeps crawlers from the APIs, through which the console would show them what pages mark as
// noindex. It does not name the accounts that opted out: a crawler must fetch a page to see that mark.
func robots(v *visit) error {
	rules := "Allow: /v1/media/\nDisallow: /v1/\nDisallow: /api/\nDisallow: /oauth/\n"
	if err := v.f.Rules.AdmitVisitor(v.ctx); errors.Is(err, social.ErrMembersOnly) {
		rules = "Disallow: /\n"
	} else if err != nil {
		return err
	}
	return v.send(http.StatusOK, "text/plain; charset=utf-8", []byte("User-agent: *\n"+rules))
}
