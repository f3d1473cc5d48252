// Command notices prints the third-party licence notices for a built grapevine binary. Run it
// from the root of the repository:
//
//	go run ./.ci/notices BINARY
//
// It collects the licence files of the Go distribution and of every linked package, for the
// binary's own platform and build tags. It fails if a module has no licence file.
package main

import (
	"bytes"
	"debug/buildinfo"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// preamble holds the notices that the modules' licence files do not cover.
//
//go:embed preamble.txt
var preamble string

// heic is the module with the LGPL decoders. The preamble describes this version of it.
const heic, heicVersion = "github.com/gen2brain/heic", "v0.4.5"

// The third-party code in the repository: uplot, whose first comment is its licence, and the npm packages
// in the console's bundle, whose build lists theirs.
const (
	uplot          = "node/front/console/assets/uplot.js"
	bundleLicences = "node/front/console/bundle/licenses.txt"
)

var licenceFile = regexp.MustCompile(`^(LICEN[CS]E|UNLICENSE|COPYING|COPYRIGHT|NOTICE|PATENTS)([-_.].*)?$|^(?i:licen[cs]e(\.md|\.txt)?)$`)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: go run ./.ci/notices BINARY")
		os.Exit(2)
	}
	if err := run(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "notices:", err)
		os.Exit(1)
	}
}

func run(binary string) error {
	info, err := buildinfo.ReadFile(binary)
	if err != nil {
		return err
	}
	modules, err := linked(info)
	if err != nil {
		return err
	}
	if m := modules[heic]; m != nil {
		if m.version != heicVersion {
			return fmt.Errorf("%s is now %s: check the library versions in preamble.txt, then update heicVersion", heic, m.version)
		}
		m.extra = []string{"lib/Makefile", "lib/heif.c"} // the changes to the LGPL libraries
	}
	goroot, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		return fmt.Errorf("go env: %w", err)
	}
	modules["Go runtime and standard library"] = &module{
		version: info.GoVersion, root: strings.TrimSpace(string(goroot)), dirs: map[string]bool{".": true},
	}

	var all notices
	for _, name := range slices.Sorted(maps.Keys(modules)) {
		if err := modules[name].addTo(&all, name); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	script, err := os.ReadFile(uplot)
	if err != nil {
		return err
	}
	licence, _, _ := strings.Cut(strings.TrimPrefix(string(script), "/*! "), "*/")
	all.add("uPlot, in the web console", licence)
	bundled, err := os.ReadFile(bundleLicences)
	if err != nil {
		return err
	}
	all.add("npm packages, in the web console", string(bundled))

	_, err = fmt.Print(preamble, all.String())
	return err
}

// module is a third-party module, with the directories that contribute to the binary.
type module struct {
	version, root string
	dirs          map[string]bool // relative to root
	extra         []string        // files to include besides the licences
}

// linked returns the modules of a binary by path.
func linked(info *buildinfo.BuildInfo) (map[string]*module, error) {
	list := exec.Command("go", "list", "-deps", "-json=ImportPath,Module,EmbedFiles")
	list.Env, list.Stderr = os.Environ(), os.Stderr
	for _, s := range info.Settings {
		switch s.Key {
		case "GOOS", "GOARCH", "CGO_ENABLED":
			list.Env = append(list.Env, s.Key+"="+s.Value)
		case "-tags":
			list.Args = append(list.Args, "-tags="+s.Value)
		}
	}
	list.Args = append(list.Args, info.Path)
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	modules := map[string]*module{}
	for packages := json.NewDecoder(bytes.NewReader(out)); packages.More(); {
		var p struct {
			ImportPath string
			EmbedFiles []string
			Module     struct{ Path, Version, Dir string }
		}
		if err := packages.Decode(&p); err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		if p.Module.Version == "" { // the standard library, or Grapevine itself
			continue
		}
		m := modules[p.Module.Path]
		if m == nil {
			m = &module{version: p.Module.Version, root: p.Module.Dir, dirs: map[string]bool{".": true}}
			modules[p.Module.Path] = m
		}
		dir := path.Clean("." + strings.TrimPrefix(p.ImportPath, p.Module.Path))
		m.use(dir)
		for _, file := range p.EmbedFiles {
			m.use(path.Dir(path.Join(dir, file)))
		}
	}
	return modules, nil
}

// use marks a directory and its parents, whose licences also apply to it.
func (m *module) use(dir string) {
	for ; dir != "."; dir = path.Dir(dir) {
		m.dirs[dir] = true
	}
}

// addTo adds the licence files of the module to the notices.
func (m *module) addTo(all *notices, name string) error {
	var files []string
	for _, dir := range slices.Sorted(maps.Keys(m.dirs)) {
		entries, err := os.ReadDir(filepath.Join(m.root, dir))
		if err != nil {
			return err
		}
		for _, e := range entries {
			if !e.IsDir() && licenceFile.MatchString(e.Name()) {
				files = append(files, path.Join(dir, e.Name()))
			}
		}
	}
	if len(files) == 0 {
		return errors.New("no licence file; check its terms before you release it")
	}
	for _, file := range append(files, m.extra...) {
		text, err := os.ReadFile(filepath.Join(m.root, file))
		if err != nil {
			return err
		}
		all.add(fmt.Sprintf("%s %s (%s)", name, m.version, file), string(text))
	}
	return nil
}

// notices lists each distinct text once, under the names of everything that it covers.
type notices []notice

type notice struct {
	names []string
	text  string
}

func (all *notices) add(name, text string) {
	text = strings.Trim(text, "\n")
	i := slices.IndexFunc(*all, func(n notice) bool { return n.text == text })
	if i < 0 {
		i, *all = len(*all), append(*all, notice{text: text})
	}
	(*all)[i].names = append((*all)[i].names, name)
}

func (all *notices) String() string {
	var b strings.Builder
	rule := strings.Repeat("=", 80)
	for _, n := range *all {
		fmt.Fprintf(&b, "\n%s\n%s\n%[1]s\n\n%[3]s\n", rule, strings.Join(n.names, "\n"), n.text)
	}
	return b.String()
}
