package activitypub_test

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"
	"pgregory.net/rapid"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/text"
	"grapevine/testnet/testenv"
)

var options = activitypub.TextOptions{
	Mention: func(href, _ string) string { return map[string]string{"https://a.example/known": "@ada"}[href] },
	Names:   map[string]string{"ada": "1"}, Base: "https://a.example/post",
	Tags: []activitypub.Tag{{Type: "Hashtag", Name: "#Tea", Href: "https://a.example/tags/tea"}, {Type: "Hashtag", Name: "#3d-print"}, {Type: "Hashtag", Name: "#482"},
		{Type: "Mention", Name: "@eve@down.example", Href: "https://down.example/users/eve"}},
	HasQuote: true, QuoteLinks: []string{"https://q.example/1", "https://q.example/@q/one"},
}

var ownLinks = text.HTML{TagURL: func(tag string) string { return "https://own.example/" + tag }, ProfileURL: func(text.Entity) string { return "https://own.example/@" }}

func convert(source string, limit int) (s, markup string, entities []text.Entity) {
	w := activitypub.Writer{Links: &ownLinks}
	w.Add(activitypub.Read(source, options), limit)
	return w.Result()
}

// conversions has a source, its text, and its markup without the attributes that all links have. A markup of =
// is the same as the source.
var conversions = [][3]string{
	{"<p> a\n b </p><p>c<br>d<br/><br><br>e</p>", "a b\n\nc\nd\n\ne", ""},
	{"<p> a  b <br>   c</p> <p> d</p>", "a  b\n   c\n\n d", ""},
	{"a<script>b</script><style>c</style><svg><svg></svg>d</svg><!--e-->\x00\x1b\u202eb", "ab", ""},
	{`<p>&lt;b&gt; &amp;amp; <b>bo</b>ld <del>not</del></p>`, "<b> &amp; bold ~~not~~", "="},
	{`<b onclick="a" style="b" class="c" lang="de">a<i>b</b>c</i></p><p>d<p>e`, "abc\n\nd\n\ne", `<p><b lang="de">a<i>b</i></b>c</p><p>d</p><p>e</p>`},
	{`<h1>a</h1><h6>b</h6><div>c</div><div>d</div>`, "a\n\nb\n\nc\n\nd", `<h1>a</h1><h5>b</h5><p>c</p><p>d</p>`},
	{"<ol><li>a<ul><li>b<br>c</li></ul></li><li></li><li>d</li></ol>", "1. a\n  • b\n    c\n3. d", "="},
	{`<ol start="7"><li>a</li><li value="20">b</li><li>c</li></ol><ol reversed=""><li>d</li><li>e</li></ol>`, "7. a\n20. b\n21. c\n\n2. d\n1. e", "="},
	{"<li>a<li>b", "• a\n• b", "<ul><li>a</li><li>b</li></ul>"},
	{"<blockquote><p>a<br>b</p><blockquote><pre>c\n d</pre></blockquote></blockquote><p>e</p>", "> a\n> b\n\n> > c\n> >  d\n\ne", "="},
	{"<pre><code>#Tea &lt;a.com&gt;\n\n  @ada</code></pre>", "#Tea <a.com>\n\n  @ada", "="},
	{"<p>10<sup>23</sup> H<sub>2</sub>O x<sup>n+1</sup></p>", "10^23 H_2O x^(n+1)", "="},
	{`<p><ruby>漢<rp>(</rp><rt>かん</rt><rp>)</rp></ruby> <abbr title="Earl Grey">EG</abbr></p>`, "漢(かん) EG (Earl Grey)", "="},
	{`<math><semantics><mi>x</mi><annotation encoding="application/x-tex">x^2</annotation></semantics></math> <math><mfrac><mn>1</mn><mn>2</mn></mfrac></math>`, "$x^2$ 1/2", ""},
	{"<table>\n<tbody><tr><th>a</th> <th>b</th></tr>\n<tr><td>1<td><b>2</b></table>", "a | b\n1 | 2", "<p>a | b<br>1 | <b>2</b></p>"},
	{`<img alt=":cork:" src="https://a.example/c"> <img alt="A cat" src="https://a.example/d">`, ":cork: [🖼 A cat] (https://a.example/d)", `<p>:cork: <a href="https://a.example/d">[🖼 A cat]</a></p>`},

	{`<p><a href="https://n.test/issues/482">#482</a></p>`, "#482 (https://n.test/issues/482)", "="},
	{`<p><a href="https://n.test/menu">#tea</a></p>`, "#tea (https://n.test/menu)", "="},
	{`<a class="u-url mention" href="https://v.test/@clips">@clips</a>`, "@clips (https://v.test/@clips)", `<p><a href="https://v.test/@clips">@clips</a> (v.test)</p>`},
	{`<p><a href="gemini://g.test/a">a <b>capsule</b></a> <a href="magnet:?xt=a&amp;b">file</a></p>`, "a capsule (gemini://g.test/a) file (magnet:?xt=a&b)", "="},
	{`<p><a href="xmpp:a@b.test">xmpp:a@b.test</a></p>`, "xmpp:a@b.test", "="},
	{`<a href="mailto:a@b.test">write</a> <a href=" JavaScript:a">b</a> <a href="#c">d</a>`, "write (mailto:a@b.test) b d", ""},
	{`<a href="/c">two<br>lines </a>more`, "two lines (https://a.example/c) more", `<p><a href="https://a.example/c">two lines</a> more</p>`},
	{`<a href="https://evil.example/">https://bank.example/</a>`, "https://bank.example/ (https://evil.example/)", `<p>https://bank.example/ (<a href="https://evil.example/">https://evil.example/</a>)</p>`},
	{"<a href=\"https://evil.example/\">Ｂank。\u200bcom</a>", "Ｂank。\u200bcom (https://evil.example/)", ""},
	{`<a href="https://bank.example@evil.example/">bank.example</a>`, "bank.example (https://evil.example/)", `<p>bank.example (<a href="https://evil.example/">https://evil.example/</a>)</p>`},
	{`https://bank.example@evil.example/`, "https://bank.example@evil.example/", "<p>https://bank.example@evil.example/</p>"},
	{`<a href="https://bank.example.of.the.whole.world.evil.example/in"><span class="invisible">https://</span><span class="ellipsis">bank.example</span><span class="invisible">.of.the.whole.world.evil.example/in</span></a>`,
		"https://bank.example.of.the.whole.world.evil.example/in",
		`<p><a href="https://bank.example.of.the.whole.world.evil.example/in"><span class="invisible">https://</span><span class="ellipsis">bank.example.of.the.whole.world.evil.example/</span><span class="invisible">in</span></a></p>`},
	{`a<span class="invisible">b</span>`, "ab", ""},
	{`<a href="https://a.example/é">https://a.example/é</a> <a href="https://é.example/">https://é.example/</a>`, "https://a.example/é https://xn--9ca.example/", ""},
	{`<p>見て<a href="https://a.example/b">https://a.example/b</a>です</p>`, "見て https://a.example/b です", "="},

	{`<a href="https://a.example/tags/tea">#<b>TEA</b></a> #tea (<a href="https://a.example/known">Ada</a>) @ada`, "#TEA #tea (@ada) @ada", ""},
	{`#<a href="/t">3d-print</a> @<span><a href="https://a.example/known">ada</a></span> <a href="https://a.example/known">my friend</a>`, "#3dprint @ada my friend (@ada)", ""},
	{`<a class="mention" href="https://down.example/@eve">@eve</a>`, "@eve@down.example", `<p><a href="https://down.example/@eve" class="u-url mention" data-user="">@eve@down.example</a></p>`},
	{`#coffee #tea`, "#coffee #tea", `<p>#coffee <a href="https://own.example/tea" class="mention hashtag" rel="tag" data-tag="tea">#tea</a></p>`},
}

func TestHTMLKeepsItsMeaningAsTextAndAsMarkup(t *testing.T) {
	t.Parallel()
	for _, c := range conversions {
		if c[2] == "=" {
			c[2] = c[0]
		}
		s, markup, _ := convert(c[0], 1000)
		if markup = strings.ReplaceAll(markup, ` target="_blank" rel="nofollow noopener noreferrer"`, ""); s != c[1] || markup != c[2] {
			t.Errorf("%s\n got %q, %s\nwant %q, %s", c[0], s, markup, c[1], c[2])
		}
	}
}

func TestAProfilesMentionsAndHashtagsNeedNoDeclaration(t *testing.T) {
	t.Parallel()
	const source = `<a class="mention" href="https://a.example/@bob">@bob</a> <a rel="tag" href="/t">#tea</a> <a href="https://v.test/@clips">@clips</a>`
	if got := activitypub.Text(source, activitypub.TextOptions{}); got != "@bob@a.example #tea @clips (https://v.test/@clips)" {
		t.Errorf("got %q", got)
	}
}

func TestTheLineOfAQuoteIsTakenOutOfTheText(t *testing.T) {
	t.Parallel()
	const page, other = "https://q.example/@q/one", "https://q.example/2"
	link := `<a href="` + page + `">` + page + `</a>`
	for source, want := range map[string][2]string{
		`<p class="quote-inline">RE: ` + link + `</p><p>a</p>`:        {"a", "RE: " + page},
		`a<span class="quote-inline"><br><br>QT: ` + link + `</span>`: {"a", "RE: " + page},
		`<p><span>a<br><br>RE: </span>` + link + `</p>`:               {"a", "RE: " + page},
		`<p>RE: ` + page + `</p><p>a</p>`:                             {"a", "RE: " + page},
		`<p>a RE: ` + link + `<br>b</p>`:                              {"a\nb", "RE: " + page},
		`<p>a</p><p>` + link + `</p>`:                                 {"a", page},
		`a`:                                                           {"a", "https://q.example/1"},
		`see ` + link + ` first`:                                      {"see " + page + " first", ""},
		`RE: ` + other:                                                {"RE: " + other, "https://q.example/1"},
	} {
		if c := activitypub.Read(source, options); [2]string{c.Text(), c.QuoteLine} != want {
			t.Errorf("%s: got %q and %q, want %q", source, c.Text(), c.QuoteLine, want)
		}
	}
}

// attributes are left out of comparisons, because the parser sorts them.
var attributes = regexp.MustCompile(` [\w-]+="[^"]*"`)

// checkMarkup checks what must hold for any source.
func checkMarkup(t interface{ Fatalf(string, ...any) }, source string, limit int) {
	s, markup, entities := convert(source, limit)
	if len(s) > limit+1000 || len(markup) > 50<<10 || !utf8.ValidString(s+markup) ||
		strings.ContainsFunc(s+markup, func(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\t' || r == '\u202e' }) {
		t.Fatalf("%d and %d bytes: %.300q, %.300q", len(s), len(markup), s, markup)
	}
	chars, end := []rune(s), 0
	for _, e := range entities {
		if e.Start < end || e.End <= e.Start || e.End > len(chars) || e.Type == text.Link && !strings.HasSuffix(strings.ToLower(e.URL), strings.ToLower(string(chars[e.Start:e.End]))) ||
			e.Type == text.Tag && e.Tag != "tea" && e.Tag != "3dprint" || e.Type == text.Mention && e.User != "1" {
			t.Fatalf("%q has the entity %+v", s, e)
		}
		end = e.End
	}
	// A browser must find the elements as they are written, with nothing to repair.
	var rendered strings.Builder
	for _, n := range must(html.ParseFragment(strings.NewReader(markup), &html.Node{Type: html.ElementNode, Data: "div", DataAtom: atom.Div})) {
		_ = html.Render(&rendered, n)
		for _, d := range append(slices.Collect(n.Descendants()), n) {
			if d.Type == html.ElementNode && !isHarmless(d) {
				t.Fatalf("%s has the element %s %v", markup, d.Data, d.Attr)
			}
		}
	}
	if got := strings.ReplaceAll(rendered.String(), "<br/>", "<br>"); attributes.ReplaceAllString(got, "") != attributes.ReplaceAllString(markup, "") {
		t.Fatalf("%s\nis read as\n%s", markup, got)
	}
}

func isHarmless(n *html.Node) bool {
	has := func(list, word string) bool { return slices.Contains(strings.Fields(list), word) }
	return has("p br span a abbr del s pre blockquote code b strong u sub sup i em h1 h2 h3 h4 h5 ul ol li ruby rt rp", n.Data) &&
		!slices.ContainsFunc(n.Attr, func(a html.Attribute) bool {
			scheme, _, _ := strings.Cut(a.Val, ":")
			return !has("href cite rel target class lang title start reversed value data-user data-tag", a.Key) ||
				has("href cite", a.Key) && !has("http https dat dweb ipfs ipns ssb gopher xmpp magnet gemini", scheme)
		})
}

func TestAnyMixtureOfTagsBecomesHarmlessWellFormedAndBounded(t *testing.T) {
	t.Parallel()
	pieces := []string{"a", " ", "\n", "#tea", "#", "@", "@ada", "RE: ", "https://q.example/1", "b.com", "&lt;", "'", "<", `<img src="https://a.example/i">`, "<img alt=b.com src=http://c.com>"}
	for name := range strings.FieldsSeq("p br span a abbr del pre blockquote code b sub h1 h2 ul ol li ruby rt rp div table tr td hr math mi script svg q video") {
		pieces = append(pieces, "<"+name+">", "</"+name+">", "<"+name+` lang=en title=t class="invisible" onclick=a href="https://a.example/known" cite="javascript:a">`)
	}
	for _, href := range []string{"https://b.com/", "javascript:a", "gemini://a", "mailto:a", `https://a.example/?"`} {
		pieces = append(pieces, "<a href='"+href+"'>")
	}
	rapid.Check(t, func(t *rapid.T) {
		for range 20 {
			checkMarkup(t, strings.Join(rapid.SliceOfN(rapid.SampledFrom(pieces), 5, 60).Draw(t, "source"), ""), rapid.SampledFrom([]int{30, 24_000}).Draw(t, "limit"))
		}
	})
}

func TestLargeAndDeepSourcesAreCut(t *testing.T) {
	t.Parallel()
	var unclosed strings.Builder
	for i := range 500 {
		fmt.Fprintf(&unclosed, "<b id=%d>", i)
	}
	for start, piece := range map[string]string{
		"": "<blockquote>a", "<p>" + unclosed.String(): "<p>a", "<ol>": "<li>", " ": `<a href="/"></a>`, "<b>": "'", "<ul><li><blockquote><pre>": "a\n", "<pre>a": "\n\n\na", "<ul>": "<li><ul>", "<a href=/>": "<b>'</b>",
	} {
		checkMarkup(t, start+strings.Repeat(piece, 60_000/len(piece)), 24_000)
	}
	if s, _, _ := convert(strings.Repeat("<div>", 600)+"deep<script>a</script>", 100); s != "deep" {
		t.Errorf("got %q", s)
	}
	if s, markup, _ := convert(`<b>one two <a href="https://a.example/three">3</a></b>`, 30); s != "one two …" || markup != "<p><b>one two …</b></p>" {
		t.Errorf("got %q and %s", s, markup)
	}
}

func TestNoWordOfRealDocumentsIsLost(t *testing.T) {
	t.Parallel()
	dir := testenv.Data(t, "activitypub-samples")
	var visit func(v any, name string)
	visit = func(v any, name string) {
		switch v := v.(type) {
		case map[string]any:
			for name, member := range v {
				visit(member, name)
			}
		case []any:
			for _, item := range v {
				visit(item, name)
			}
		case string:
			if name == "content" || name == "summary" || name == "value" {
				checkMarkup(t, v, 24_000)
				checkWords(t, v)
			}
		}
	}
	for _, name := range slices.Concat(must(fs.Glob(os.DirFS(dir), "*/*/*.json")), must(fs.Glob(os.DirFS(dir), "*/*/*/*.json"))) {
		var document any
		if err := json.Unmarshal(must(os.ReadFile(dir+"/"+name)), &document); err != nil {
			t.Fatal(name, err)
		}
		visit(document, "")
	}
}

// checkWords checks that the text of a source has its words and the targets of its links.
func checkWords(t *testing.T, source string) {
	s := activitypub.Read(source, options).Text()
	for n := range must(html.Parse(strings.NewReader(source))).Descendants() {
		var want []string
		if n.Type == html.TextNode {
			want = strings.Fields(n.Data)
		}
		for _, a := range n.Attr {
			if a.Key == "href" && strings.HasPrefix(a.Val, "http") {
				want = append(want, a.Val)
			}
		}
		for _, word := range want {
			if !strings.Contains(s, word) {
				t.Errorf("%q lacks %q", s, word)
			}
		}
	}
}

func FuzzHTML(f *testing.F) {
	for _, c := range conversions {
		f.Add(c[0], uint16(1000))
	}
	f.Fuzz(func(t *testing.T, source string, limit uint16) { checkMarkup(t, source, int(limit)) })
}
