package cluster

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"grapevine/testnet/internal/progress"
)

// Program is the package of the node program, for Build.
const Program = "cmd/grapevine"

// Build builds a command of this module to the absolute path binary, and shows its progress on log. It needs go on
// the PATH and a working directory in the repository.
func Build(ctx context.Context, command, binary string, log *os.File) error {
	begun, path := time.Now(), "grapevine/"+command
	list := exec.CommandContext(ctx, "go", "list", "-deps", "-f", "{{if .Stale}}{{.ImportPath}}{{end}}", path)
	list.Stderr = log // which says what it downloads
	listed, err := list.Output()
	if err != nil {
		return fmt.Errorf("build %s, from within the repository: %w", command, err)
	}
	stale := strings.Fields(string(listed))
	imports := max(len(stale)-1, 0) // the command itself counts as stale unless it is installed
	if imports > 0 {
		fmt.Fprintf(log, "building %s; the first time takes a few minutes\n", command)
	}
	meter := progress.New(log, "packages compiled", imports)
	build := exec.CommandContext(ctx, "go", "build", "-v", "-ldflags=-w", "-o", binary, path)
	said, err := build.StderrPipe()
	if err != nil {
		return err
	}
	if err := build.Start(); err != nil {
		return err
	}
	var failure bytes.Buffer
	for lines := bufio.NewScanner(said); lines.Scan(); {
		if line := lines.Text(); !slices.Contains(stale, line) {
			fmt.Fprintln(&failure, line)
		} else if line != path {
			meter.Add(1)
		}
	}
	meter.Done()
	if err := build.Wait(); err != nil {
		return fmt.Errorf("build %s: %w\n%s", command, err, &failure)
	}
	fmt.Fprintf(log, "built %s in %s\n", command, time.Since(begun).Round(100*time.Millisecond))
	return nil
}

// ErrNotHere is returned by BuildCommit if git does not have the commit (no git, no
// repository, or a shallow clone), or if modules that it needs are neither in the module
// cache nor available for download.
var ErrNotHere = errors.New("cluster: the commit cannot be built here")

// BuildCommit builds cmd/grapevine as it was at a commit to the absolute path binary, and
// returns the commit's full id. It extracts the source from the repository of the working
// directory into the user's cache directory.
func BuildCommit(ctx context.Context, commit, binary string) (id string, err error) {
	out, err := exec.CommandContext(ctx, "git", "rev-parse", "--verify", "--quiet", commit+"^{commit}").Output()
	if err != nil {
		return "", fmt.Errorf("%w: %s: %w; check the name, or run `git fetch --unshallow` in a shallow clone",
			ErrNotHere, commit, err)
	}
	id = strings.TrimSpace(string(out))
	source, err := sourceOf(ctx, id)
	if err != nil {
		return "", err
	}
	if err := updateJSON(ctx, source); err != nil {
		return "", err
	}
	list := exec.CommandContext(ctx, "go", "list", "-deps", "./cmd/grapevine")
	list.Dir = source
	if out, err := list.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w: modules of %s: %w\n%s", ErrNotHere, id, err, out)
	}
	build := exec.CommandContext(ctx, "go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", binary, "./cmd/grapevine")
	build.Dir = source
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build cmd/grapevine of %s: %w\n%s", id, err, out)
	}
	return id, nil
}

// updateJSON lets a release compile that requires the prototype of encoding/json/v2 in a version that Go 1.27
// rejects. The version that replaces it forwards to the standard library.
func updateJSON(ctx context.Context, source string) error {
	const module = "github.com/go-json-experiment/json"
	requirements, err := os.ReadFile(filepath.Join(source, "go.mod"))
	if err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	if !strings.Contains(string(requirements), module+" v0.") {
		return nil
	}
	get := exec.CommandContext(ctx, "go", "get", module+"@v1.27.2")
	get.Dir = source
	if out, err := get.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s: %w\n%s", ErrNotHere, module, err, out)
	}
	return nil
}

// sourceOf returns a directory with the files of a commit. The path is always the same, since
// otherwise Go's build cache would not recognize them.
func sourceOf(ctx context.Context, id string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = os.TempDir()
	}
	source := filepath.Join(cache, "grapevine-source", id)
	if _, err := os.Stat(source); err == nil {
		return source, nil
	}
	if err := os.MkdirAll(filepath.Dir(source), 0o700); err != nil {
		return "", fmt.Errorf("cluster: %w", err)
	}
	partial, err := os.MkdirTemp(filepath.Dir(source), "partial-")
	if err != nil {
		return "", fmt.Errorf("cluster: %w", err)
	}
	defer os.RemoveAll(partial)
	if err := checkOut(ctx, id, partial); err != nil {
		return "", err
	}
	if err := os.Rename(partial, source); err != nil && !errors.Is(err, fs.ErrExist) { // ErrExist means that another run was first
		return "", fmt.Errorf("cluster: %w", err)
	}
	return source, nil
}

// checkOut writes the files of a commit to an empty directory. It uses a separate Git index, so
// that the repository's own is untouched.
func checkOut(ctx context.Context, commit, dir string) error {
	repository, err := exec.CommandContext(ctx, "git", "rev-parse", "--absolute-git-dir").Output()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNotHere, err)
	}
	git := exec.CommandContext(ctx, "git", "--git-dir", strings.TrimSpace(string(repository)), "--work-tree", dir, "checkout", "--quiet", commit, "--", ".")
	git.Dir, git.Env = dir, append(os.Environ(), "GIT_INDEX_FILE="+filepath.Join(dir, ".index"))
	if out, err := git.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: files of %s: %w\n%s", ErrNotHere, commit, err, out)
	}
	return nil
}
