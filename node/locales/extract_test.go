package locales_test

import (
	"bytes"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"text/template/parse"

	"golang.org/x/net/html"

	"grapevine/node/locales"
	"grapevine/services/social"
)

var update = flag.Bool("update", false, "write server.pot")

func TestTheCommittedTemplateIsCurrent(t *testing.T) {
	t.Parallel()
	x := extract(t, os.DirFS(".."))
	for _, scope := range social.AllScopes() {
		x.add("../services/social/scope.go", message{context: locales.ScopeContext, id: scope.Meaning()})
	}
	for _, problem := range x.problems {
		t.Error(problem)
	}
	if *update {
		if err := os.WriteFile("server.pot", x.template(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if committed, _ := os.ReadFile("server.pot"); !bytes.Equal(committed, x.template()) {
		t.Error("server.pot does not have the messages of the code; run go generate ./node/locales")
	}
}

func TestTextThatBypassesTheCatalogueIsFound(t *testing.T) {
	t.Parallel()
	const user = "package p\nimport _ \"grapevine/node/locales\"\n"
	for _, c := range []struct{ file, source, want string }{
		{"templates/a.html", `<p>{{if .}}Hello{{end}}</p>`, `"Hello" is not translated`},
		{"a.html", `{{define "x"}}<img alt="A cat">{{end}}`, `"A cat" is not translated`},
		{"a.html", `<img alt="{{or .Description "Image"}}">`, `"Image" is not translated`},
		{"a.html", `{{t .Title}}`, "must be a string literal"},
		{"templates/a.txt", `Dear {{.Name}}`, `"Dear" is not translated`},
		{"a.go", user + `var _ = l.T("Hello " + name)`, "must be a string literal"},
		{"a.html", `<style>p { color: red }</style><p class="note" title="{{t "Yes"}}">@{{.Name}} · {{template "icon" "pin"}}</p>`, ""},
	} {
		x := extract(t, fstest.MapFS{"p/p.go": {Data: []byte(user)}, "p/" + c.file: {Data: []byte(c.source)}})
		if got := strings.Join(x.problems, "\n"); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", c.source, got, c.want)
		}
	}
}

type message struct{ context, id, plural string }

// extraction collects the messages of Go files and templates, in the order in which they occur.
type extraction struct {
	messages []message
	files    map[message][]string
	problems []string
}

// extract reads this package and those that import it, with their templates.
func extract(t *testing.T, tree fs.FS) *extraction {
	t.Helper()
	sources, packages := map[string][]byte{}, map[string]bool{"locales": true}
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case entry.IsDir() && (entry.Name() == "node_modules" || entry.Name() == "testdata"):
			err = fs.SkipDir
		case slices.Contains([]string{".go", ".html", ".txt"}, path.Ext(name)) && !strings.HasSuffix(name, "_test.go"):
			if sources[name], err = fs.ReadFile(tree, name); bytes.Contains(sources[name], []byte(`"grapevine/node/locales"`)) {
				packages[path.Dir(name)] = true
			}
		}
		return err
	})
	x := &extraction{files: map[message][]string{}}
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		switch {
		case err != nil || !packages[strings.TrimSuffix(path.Dir(name), "/templates")]:
		case path.Ext(name) == ".go":
			err = x.readGo(name, sources[name])
		default:
			err = x.readTemplate(name, sources[name])
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return x
}

func (x *extraction) add(file string, m message) {
	if x.files[m] == nil {
		x.messages = append(x.messages, m)
	}
	if !slices.Contains(x.files[m], file) {
		x.files[m] = append(x.files[m], file)
	}
}

// call adds the message of a call, if it translates. literals has "" for the other arguments.
func (x *extraction) call(file, function string, literals []string) {
	at := func(i int) string {
		if i >= len(literals) || literals[i] == "" {
			x.problems = append(x.problems, fmt.Sprintf("%s: the message of %s must be a string literal; use {placeholders}", file, function))
			return ""
		}
		return literals[i]
	}
	switch function {
	case "T", "t":
		x.add(file, message{id: at(0)})
	case "TC", "tc":
		x.add(file, message{context: at(0), id: at(1)})
	case "Plural", "plural":
		x.add(file, message{id: at(1), plural: at(2)})
	}
}

func (x *extraction) readGo(file string, source []byte) error {
	tree, err := parser.ParseFile(token.NewFileSet(), file, source, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	for node := range ast.Preorder(tree) {
		call, isCall := node.(*ast.CallExpr)
		if !isCall {
			continue
		}
		literals := make([]string, len(call.Args))
		for i, argument := range call.Args {
			if literal, ok := argument.(*ast.BasicLit); ok {
				literals[i], _ = strconv.Unquote(literal.Value)
			}
		}
		if method, ok := call.Fun.(*ast.SelectorExpr); ok && method.Sel.IsExported() {
			x.call(file, method.Sel.Name, literals)
		}
	}
	return nil
}

func (x *extraction) readTemplate(file string, source []byte) error {
	tree, defined := parse.New(file), map[string]*parse.Tree{}
	tree.Mode = parse.SkipFuncCheck
	if _, err := tree.Parse(string(source), "", "", defined); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(defined)) {
		for _, text := range shownText(x.walk(file, defined[name].Root)) {
			x.problems = append(x.problems, fmt.Sprintf("%s: %q is not translated; pass it to t", file, text))
		}
	}
	return nil
}

// walk adds the messages below a node, and returns what all its branches write untranslated.
func (x *extraction) walk(file string, node parse.Node) (written string) {
	branch := func(b parse.BranchNode) string {
		x.walk(file, b.Pipe)
		return x.walk(file, b.List) + x.walk(file, b.ElseList)
	}
	switch n := node.(type) {
	case *parse.TextNode:
		return string(n.Text)
	case *parse.StringNode:
		return n.Text
	case *parse.ActionNode:
		return " " + x.walk(file, n.Pipe)
	case *parse.TemplateNode:
		x.walk(file, n.Pipe)
	case *parse.IfNode:
		return branch(n.BranchNode)
	case *parse.RangeNode:
		return branch(n.BranchNode)
	case *parse.WithNode:
		return branch(n.BranchNode)
	case *parse.ListNode:
		for i := 0; n != nil && i < len(n.Nodes); i++ {
			written += x.walk(file, n.Nodes[i])
		}
	case *parse.PipeNode:
		for i := 0; n != nil && i < len(n.Cmds); i++ {
			written += x.command(file, n.Cmds[i].Args)
		}
	}
	return written
}

func (x *extraction) command(file string, words []parse.Node) (written string) {
	literals := make([]string, len(words))
	for i, word := range words {
		written += x.walk(file, word)
		if literal, ok := word.(*parse.StringNode); ok {
			literals[i] = literal.Text
		}
	}
	function := words[0].String()
	x.call(file, function, literals[1:])
	if len(words) > 1 && !slices.Contains([]string{"or", "and", "print", "printf"}, function) { // others do not return their arguments
		return ""
	}
	return written
}

var (
	word       = regexp.MustCompile(`\pL{2}`)
	attributes = regexp.MustCompile(`^([\w-]+="[^"]*" ?)+$`) // a template may be a part of a tag
)

// shownText returns the words in HTML that readers see or hear.
func shownText(markup string) (all []string) {
	add := func(text string) {
		if text = strings.TrimSpace(text); word.MatchString(text) && !attributes.MatchString(text) {
			all = append(all, text)
		}
	}
	var previous html.Token
	for tokens := html.NewTokenizer(strings.NewReader(markup)); tokens.Next() != html.ErrorToken; {
		current := tokens.Token()
		isCode := previous.Type == html.StartTagToken && slices.Contains([]string{"script", "style", "noscript"}, previous.Data)
		isExempt := slices.Contains(previous.Attr, html.Attribute{Key: "translate", Val: "no"})
		if current.Type == html.TextToken && !isCode && !isExempt {
			add(current.Data)
		}
		for _, a := range current.Attr {
			if slices.Contains([]string{"alt", "title", "placeholder", "aria-label", "aria-description"}, a.Key) {
				add(a.Val)
			}
		}
		previous = current
	}
	return all
}

// template returns server.pot.
func (x *extraction) template() []byte {
	pot := []byte(`# The messages of Grapevine's public pages, consent page and emails. Generated by go generate.
msgid ""
msgstr ""
"Project-Id-Version: Grapevine\n"
"MIME-Version: 1.0\n"
"Content-Type: text/plain; charset=utf-8\n"
"Content-Transfer-Encoding: 8bit\n"
`)
	for _, m := range x.messages {
		pot = fmt.Appendf(pot, "\n#: %s\n", strings.Join(x.files[m], " "))
		if m.context != "" {
			pot = fmt.Appendf(pot, "msgctxt %q\n", m.context)
		}
		if pot = fmt.Appendf(pot, "msgid %q\n", m.id); m.plural == "" {
			pot = append(pot, "msgstr \"\"\n"...)
		} else {
			pot = fmt.Appendf(pot, "msgid_plural %q\nmsgstr[0] \"\"\nmsgstr[1] \"\"\n", m.plural)
		}
	}
	return pot
}
