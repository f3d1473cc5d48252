package grapevine_test

import (
	"errors"
	"go/ast"
	"go/constant"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"grapevine/testnet/testenv"
)

// publicPackages are the packages that other programs may import.
var publicPackages = []string{"node/client", "services/social", "crdt", "crdt/causal", "crdt/hlc", "store/ring"}

func TestPublicPackagesNameEveryTypeTheyExpose(t *testing.T) {
	t.Parallel()
	tree := newLoader(os.DirFS("."))
	for _, dir := range publicPackages {
		for _, name := range missingAliases(tree.load(t, dir)) {
			t.Errorf("%s exposes %s: add an alias for it, so that programs need not import its package", dir, name)
		}
	}
}

func TestTheClientHasEveryNameThatTheManualShows(t *testing.T) {
	t.Parallel()
	client, shown := newLoader(os.DirFS(".")).load(t, "node/client"), 0
	for _, page := range testenv.Must(filepath.Glob("docs/*.md")) {
		for _, name := range regexp.MustCompile(`\bclient\.([A-Z]\w*)`).FindAllSubmatch(testenv.Must(os.ReadFile(page)), -1) {
			if shown++; client.Scope().Lookup(string(name[1])) == nil {
				t.Errorf("%s shows %s, which programs that follow it need", page, name[0])
			}
		}
	}
	if shown == 0 {
		t.Error("the manual shows no name")
	}
}

func TestMissingAliasesAreFound(t *testing.T) {
	t.Parallel()
	tree := newLoader(fstest.MapFS{
		"public/p.go": {Data: []byte(`package public
			import ("grapevine/inner"; "iter"; "time")
			type Outer = inner.Outer
			const Red = inner.Red
			func All(time.Time) iter.Seq[*inner.Item]`)},
		"inner/p.go": {Data: []byte(`package inner
			type (Outer struct{ Colors map[string][]Color; hidden Hidden }; Color int; Item int; Result int; Hidden int)
			const (Red Color = iota; Blue)
			func (*Outer) Get() Result`)},
	})
	want := []string{"inner.Blue", "inner.Color", "inner.Item", "inner.Result"}
	if got := missingAliases(tree.load(t, "public")); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// missingAliases returns the types of this module that a package exposes without having a name for
// them, and likewise the constants of exposed types.
func missingAliases(pkg *types.Package) (missing []string) {
	own := exported(pkg)
	exposed := map[*types.TypeName]bool{}
	for _, obj := range own {
		collectTypes(obj.Type(), exposed)
	}
	for typ := range exposed {
		if typ.Pkg() == pkg {
			continue
		}
		for _, obj := range exported(typ.Pkg()) {
			_, isConst := obj.(*types.Const)
			needed := obj == typ || isConst && types.Identical(obj.Type(), typ.Type())
			if needed && !slices.ContainsFunc(own, func(alias types.Object) bool { return isAlias(alias, obj) }) {
				missing = append(missing, typ.Pkg().Name()+"."+obj.Name())
			}
		}
	}
	slices.Sort(missing)
	return missing
}

// isAlias reports whether alias is another name of a type or a constant.
func isAlias(alias, of types.Object) bool {
	switch alias := alias.(type) {
	case *types.TypeName:
		named, ok := types.Unalias(alias.Type()).(*types.Named)
		return ok && named.Obj() == of
	case *types.Const:
		c, ok := of.(*types.Const)
		return ok && types.Identical(alias.Type(), c.Type()) && constant.Compare(alias.Val(), token.EQL, c.Val())
	}
	return false
}

// collectTypes adds the named types of this module that can be reached from t to found.
func collectTypes(t types.Type, found map[*types.TypeName]bool) {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		for arg := range t.TypeArgs().Types() {
			collectTypes(arg, found)
		}
		if obj := t.Obj(); obj.Pkg() != nil && strings.HasPrefix(obj.Pkg().Path(), module) && !found[obj] {
			found[obj] = true
			collectTypes(t.Underlying(), found)
			for _, m := range members(t) {
				collectTypes(m.Type(), found)
			}
		}
	case *types.Struct, *types.Interface:
		for _, m := range members(t) {
			collectTypes(m.Type(), found)
		}
	case *types.Signature:
		collectTypes(t.Params(), found)
		collectTypes(t.Results(), found)
	case *types.Tuple:
		for v := range t.Variables() {
			collectTypes(v.Type(), found)
		}
	case *types.Map:
		collectTypes(t.Key(), found)
		collectTypes(t.Elem(), found)
	case interface{ Elem() types.Type }:
		collectTypes(t.Elem(), found)
	}
}

// members returns the exported fields and methods of a type, including promoted ones.
func members(t types.Type) (all []types.Object) {
	if s, ok := t.Underlying().(*types.Struct); ok {
		for f := range s.Fields() {
			all = append(all, f)
			if f.Embedded() {
				all = append(all, members(f.Type())...)
			}
		}
	}
	for _, receiver := range []types.Type{t, types.NewPointer(t)} {
		for m := range types.NewMethodSet(receiver).Methods() {
			all = append(all, m.Obj())
		}
	}
	return slices.DeleteFunc(all, func(m types.Object) bool { return !m.Exported() })
}

func exported(pkg *types.Package) (all []types.Object) {
	for _, name := range pkg.Scope().Names() {
		if token.IsExported(name) {
			all = append(all, pkg.Scope().Lookup(name))
		}
	}
	return all
}

// loader type-checks the declarations of this module's packages. To be fast, it leaves other
// modules unresolved.
type loader struct {
	tree     fs.FS
	packages map[string]*types.Package
	standard types.Importer
}

func newLoader(tree fs.FS) loader {
	return loader{tree, map[string]*types.Package{}, importer.ForCompiler(token.NewFileSet(), "gc", testenv.OpenCompiled)}
}

func (l loader) load(t *testing.T, dir string) *types.Package {
	t.Helper()
	pkg, err := l.Import(module + dir)
	if err != nil {
		t.Fatal(err)
	}
	return pkg
}

// Import implements types.Importer.
func (l loader) Import(path string) (pkg *types.Package, err error) {
	dir, ours := strings.CutPrefix(path, module)
	switch {
	case l.packages[path] != nil:
		return l.packages[path], nil
	case ours:
		pkg, err = l.check(dir)
	case !strings.Contains(path, "."):
		pkg, err = l.standard.Import(path)
	default:
		err = errors.ErrUnsupported
	}
	l.packages[path] = pkg
	return pkg, err
}

func (l loader) check(dir string) (*types.Package, error) {
	entries, err := fs.ReadDir(l.tree, dir)
	if err != nil {
		return nil, err
	}
	fset := token.NewFileSet()
	var files []*ast.File
	for _, e := range entries {
		if !strings.HasSuffix(e.Name(), ".go") || strings.HasSuffix(e.Name(), "_test.go") {
			continue
		}
		text, err := fs.ReadFile(l.tree, dir+"/"+e.Name())
		if err != nil {
			return nil, err
		}
		file, err := parser.ParseFile(fset, e.Name(), text, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	config := types.Config{Importer: l, IgnoreFuncBodies: true, Error: func(error) {}}
	pkg, _ := config.Check(module+dir, fset, files, nil) // unresolved imports are errors
	return pkg, nil
}
