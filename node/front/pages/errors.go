package pages

import (
	"maps"
	"net/http"
	"strings"

	"grapevine/node/front/gateway"
	"grapevine/services/social"
)

var errNotFound = social.Errorf(social.NotFound, "there is no such page")

// problem is the content of an error page.
type problem struct {
	Text   string
	Detail string // in English, as the APIs give it
	LogIn  bool   // a member may be able to see more
}

// NotFound answers a request of another front with the 404 page.
func (f *Front) NotFound(x *gateway.Exchange) { f.newVisit(x).fail(errNotFound) }

// fail answers with an error page. A node that is in trouble reads nothing more for it.
func (v *visit) fail(err error) {
	e := v.Classify(err)
	if e.Status < http.StatusInternalServerError {
		v.community(communityWait)
	}
	maps.Copy(v.Header(), e.Header)
	v.f.WriteError(v.Exchange, e) // Fail would use the format of the request's own front
}

// WriteError implements gateway.Front. The 401 and 404 pages depend on neither the path nor the error's
// text, so they cannot tell what is hidden from what does not exist.
func (f *Front) WriteError(x *gateway.Exchange, e *gateway.Error) {
	v, status := f.newVisit(x), e.Status
	v.noIndex = true
	p := page{Community: f.lastCommunity()}
	switch {
	case status == http.StatusNotFound:
		p.Title, p.Content = v.T("Page not found"), problem{Text: v.T("This page does not exist, has been deleted, or is not public."), LogIn: true}
	case status == http.StatusUnauthorized:
		p.Title, p.Content = v.T("Members only"), problem{Text: v.T("Only members can read this community. Log in to continue."), LogIn: true}
	case status == http.StatusServiceUnavailable || status == http.StatusTooManyRequests:
		p.Title, p.Content = v.T("Temporarily unavailable"), problem{Text: v.T("This page cannot be shown right now. Try again in a moment.")}
	case status >= http.StatusInternalServerError:
		p.Title, p.Content = v.T("Something went wrong"), problem{Text: v.T("If this happens again, tell the admins the request ID {id}.", "id", x.ID())}
	default:
		if e.Class == gateway.Invalid {
			status = http.StatusBadRequest
		}
		p.Title, p.Content = v.T("Bad request"), problem{Text: v.T("Something is wrong with this link or form."), Detail: strings.TrimSpace(e.Field+" "+e.Detail) + "."}
	}
	body, err := v.render("error", "page", p)
	if err != nil {
		http.Error(x, p.Title, status)
		return
	}
	_ = v.send(status, htmlType, body) // it never fails
}
