package main

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/alecthomas/kong"
	"go.yaml.in/yaml/v4"

	"grapevine/node/config"
	"grapevine/testnet/testenv"
)

func packaged(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("packaging", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestComposeFileCommandsAreValid parses the command of each service as the node does.
func TestComposeFileCommandsAreValid(t *testing.T) {
	t.Parallel()
	var file struct {
		Services map[string]struct {
			Command     []string
			Environment map[string]string
			Build       struct{ Context, Dockerfile string }
			Ports       []string
		}
	}
	if err := yaml.Unmarshal([]byte(packaged(t, "compose.yaml")), &file); err != nil {
		t.Fatal(err)
	}
	if len(file.Services) != 3 {
		t.Errorf("%d services", len(file.Services))
	}
	ports := map[string]bool{}
	for name, s := range file.Services {
		var g struct {
			Node struct{ settings } `cmd:""`
		}
		g.Node.settings = newSettings()
		parser, err := kong.New(&g)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := parser.Parse(s.Command); err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		env := map[string]string{"GRAPEVINE_DATA": "/data", "GRAPEVINE_HTTP": "0.0.0.0:7400"} // set by the image
		maps.Copy(env, s.Environment)
		cfg, err := config.Load(g.Node.Given[0], func(name string) (string, bool) { v, ok := env[name]; return v, ok }, "")
		if err != nil || cfg.SecretFile == "" || cfg.Zone == "" || (name == "first") != (len(cfg.Join) == 0) {
			t.Errorf("%s: %+v, %v", name, cfg, err)
		}
		if _, err := os.Stat(filepath.Join("packaging", s.Build.Context, s.Build.Dockerfile)); err != nil {
			t.Errorf("%s is built of nothing: %v", name, err)
		}
		for _, p := range s.Ports {
			if ports[p] || !strings.HasPrefix(p, "127.0.0.1:") {
				t.Errorf("%s publishes %s", name, p)
			}
			ports[p] = true
		}
	}
}

func TestImageIsStaticNonRootAndSetsValidVariables(t *testing.T) {
	t.Parallel()
	text := packaged(t, "Dockerfile")
	for _, want := range []string{"CGO_ENABLED=0", "FROM scratch", "USER 65532:65532", "./cmd/grapevine", "COPY --from=build /out/THIRD-PARTY-NOTICES.txt"} {
		if !strings.Contains(text, want) {
			t.Errorf("the Dockerfile lacks %s", want)
		}
	}
	known := map[string]bool{}
	for _, s := range (config.Config{}).Settings() {
		known["GRAPEVINE_"+strings.ToUpper(strings.ReplaceAll(s.Name, "-", "_"))] = true
	}
	for _, file := range []string{text, packaged(t, "grapevine.service")} {
		for _, name := range regexp.MustCompile(`\bGRAPEVINE_[A-Z0-9_]+`).FindAllString(file, -1) {
			if !known[name] {
				t.Errorf("%s is no setting", name)
			}
		}
	}
}

// unitSetting returns the values of a setting of the systemd unit.
func unitSetting(t *testing.T, name string) (values []string) {
	t.Helper()
	for line := range strings.Lines(packaged(t, "grapevine.service")) {
		if value, ok := strings.CutPrefix(line, name+"="); ok {
			values = append(values, strings.Fields(value)...)
		}
	}
	return values
}

func TestSystemdRestartsACrashedNodeButNotOneWithInvalidSettings(t *testing.T) {
	testenv.StartsProcesses(t)
	t.Parallel()
	withoutCore := []string{"sh", "-c", `ulimit -c 0 && exec env "$@"`, "sh"}
	service := slices.Concat(withoutCore, unitSetting(t, "Environment"), []string{executable(t)})
	restarts := func(ended *os.ProcessState) bool {
		return !ended.Success() && !slices.Contains(unitSetting(t, "RestartPreventExitStatus"), strconv.Itoa(ended.ExitCode()))
	}
	crashed := startCommand(t, service).cmd
	if err := crashed.Process.Signal(syscall.SIGSEGV); err != nil { // a fatal error of the Go runtime
		t.Fatal(err)
	}
	if err := crashed.Wait(); !restarts(crashed.ProcessState) {
		t.Errorf("a node that crashes with %v stays down", err)
	}
	invalid := exec.Command(service[0], append(service[1:], "node", "--copies", "0")...)
	if err := invalid.Run(); restarts(invalid.ProcessState) {
		t.Errorf("invalid settings end with %v, and are tried again", err)
	}
}

func TestSystemdUnitGivesRootsFilesToTheService(t *testing.T) {
	t.Parallel()
	testenv.RequireFull(t)
	if os.Geteuid() != 0 || runtime.GOOS != "linux" {
		t.Skip("needs root on Linux")
	}
	const service = 61234
	state := t.TempDir()
	command := strings.TrimLeft(strings.Join(unitSetting(t, "ExecStartPre"), " "), "-+")
	script := exec.Command("sh", "-ec", fmt.Sprintf(`mkdir -p private/grapevine; chown %d private/grapevine; ln -s private/grapevine .
		mkdir grapevine/templates; touch grapevine/smtp-password grapevine/templates/reset.txt elsewhere; ln -s "$PWD/elsewhere" grapevine/link
		%s; stat -c %%u grapevine/smtp-password grapevine/templates/reset.txt elsewhere`, service, strings.ReplaceAll(command, "%S", state)))
	script.Dir = state
	if out, err := script.CombinedOutput(); err != nil || string(out) != fmt.Sprintf("%d\n%[1]d\n0\n", service) {
		t.Errorf("the owners of a password, a template and a file outside the directory: %q, %v", out, err)
	}
}

func TestSystemdUnitIsValid(t *testing.T) {
	t.Parallel()
	analyze := testenv.Program(t, "systemd-analyze")
	// The command may not be installed on the machine that runs the test.
	unit := strings.ReplaceAll(packaged(t, "grapevine.service"), "ExecStart=grapevine", "ExecStart=true")
	path := filepath.Join(t.TempDir(), "grapevine.service")
	if err := os.WriteFile(path, []byte(unit), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(analyze, "verify", path).CombinedOutput(); err != nil || len(bytes.TrimSpace(out)) > 0 {
		t.Errorf("%v: %s", err, out)
	}
}
