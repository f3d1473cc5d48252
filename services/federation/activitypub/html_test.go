package activitypub_test

import (
	"strings"
	"testing"
	"unicode"

	"grapevine/services/federation/activitypub"
)

var texts = map[string]string{
	"<p> a\n b </p><p>c<br>d<br/><br><br>e</p>":                          "a b\n\nc\nd\n\ne",
	"&lt;b&gt; &amp;amp; <b>bo</b>ld <del>not</del>":                     "<b> &amp; bold ~~not~~",
	"a<script>b</script><style>c</style><svg><svg></svg>d</svg><!--e-->": "a",
	"a\x00\x1b\u202eb": "ab",
	"<ol><li><p>a</p></li><li>b<ul><li>c</li></ul></li><li>d</ol>e": "1. a\n\n2. b\n• c\n3. d\n\ne",
	"<ul><li></li></ul>a":                     "•\n\na",
	"<blockquote><p>a<br>b</p></blockquote>c": "> a\n> b\n\nc",
	"<pre>a\n  b</pre>":                       "a\n  b",
	`a <img alt=":cork:"><img alt="b">`:       "a :cork:",
	`a<p class="quote-inline">RE: <a href="https://a.example/">b</a></p>`: "a",

	`<a href="https://a.example/long"><span>a.example/lo</span>…</a>.`: "https://a.example/long.",
	"<a href=\"https://a.example/\">two\nlines<br>more</a>":            "two lines more (https://a.example/)",
	`<a href="https://evil.example/">https://bank.example/</a>`:        "https://bank.example/ (https://evil.example/)",
	`<a href="https://bank.example@evil.example/">bank.example</a>`:    "https://evil.example/",
	`<a href="https://a.example/?b c"></a>`:                            "https://a.example/?b%20c",
	`<a href="javascript:a">b</a> <a href="/c">d</a>`:                  "b d",
	`見て<a href="https://a.example/b">a.example/b</a>です`:                "見て https://a.example/b です",
	`<a href="https://a.example/t">#<b>a</b></a><a href="/t">#b</a>`:   "#a #b",
	`<a href="https://a.example/@bob">@bob</a>`:                        "@bob@a.example",
	`<a href="https://a.example/u/bob">@bob@a.example</a>`:             "@bob@a.example",
	`<a href="https://a.example/login">@bob</a>`:                       "@bob (https://a.example/login)",
	`(<a href="https://a.example/known">Ada</a>)`:                      "(@ada)",

	"<p>a  b <br>   c</p> <p>d</p>":                         "a  b\n   c\n\nd",
	`<a href="https://a.example/é">https://a.example/é</a>`: "https://a.example/é",
	`<a href="https://é.example/">https://é.example/</a>`:   "https://%C3%A9.example/",
}

var options = activitypub.TextOptions{HasQuote: true, Mention: func(href, _ string) string {
	return map[string]string{"https://a.example/known": "@ada"}[href]
}}

func TestHTMLBecomesTextThatShowsWhereItsLinksLead(t *testing.T) {
	t.Parallel()
	for html, want := range texts {
		if got := activitypub.Text(html, options); got != want {
			t.Errorf("%s: got %q, want %q", html, got, want)
		}
	}
}

func FuzzText(f *testing.F) {
	for html := range texts {
		f.Add(html)
	}
	f.Fuzz(func(t *testing.T, html string) {
		got := activitypub.Text(html, options)
		if len(got) > 6*len(html) || strings.ContainsFunc(got, func(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\t' || r == '\u202e' }) {
			t.Errorf("got %q", got)
		}
	})
}
