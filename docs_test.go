package grapevine_test

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

var (
	codeBlock  = regexp.MustCompile("(?ms)^```.*?^```$")
	codeSpan   = regexp.MustCompile("`[^`]*`")
	linkTarget = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading    = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInSlug  = regexp.MustCompile(`[^\pL\pN_ -]`)
)

// anchors returns the fragments that GitHub generates for the headings of a page.
func anchors(page []byte) []string {
	var all []string
	for _, m := range heading.FindAllSubmatch(codeBlock.ReplaceAll(page, nil), -1) {
		slug := notInSlug.ReplaceAllString(strings.ToLower(string(m[1])), "")
		all = append(all, strings.ReplaceAll(slug, " ", "-"))
	}
	return all
}

// resolves reports whether a relative link on a page leads to a file, and to a heading if it
// names one.
func resolves(tree fs.FS, page, link string) bool {
	file, anchor, _ := strings.Cut(link, "#")
	if file != "" {
		page = path.Join(path.Dir(page), file)
	}
	if anchor == "" {
		_, err := fs.Stat(tree, page)
		return err == nil
	}
	text, err := fs.ReadFile(tree, page)
	return err == nil && slices.Contains(anchors(text), anchor)
}

// brokenLinks checks the relative links of all Markdown files.
func brokenLinks(t *testing.T, tree fs.FS) []string {
	t.Helper()
	var broken []string
	err := fs.WalkDir(tree, ".", func(page string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && (page == ".git" || page == "dist" || d.Name() == "node_modules") {
			return fs.SkipDir
		}
		if err != nil || path.Ext(page) != ".md" {
			return err
		}
		text, err := fs.ReadFile(tree, page)
		prose := codeSpan.ReplaceAll(codeBlock.ReplaceAll(text, nil), nil)
		for _, m := range linkTarget.FindAllSubmatch(prose, -1) {
			if link := string(m[1]); !strings.Contains(link, "://") && !resolves(tree, page, link) {
				broken = append(broken, page+": "+link)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return broken
}

func TestEveryLinkInTheDocsResolves(t *testing.T) {
	for _, link := range brokenLinks(t, os.DirFS(".")) {
		t.Errorf("broken link in %s", link)
	}
}

func TestBrokenLinksAreFound(t *testing.T) {
	got := brokenLinks(t, fstest.MapFS{
		"a.md":      {Data: []byte("[1](docs/b.md#one-two) [2](docs/b.md#comment) ![3](c.png) `[4](d)` [5](https://example.org)")},
		"docs/b.md": {Data: []byte("## One, `two`\n```\n# comment\n```\n[6](../a.md) [7](#one-two) [8](a.md)")},
	})
	if want := []string{"a.md: docs/b.md#comment", "a.md: c.png", "docs/b.md: a.md"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheReadmeLinksToEveryPage(t *testing.T) {
	readme, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	pages, err := fs.Glob(os.DirFS("."), "docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range pages {
		if !strings.Contains(string(readme), "]("+page+")") {
			t.Errorf("README.md does not link to %s", page)
		}
	}
}
