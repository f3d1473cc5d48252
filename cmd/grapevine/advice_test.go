package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
)

// advisedCommand matches the commands that a message asks the user to run.
var advisedCommand = regexp.MustCompile("`grapevine ([^`]*)`")

// newParser returns the parser of the command line.
func newParser(t *testing.T) *kong.Kong {
	t.Helper()
	g := newGrammar()
	parser, err := kong.New(&g)
	if err != nil {
		t.Fatal(err)
	}
	return parser
}

// whyRejected returns why the program would reject a command as printed, or "" if it would run it.
// A command is rejected if it does not parse or lacks a secret that it needs.
func whyRejected(parser *kong.Kong, command string) string {
	parsed, err := parser.Parse(strings.Fields(command))
	if err != nil {
		return err.Error()
	}
	verb := parsed.Selected()
	if slices.Contains([]string{"status", "show", "locate", "doctor", "peers", "top", "bench", "node", "add"}, verb.Name) {
		return "" // the token is optional or not used
	}
	if verb.Name == "verify" && !verb.Target.FieldByName("Identity").IsZero() {
		return "" // that key opens the backup
	}
	needs := false
	for _, name := range []string{"Token", "SecretFile", "Data"} {
		field := verb.Target.FieldByName(name)
		if field.IsValid() && !field.IsZero() {
			return ""
		}
		needs = needs || field.IsValid()
	}
	if needs {
		return "it does not name the secret of the cluster"
	}
	return ""
}

// stringLiterals returns the string literals in a package's source, with X in place of inserted
// values.
func stringLiterals(t *testing.T, dir string) (out []string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%s: %d files, %v", dir, len(files), err)
	}
	verbs := regexp.MustCompile(`%(\[\d\])?[a-z]`)
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		source, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(source, func(n ast.Node) bool {
			e, ok := n.(ast.Expr)
			if !ok {
				return true
			}
			text, ok := textOf(e)
			if ok {
				out = append(out, verbs.ReplaceAllString(text, "X"))
			}
			return !ok
		})
	}
	return out
}

// textOf returns the text of a string literal, or of a concatenation with one.
func textOf(e ast.Expr) (string, bool) {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(e.Value)
		return text, err == nil && e.Kind == token.STRING
	case *ast.BinaryExpr:
		left, a := textOf(e.X)
		right, b := textOf(e.Y)
		if e.Op != token.ADD || !a && !b {
			return "", false
		}
		if !a {
			left = "X"
		}
		if !b {
			right = "X"
		}
		return left + right, true
	}
	return "", false
}

func TestEveryAdvisedCommandIsValid(t *testing.T) {
	t.Parallel()
	found := 0
	for _, dir := range []string{".", "../../node", "../../node/ops/operator", "../../node/ops/health"} {
		for _, text := range stringLiterals(t, dir) {
			for _, command := range advisedCommand.FindAllStringSubmatch(text, -1) {
				if strings.HasSuffix(command[1], "--help") {
					continue
				}
				found++
				if why := whyRejected(newParser(t), command[1]); why != "" { // a parser remembers its flags
					t.Errorf("%s: %s: %s", dir, command[0], why)
				}
			}
		}
	}
	if found < 20 {
		t.Errorf("%d commands were found", found)
	}
}

func TestAdviceKeepsClusterAndSecretFlags(t *testing.T) {
	t.Parallel()
	const do = "look with `grapevine top`, then `grapevine forget x --secret-file FILE`, or `grapevine leave --node URL`"
	for name, c := range map[string]struct {
		flags grammar
		as    operator
		known string // the secret file of the context
		want  string
	}{
		"nothing": {want: do},
		"a node": {flags: grammar{Node: "u"}, want: "look with `grapevine top --node u`, then " +
			"`grapevine forget x --secret-file FILE --node u`, or `grapevine leave --node URL`"},
		"a context": {flags: grammar{Context: "prod"}, known: "s", want: "look with `grapevine top --context prod`, " +
			"then `grapevine forget x --context prod`, or `grapevine leave --node URL`"},
		"a file": {as: operator{SecretFile: "s"}, known: "t", want: "look with `grapevine top --secret-file s`, then " +
			"`grapevine forget x --secret-file s`, or `grapevine leave --node URL`"},
		"a directory": {as: operator{Data: "d"}, want: "look with `grapevine top --data d`, then " +
			"`grapevine forget x --data d`, or `grapevine leave --node URL`"},
	} {
		asked := console{clusterFlags: c.flags.clusterFlags(), secret: c.known, operator: c.as}
		if got := asked.adaptAdvice(do); got != c.want {
			t.Errorf("%s was named: %s", name, got)
		}
		const local = "`grapevine node --data DIR`, `grapevine context add x` or `grapevine ring --help`"
		if got := asked.adaptAdvice(local); got != local {
			t.Errorf("%s was named, for commands that ask no node: %s", name, got)
		}
	}
}
