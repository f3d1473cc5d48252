// Command crossvet runs the analyzers of go vet on a module and its tests, for other platforms:
//
//	crossvet DIR OS/ARCH…
//
// `GOOS=darwin go vet ./...` first compiles every dependency, which takes minutes for each
// platform. crossvet only parses their declarations.
package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/analysis/checker"
	"golang.org/x/tools/go/analysis/suite/vet"
	"golang.org/x/tools/go/packages"
)

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: crossvet DIR OS/ARCH…")
		os.Exit(2)
	}
	for _, platform := range os.Args[2:] {
		if err := check(os.Args[1], platform); err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", platform, err)
			os.Exit(1)
		}
		fmt.Println(platform, "ok")
	}
}

func check(dir, platform string) error {
	ours, err := load(dir, platform)
	if err != nil {
		return err
	}
	var found []error
	for _, p := range ours {
		for _, e := range p.Errors {
			found = append(found, e)
		}
	}
	if len(found) > 0 {
		return errors.Join(found...)
	}
	graph, err := checker.Analyze(vet.Suite, ours, nil)
	if err != nil {
		return err
	}
	for _, action := range graph.Roots {
		found = append(found, action.Err)
		for _, d := range action.Diagnostics {
			found = append(found, fmt.Errorf("%s: %s", action.Package.Fset.Position(d.Pos), d.Message))
		}
	}
	return errors.Join(found...)
}

// load type-checks the packages of a module with the build settings of .ci/release, and all its tests.
func load(dir, platform string) ([]*packages.Package, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	goos, goarch, _ := strings.Cut(platform, "/")
	ours, err := packages.Load(&packages.Config{
		Mode: packages.LoadAllSyntax | packages.NeedModule, Dir: dir, Tests: true,
		Env:        append(os.Environ(), "GOOS="+goos, "GOARCH="+goarch, "CGO_ENABLED=0"),
		BuildFlags: []string{"-tags", "nodynamic,full"},
		ParseFile: func(fset *token.FileSet, name string, src []byte) (*ast.File, error) {
			if strings.HasPrefix(name, dir+string(filepath.Separator)) {
				return parser.ParseFile(fset, name, src, parser.ParseComments)
			}
			file, err := parser.ParseFile(fset, name, src, parser.SkipObjectResolution)
			if err == nil {
				dropBodies(file)
			}
			return file, err
		},
	}, "./...")
	// Dropping function bodies leaves unused imports in dependencies, which must not stop the analyzers.
	packages.Visit(ours, nil, func(p *packages.Package) { p.IllTyped = false })
	generated := func(p *packages.Package) bool { return strings.HasSuffix(p.ID, ".test") }
	return slices.DeleteFunc(ours, generated), err
}

// dropBodies replaces each function body with an infinite loop, which type-checks for any signature.
func dropBodies(file *ast.File) {
	for _, decl := range file.Decls {
		if f, ok := decl.(*ast.FuncDecl); ok && f.Body != nil {
			f.Body.List = []ast.Stmt{&ast.ForStmt{For: f.Body.Lbrace, Body: &ast.BlockStmt{Lbrace: f.Body.Lbrace, Rbrace: f.Body.Rbrace}}}
		}
	}
}
