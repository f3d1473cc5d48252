package main

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"go/constant"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"grapevine/testnet/testenv"

	"golang.org/x/text/language"
	"golang.org/x/text/message"
)

// limitPackages has the packages whose limits users meet, each with its heading. Without one, each
// file is a section.
var limitPackages = [][2]string{
	{"services/social", ""},
	{"services/feeds/live", "Live streams"},
	{"services/integrations/changes", "Change feed"},
	{"services/integrations/objects", "Multipart uploads"},
	{"node/httpapi", "Requests"},
	{"node/config", "Node settings"},
}

var limitName = regexp.MustCompile(`^(Max|Min)[A-Z]`)

// writeLimits lists the exported constants that are named Max… or Min…, or are in a group whose
// comment begins with "Limits".
func writeLimits(t *testing.T, page *markdown) {
	page.paragraph("These are fixed, and named as in the source. Others are [settings](settings.md). `/docs` on any node has the limits of each\n" +
		"parameter. See also the limits on [wrong passwords](../sign-ups.md#login-rate-limits) and [other servers](../federation.md#limits).")
	standard := importer.ForCompiler(token.NewFileSet(), "gc", testenv.OpenCompiled)
	source := sourceImporter{token.NewFileSet(), standard, map[string]*types.Package{}, map[string][]*ast.File{}}
	var section, intro string
	for _, p := range limitPackages {
		pkg, err := source.Import("grapevine/" + p[0])
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range source.files[p[0]] {
			topic := strings.TrimSuffix(filepath.Base(source.positions.File(file.Pos()).Name()), ".go")
			title := cmp.Or(p[1], strings.ToUpper(topic[:1])+topic[1:])
			for _, l := range limitsIn(file) {
				if title != section {
					page.paragraph("## " + title)
				}
				if title != section || l.group != intro {
					if section, intro = title, l.group; intro != "" {
						page.paragraph(asProse(intro))
					}
					page.table("Limit", "Value", "Meaning")
				}
				page.row(asCode(l.name), limitValue(t, pkg.Scope().Lookup(l.name).(*types.Const)), asProse(l.comment))
			}
		}
	}
}

// declaredLimit is a constant, with its comment and the first paragraph of its group's.
type declaredLimit struct{ name, comment, group string }

func limitsIn(file *ast.File) (all []declaredLimit) {
	for _, d := range file.Decls {
		decl, ok := d.(*ast.GenDecl)
		if !ok || decl.Tok != token.CONST {
			continue
		}
		for _, s := range decl.Specs {
			spec := s.(*ast.ValueSpec)
			group, _, _ := strings.Cut(decl.Doc.Text(), "\n\n")
			comment := spec.Doc.Text() + spec.Comment.Text()
			if !decl.Lparen.IsValid() {
				group, comment = "", decl.Doc.Text()+comment
			}
			for _, name := range spec.Names {
				isLimit := limitName.MatchString(name.Name) || name.IsExported() && strings.HasPrefix(group, "Limits")
				if isLimit {
					all = append(all, declaredLimit{name.Name, strings.TrimPrefix(comment, name.Name+" is "), group})
				}
			}
		}
	}
	return all
}

func limitValue(t *testing.T, c *types.Const) string {
	const day = int64(24 * time.Hour)
	n, ok := constant.Int64Val(constant.ToInt(c.Val()))
	if !ok {
		t.Fatalf("the value of %s is not a known integer", c.Name())
	}
	switch {
	case c.Type().String() != "time.Duration":
		return message.NewPrinter(language.English).Sprint(n)
	case n > day && n%day == 0:
		return fmt.Sprint(n/day, " days")
	}
	return strings.Replace(time.Duration(n).String(), "h0m0s", " hours", 1)
}

// sourceImporter evaluates the constants of this module. They need no other package than time, so
// it loads no other, and ignores the type errors that follow.
type sourceImporter struct {
	positions *token.FileSet
	standard  types.Importer
	packages  map[string]*types.Package // by directory, like files
	files     map[string][]*ast.File
}

func (s sourceImporter) Import(path string) (*types.Package, error) {
	dir, isOwn := strings.CutPrefix(path, "grapevine/")
	switch {
	case path == "time":
		return s.standard.Import(path)
	case !isOwn:
		return nil, errors.ErrUnsupported
	case s.packages[dir] != nil:
		return s.packages[dir], nil
	}
	entries, err := os.ReadDir(filepath.Join("../..", dir))
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), ".go") && !strings.HasSuffix(e.Name(), "_test.go") {
			file, err := parser.ParseFile(s.positions, filepath.Join("../..", dir, e.Name()), nil, parser.ParseComments|parser.SkipObjectResolution)
			if err != nil {
				return nil, err
			}
			s.files[dir] = append(s.files[dir], file)
		}
	}
	checker := types.Config{Importer: s, IgnoreFuncBodies: true, Error: func(error) {}}
	s.packages[dir], _ = checker.Check(path, s.positions, s.files[dir], nil)
	return s.packages[dir], nil
}
