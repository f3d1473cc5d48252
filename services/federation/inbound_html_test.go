package federation_test

import (
	"fmt"
	"html"
	"net/http"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func TestNothingThatARemoteAuthorWroteIsLost(t *testing.T) {
	inboundCases(t, sharded,
		(*inboundWorld).formattingReachesAppsPagesFeedsAndModerators,
		(*inboundWorld).onlyDeclaredHashtagsAndMentionsCountInEveryVersion,
		(*inboundWorld).profilesKeepTheirFormatting,
		(*inboundWorld).aQuoteHasOneLinkWhetherOrNotItIsShown,
		(*inboundWorld).theLastRecipientsAndTagsCount,
		(*inboundWorld).theLargestPostCanBeEdited,
		(*inboundWorld).anEditByAnEarlierReleaseOutdatesTheMarkup,
		(*inboundWorld).aMentionInMarkupFollowsARename,
	)
}

const outwardLink = ` target="_blank" rel="nofollow noopener noreferrer"`

// contentOf returns the HTML that an app gets for a post.
func (w *inboundWorld) contentOf(id string) string {
	w.T.Helper()
	var status struct{ Content string }
	w.app("/api/v1/statuses/"+id, &status)
	return status.Content
}

func (w *inboundWorld) visitorsPage(path string) string {
	w.T.Helper()
	return w.replies(http.StatusOK, "", delivery.Request{URL: inboundBase + path})
}

func declaredTag(name string) inboundDoc { return inboundDoc{"type": "Hashtag", "name": "#" + name} }

func (w *inboundWorld) formattingReachesAppsPagesFeedsAndModerators() {
	far := w.known("far")
	const list = `<ol start="3"><li><b>one</b> :cup:</li></ol><pre><code>a &lt; :cup:</code></pre>`
	p := w.create(far, inboundWith(far.Note(list+`<script>steal()</script><p><a onclick="steal()" href="gemini://g.test/">capsule</a> #formats</p>`),
		"tag", []inboundDoc{declaredTag("formats"), {"type": "Emoji", "name": ":cup:", "icon": inboundDoc{"url": far.NewID()}}}))
	w.Equal("3. one :cup:\n\na < :cup:\n\ncapsule (gemini://g.test/) #formats", p.Text)
	w.Equal(list+`<p><a href="gemini://g.test/"`+outwardLink+`>capsule</a> <a href="`+inboundBase+`/tags/formats" class="mention hashtag" rel="tag">#<span>formats</span></a></p>`, w.contentOf(p.ID))
	w.has(w.visitorsPage("/tags/formats"), `<ol start="3"><li><b>one</b> <picture>`, `<code>a &lt; :cup:</code>`, `href="gemini://g.test/"`, `href="/tags/formats" dir`)
	w.has(html.UnescapeString(w.visitorsPage("/tags/formats.rss")), "<description>"+list, `href="`+inboundBase+`/tags/formats">#formats`)

	w.Succeeds(w.ada.Report(w.ctx, social.NewReport{Post: p.ID, Reason: "spam"}))
	report := w.openReports(social.ReportComplaint, far.Host)[0]
	w.has(report.HTML, list)
	w.Succeeds(w.Operator().Moderate(w.ctx, social.NewAction{Report: report.ID, Action: social.ActDismiss}))
	w.Equal("", mustValue(w.Operator().Reports(w.ctx, social.ReportResolved, firstPage)).Items[0].HTML)

	article := w.create(far, inboundWith(far.Note("long"), "type", "Article", "name", "On <tea>", "summary", "<p>In <em>short</em></p>"))
	w.has(w.contentOf(article.ID), `<h2>On &lt;tea&gt;</h2><p>In <em>short</em></p><p><a href="`+article.Origin.URL)
	w.Equal("", w.create(far, far.Note("<p>plain<br>words https://a.example/</p>")).HTML)
}

func (w *inboundWorld) onlyDeclaredHashtagsAndMentionsCountInEveryVersion() {
	far := w.known("far")
	const code = "<pre><code>#include #real @ada https://code.example/</code></pre>"
	note := inboundWith(far.Note(code+`<p><a href="https://n.test/482">#bug482</a> <a href="https://v.test/@ada">@ada</a> @bob #loose #real</p>`),
		"tag", []inboundDoc{declaredTag("real"), {"type": "Mention", "href": w.adaURI, "name": "@ada"}})
	entities := func() (found []string) {
		p := w.find(note)
		for _, e := range p.Entities {
			found = append(found, string([]rune(p.Text)[e.Start:e.End]))
		}
		return append(found, p.Tags...)
	}
	tagged := func(tags ...string) (counts []int) {
		for _, tag := range tags {
			counts = append(counts, len(mustValue(w.ada.Tagged(w.ctx, tag, firstPage)).Items))
		}
		return counts
	}
	p := w.create(far, note)
	w.Equal("[https://n.test/482 https://v.test/@ada #real real] [0 0 0 1]", entities(), tagged("include", "bug482", "loose", "real"))

	w.send(far, far.Activity("Update", inboundWith(note, "content", `#define <a href="/t">#new-one</a>`, "tag", declaredTag("new-one"), "updated", inboundTime(0))))
	w.Equal("[#newone newone] [0 0 1]", entities(), tagged("define", "real", "newone"))
	w.send(far, far.Activity("Update", inboundWith(note, "content", "plain", "tag", nil, "updated", inboundTime(0))))
	w.Equal("[] [0] true", entities(), tagged("newone"), w.find(note).HTML == "")

	var versions []struct{ Content string }
	w.app("/api/v1/statuses/"+p.ID+"/history", &versions)
	w.has(versions[0].Content, code)
	w.has(versions[1].Content, `<p>#define <a href="`+inboundBase+`/tags/newone"`)
	w.Equal("<p>plain</p>", versions[2].Content)
	w.has(w.visitorsPage("/@"+far.Address+"/"+p.ID+"/history"), code)
}

func (w *inboundWorld) profilesKeepTheirFormatting() {
	far := w.known("far")
	const bio = `<ul><li><i>tea</i></li></ul>`
	w.send(far, far.Activity("Update", inboundWith(far.Actor, "summary", bio+`<a class="mention" href="https://b.example/@ada">@ada</a>`, "attachment", []inboundDoc{
		{"type": "PropertyValue", "name": "Age", "value": "7"}, {"type": "PropertyValue", "name": "Log", "value": `<p><a href="gopher://g.test/">hole</a></p>`},
	})))
	u := w.profile(far)
	w.Equal("• tea\n\n@ada@b.example [{Age 7} {Log hole (gopher://g.test/)}]", u.Bio, *u.Fields)
	var shown struct {
		Note   string
		Fields []struct{ Value string }
	}
	w.app("/api/v1/accounts/"+u.ID, &shown)
	w.has(shown.Note, bio, `<a href="https://b.example/@ada" class="u-url mention">`)
	w.Equal(`[{7} {<a href="gopher://g.test/"`+outwardLink+`>hole</a>}]`, shown.Fields)
	w.has(w.visitorsPage("/@"+far.Address), bio, `href="gopher://g.test/"`, `href="https://b.example/@ada"`)

	w.send(far, far.Activity("Update", inboundWith(far.Actor, "summary", "<p>plain</p>")))
	u = w.profile(far)
	w.Equal("plain true", u.Bio+u.BioHTML, u.FieldsHTML == nil)
}

func (w *inboundWorld) aQuoteHasOneLinkWhetherOrNotItIsShown() {
	far, author := w.known("far"), w.known("author")
	for _, form := range []string{`<p class="quote-inline">RE: <a href="%[1]s">%[1]s</a></p><p>look</p>`, `<p><b>look</b><br><br>RE: <a href="%[1]s">%[1]s</a></p>`} {
		page := author.NewID() + "/page"
		quoted := author.Publish(inboundWith(author.Note("quoted"), "url", page))
		note := inboundWith(far.Note(fmt.Sprintf(form, page)), "quote", quoted["id"])
		check := func(text string, isShown bool) {
			w.T.Helper()
			p := w.find(note)
			content := w.contentOf(p.ID)
			w.Equal(fmt.Sprint(text, " ", isShown, " 1 1"), p.Text, p.Quoted != nil, strings.Count(content, "RE: "), strings.Count(content, "<a "))
		}
		w.create(far, note)
		check("look\n\nRE: "+page, false)
		approval := author.Publish(inboundApproval(author, quoted["id"], note["id"]))
		w.send(far, far.Activity("Update", inboundWith(note, "quoteAuthorization", approval["id"])))
		check("look", true)
		w.send(author, author.Activity("Delete", quoted["id"]))
		check("look\n\nRE: "+page, false)
	}
	id, uri := w.write(client.NewPost{Text: "mine"})
	p := w.create(far, inboundWith(far.Note("look<br>RE: "+inboundBase+"/@ada/"+id), "_misskey_quote", uri))
	w.Equal("look "+id, p.Text, p.Quote)
	w.Succeeds(w.ada.RevokeQuote(w.ctx, id, p.ID))
	w.Equal("look\n\nRE: "+inboundBase+"/@ada/"+id, w.view(p.ID).Text)
}

func (w *inboundWorld) theLastRecipientsAndTagsCount() {
	far := w.followed("far")
	var crowd []string
	var tags []inboundDoc
	for i := range 3000 {
		crowd = append(crowd, fmt.Sprintf("https://%s/users/%060d", far.Host, i))
	}
	for i := range 150 {
		tags = append(tags, declaredTag(fmt.Sprint("crowd", i)), inboundMention(crowd[i]))
	}
	for last, want := range map[string]string{activitypub.Public: "public", far.Followers: "followers", w.adaURI: "direct"} {
		w.Equal(want, w.create(far, inboundWith(far.Note("many"), "to", append(crowd[:3000:3000], last), "cc", nil)).Visibility)
	}
	p := w.create(far, inboundWith(far.Note("many"), "tag", append(tags, inboundMention(w.adaURI))))
	w.Equal("1 32", len(p.Mentions), len(p.Tags))
}

func (w *inboundWorld) theLargestPostCanBeEdited() {
	far := w.known("far")
	note := far.Note("<b>a</b>" + strings.Repeat("one's ", 4200))
	w.create(far, note)
	w.send(far, far.Activity("Update", inboundWith(note, "content", "<b>b</b>"+strings.Repeat("''a ", 20_000), "updated", inboundTime(0))))
	p := w.find(note)
	w.Equal("true true", strings.HasPrefix(p.Text, "b''a"), strings.HasSuffix(p.Text, "…\n\n"+p.Origin.URL))
}

func (w *inboundWorld) anEditByAnEarlierReleaseOutdatesTheMarkup() {
	far := w.known("far")
	p := w.create(far, far.Note("<b>before</b>"))
	w.Succeeds(consistency.WriteEverywhere(w.ctx, w.Nodes[0].Store(), store.Write{Mutations: []store.Mutation{
		schema.Set(schema.Post(p.ID), store.FieldValue{ID: schema.FieldEdit, Value: schema.EncodeEdit(time.Now(), "after")}),
	}}))
	w.rest()
	w.Equal("<p>after</p>", w.contentOf(p.ID))
}

func (w *inboundWorld) aMentionInMarkupFollowsARename() {
	far := w.known("far")
	p := w.create(far, w.mentioning(far, `<b><a href="`+w.adaURI+`">@ada</a></b>`))
	w.Succeeds(w.ada.UpdateUser(w.ctx, client.Me, client.UserPatch{Username: new("lovelace")}))
	w.rest()
	w.has(w.contentOf(p.ID), `<a href="`+inboundBase+`/@lovelace" class="u-url mention">@<span>lovelace</span></a>`)
}
