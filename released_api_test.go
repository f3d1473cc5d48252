package grapevine_test

import (
	"archive/zip"
	"bytes"
	"go/types"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/exp/apidiff"

	"grapevine/testnet/testenv"
)

// lastRelease is the commit with which the public packages are compared.
const lastRelease = "8d914d9f"

func TestProgramsWrittenForTheLastReleaseStillCompile(t *testing.T) {
	t.Parallel()
	git := testenv.Program(t, "git")
	archive, err := exec.CommandContext(t.Context(), git, "archive", "--format=zip", "-0", lastRelease).Output()
	if err != nil {
		t.Skipf("this clone lacks the release %s (%v); run git fetch --unshallow", lastRelease, err)
	}
	released := newLoader(testenv.Must(zip.NewReader(bytes.NewReader(archive), int64(len(archive)))))
	current := newLoader(os.DirFS("."))
	for _, dir := range publicPackages {
		for _, change := range breakingChanges(t, released, current, dir) {
			t.Errorf("%s: %s; keep what was released, and add beside it", dir, change)
		}
	}
}

func TestBreakingChangesAreFound(t *testing.T) {
	t.Parallel()
	const (
		public = `package public
			import ("grapevine/inner"; "time")
			type Mail struct{ To string }
			type Item = inner.Item
			func Wait(time.Duration)`
		inner = `package inner
			type Item struct{ Size int }
			func (*Item) Grow(by int)
			type Hidden struct{ Secret int }`
	)
	edited := func(from, to string) loader {
		return newLoader(fstest.MapFS{
			"public/p.go": {Data: []byte(strings.Replace(public, from, to, 1))},
			"inner/p.go":  {Data: []byte(strings.Replace(inner, from, to, 1))},
		})
	}
	for _, c := range []struct{ from, to, want string }{
		{"To string", "To, From string", ""},
		{"Secret int", "", ""},
		{"func Wait", "func Await", "Wait: removed"},
		{"To string", "To string; Values map[int]int", "Mail: old is comparable, new is not"},
		{"time.Duration", "time.Time", "Wait: changed from func(time.Duration) to func(time.Time)"},
		{"Size int", "Size int64", "Item.Size: changed from int to int64"},
		{"by int", "", "(*Item).Grow: changed from func(int) to func()"},
	} {
		got := breakingChanges(t, edited("", ""), edited(c.from, c.to), "public")
		if strings.Join(got, "\n") != c.want {
			t.Errorf("%q becomes %q: got %q, want %q", c.from, c.to, got, c.want)
		}
	}
}

// breakingChanges returns the incompatible changes that apidiff finds in a package. apidiff does not
// look behind an alias, so the packages that declare the exposed types are compared too, for those types.
func breakingChanges(t *testing.T, released, current loader, dir string) (found []string) {
	t.Helper()
	public := released.load(t, dir)
	exposed := map[*types.TypeName]bool{}
	for _, obj := range exported(public) {
		collectTypes(obj.Type(), exposed)
	}
	exposedNames := map[*types.Package][]string{public: nil}
	for typ := range exposed {
		exposedNames[typ.Pkg()] = append(exposedNames[typ.Pkg()], typ.Name())
	}
	subject := regexp.MustCompile(`\w+`) // a message begins with T, T.Field or (*T).Method
	for pkg, names := range exposedNames {
		for _, change := range apidiff.Changes(pkg, current.load(t, strings.TrimPrefix(pkg.Path(), module))).Changes {
			isVisible := pkg == public || slices.Contains(names, subject.FindString(change.Message))
			if isVisible && !change.Compatible {
				found = append(found, change.Message)
			}
		}
	}
	slices.Sort(found)
	return found
}
