package pages

import (
	"cmp"
	"net/http"
	"net/url"
	"strings"
	"unicode"

	"grapevine/node/front/gateway"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

const (
	followSuffix = "/follow"
	replySuffix  = "/reply"

	// maxForm is the maximum size of a form's body, in bytes.
	maxForm = 4 << 10
)

// interaction is a page that takes a visitor to their own server, to follow an account or reply to a post.
type interaction struct {
	Person *person
	Post   *post  // nil to follow
	Path   string // of the account or the post
	URL    string // by which other servers find it
	Search string // what to paste into their search instead
	Action string // the path of the form

	Typed   string
	IsWrong bool
}

// home returns the host in the URLs of members, and whether other servers can reach them.
func (v *visit) home() (host string, federates bool) {
	settings, err := v.f.Moderation.Settings(v.ctx)
	v.partial = v.partial || err != nil
	if settings.Federation.On() && settings.FederationDomain != "" {
		return settings.FederationDomain, true
	}
	_, host, _ = strings.Cut(v.base, "://")
	return host, false
}

// addressOf returns an account's @name@host.
func (v *visit) addressOf(u social.User, home string) string {
	if u.Origin != nil {
		return "@" + u.Username
	}
	return "@" + u.Username + "@" + text.UnicodeHost(cmp.Or(v.f.Foreign.Takeover(v.ctx).HandleDomain, home))
}

func followPage(v *visit) error {
	u, err := v.account()
	if err != nil {
		return err
	}
	host, federates := v.home()
	path := profilePath(u.Username)
	if !federates {
		return v.redirect(loginPath + path)
	}
	content := interaction{Person: v.person(u), Path: path, URL: "https://" + host + path, Search: v.addressOf(u, host), Action: path + followSuffix}
	if u.Origin != nil {
		content.URL = u.Origin.URL
	}
	return v.interact(v.T("Follow {name}", "name", nameOf(u)), content)
}

func replyPage(v *visit) error {
	found, err := v.f.Posts.View(v.ctx, visitor, v.values["id"])
	if err == nil {
		err = v.meet(found)
	}
	if err != nil {
		return err
	}
	p := v.post(found)
	if p == nil {
		return errNotFound
	}
	host, federates := v.home()
	if !federates {
		return v.redirect(loginPath + p.Path)
	}
	link := p.Link("https://" + host)
	content := interaction{Person: p.By, Post: p, Path: p.Path, URL: link, Search: link, Action: p.Path + replySuffix}
	return v.interact(v.T("Reply to {name}", "name", nameOf(v.people[p.Author])), content)
}

// interact shows the form, or follows it. Only a form that was posted from this site leads away, so that
// no link to the community ends on a site of somebody else's choice.
func (v *visit) interact(title string, content interaction) error {
	v.noIndex, v.hasForm = true, true
	if v.Request.Method != http.MethodPost {
		return v.show("interact", page{Title: title, Content: content})
	}
	if v.Request.Header.Get("Origin") != v.base && new(http.CrossOriginProtection).Check(v.Request) != nil {
		return gateway.NewError(gateway.Forbidden, "", "this form was sent from another site; open its page and send it again")
	}
	form, _ := url.ParseQuery(string(v.Body())) // what is malformed counts as missing
	content.Typed = strings.ToValidUTF8(form.Get("address"), "")
	if server, ok := serverOf(content.Typed); ok {
		v.Header().Set("Location", "https://"+server+"/authorize_interaction?uri="+url.QueryEscape(content.URL))
		v.WriteHeader(http.StatusSeeOther)
		return nil
	}
	content.IsWrong = true
	return v.showWith(http.StatusBadRequest, "interact", page{Title: title, Content: content})
}

// serverOf returns the host in an address, a domain or the URL of a profile.
func serverOf(typed string) (string, bool) {
	typed = strings.TrimFunc(strings.ReplaceAll(typed, "＠", "@"), func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
	if !strings.Contains(typed, "://") {
		typed = "https://" + typed
	}
	host, ok := text.Domain(typed)
	isUsername := strings.HasPrefix(typed, "https://@") && strings.Count(typed, "@") == 1 // such as @first.last
	return host, ok && !isUsername && text.IsDomainName(host)
}
