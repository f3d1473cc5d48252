package config_test

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"grapevine/node/config"
)

// load reads settings as the command does: its arguments, the environment and a
// file, which is absent when text is "".
func load(t *testing.T, text string, env map[string]string, args ...string) (config.Config, error) {
	t.Helper()
	path := ""
	if text != "" {
		path = filepath.Join(t.TempDir(), "gv.yaml")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	flags := config.Flags()
	parser, err := kong.New(flags)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := parser.Parse(args); err != nil {
		t.Fatal(err)
	}
	c, err := config.Load(flags, func(name string) (string, bool) { v, ok := env[name]; return v, ok }, path)
	if err != nil && path != "" {
		err = errorText(strings.ReplaceAll(err.Error(), path, "gv.yaml"))
	}
	return c, err
}

type errorText string

func (e errorText) Error() string { return string(e) }

func setting(c config.Config, name string) config.Setting {
	for _, s := range c.Settings() {
		if s.Name == name {
			return s
		}
	}
	return config.Setting{}
}

func TestAListInTheFileMayBeEmpty(t *testing.T) {
	t.Parallel()
	if c, err := load(t, "data: d\njoin: []\n", nil); err != nil || len(c.Join) != 0 {
		t.Errorf("join is %q: %v", c.Join, err)
	}
}

func TestASecondDocumentIsRefusedUnlessItIsEmpty(t *testing.T) {
	t.Parallel()
	_, err := load(t, "---\ndata: d\n---\nzone: b\n", nil)
	if err == nil || !strings.Contains(err.Error(), "second document on line 4") {
		t.Errorf("got %v", err)
	}
	if _, err := load(t, "---\ndata: d\n---\n# the end\n", nil); err != nil {
		t.Error(err)
	}
}

func TestASyntaxErrorNamesTheLineOfTheMistake(t *testing.T) {
	t.Parallel()
	for _, mistake := range []string{"zone", `zone: "a`, "zone: [a", " zone: a", "\tzone: a"} {
		_, err := load(t, "http: :7400\n"+mistake+"\ndata: d\n", nil)
		if err == nil || !strings.Contains(err.Error(), "is not YAML") || !strings.Contains(err.Error(), "line 2") {
			t.Errorf("%q: %v", mistake, err)
		}
	}
}

func TestPrecedenceIsFlagEnvironmentFileDefault(t *testing.T) {
	t.Parallel()
	file := "data: d\nzone: file\nweight: 7\nlog-level: warn\njoin: [a:1, b:2]\n"
	env := map[string]string{"GRAPEVINE_ZONE": "env", "GRAPEVINE_WEIGHT": "8", "GRAPEVINE_TRUSTED_PROXIES": "10.0.0.0/8,::1"}
	c, err := load(t, file, env, "--zone", "flag", "--unsafe-faults")
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []config.Setting{
		{Name: "zone", Value: "flag", Source: "flag"},
		{Name: "unsafe-faults", Value: "true", Source: "flag"},
		{Name: "weight", Value: "8", Source: "GRAPEVINE_WEIGHT"},
		{Name: "trusted-proxies", Value: "10.0.0.0/8,::1", Source: "GRAPEVINE_TRUSTED_PROXIES"},
		{Name: "join", Value: "a:1,b:2", Source: "gv.yaml:5"},
		{Name: "log-level", Value: "warn", Source: "gv.yaml:4"},
		{Name: "copies", Value: "3", Source: "default"},
		{Name: "tls-cert", Value: "", Source: "default"},
	} {
		got := setting(c, want.Name)
		want.Help = got.Help
		if got.Source = filepath.Base(got.Source); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
	if len(c.Proxies()) != 2 || c.Weight != 8 || !c.UnsafeFaults || !reflect.DeepEqual(c.Join, []string{"a:1", "b:2"}) {
		t.Errorf("loaded %+v", c)
	}
}

func TestListIsReadInEverySyntaxFromEverySource(t *testing.T) {
	t.Parallel()
	want := []string{"a:1", "b:2"}
	for _, spelling := range []string{"a:1,b:2", "a:1, b:2", " a:1 , b:2 "} {
		for source, read := range map[string]func() (config.Config, error){
			"flag": func() (config.Config, error) { return load(t, "", nil, "--data", "d", "--join", spelling) },
			"environment": func() (config.Config, error) {
				return load(t, "data: d\n", map[string]string{"GRAPEVINE_JOIN": spelling})
			},
			"file": func() (config.Config, error) { return load(t, "data: d\njoin: '"+spelling+"'\n", nil) },
		} {
			if c, err := read(); err != nil || !reflect.DeepEqual(c.Join, want) {
				t.Errorf("%q of the %s: %q, %v", spelling, source, c.Join, err)
			}
		}
	}
}

func TestUnexpandedShellSyntaxIsRejected(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		env  map[string]string
		file string
		want string
	}{
		"a path in quotes": {map[string]string{"GRAPEVINE_DATA": `"/data"`}, "", `GRAPEVINE_DATA: "/data" contains literal quotes`},
		"a list in quotes": {map[string]string{"GRAPEVINE_DATA": "d", "GRAPEVINE_JOIN": `'a:1'`}, "", `GRAPEVINE_JOIN: 'a:1' contains literal quotes`},
		"an address, too":  {map[string]string{"GRAPEVINE_DATA": "d", "GRAPEVINE_HTTP": `":7400"`}, "", `GRAPEVINE_HTTP: ":7400" contains literal quotes`},
		"a home directory": {nil, "data: ~/grapevine\n", "gv.yaml:1: data: ~/grapevine starts with a ~"},
		"that of a secret": {nil, "data: d\nsecret-file: ~ada/secret\n", "gv.yaml:2: secret-file: ~ada/secret starts with a ~"},
	} {
		if _, err := load(t, c.file, c.env); err == nil || !strings.HasPrefix(err.Error(), c.want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: %v, want %s", name, err, c.want)
		}
	}
	if c, err := load(t, "data: ./~/grapevine\n", nil); err != nil || c.Data != "./~/grapevine" {
		t.Errorf("a directory with that name: %q, %v", c.Data, err)
	}
}

func TestSettingCountsAsGivenEvenWithDefaultValue(t *testing.T) {
	t.Parallel()
	c, err := load(t, "data: d\nweight: 100\n", map[string]string{"GRAPEVINE_PARTITION_BITS": "9"}, "--copies", "3")
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"copies": "--copies", "partition-bits": "GRAPEVINE_PARTITION_BITS", "weight": "gv.yaml:2: weight",
		"max-streams": "", "no-such": "",
	} {
		if got := filepath.Base(c.Given(name)); got != want && (want != "" || c.Given(name) != "") {
			t.Errorf("%s was given as %q, want %q", name, got, want)
		}
	}
	unloaded := config.Default("d")
	unloaded.Copies = 5
	if unloaded.Given("copies") != "--copies" || unloaded.Given("partition-bits") != "" {
		t.Errorf("not loaded: %q, %q", unloaded.Given("copies"), unloaded.Given("partition-bits"))
	}
}

func TestLoadReportsErrorsOfAllSourcesAtOnce(t *testing.T) {
	t.Parallel()
	file := "zoen: z\ncopies: many\nweight: [1, 2]\nzone:\nlog-level: loud\nlog-level: info\nhttp: localhost\n"
	_, err := load(t, file, map[string]string{"GRAPEVINE_MAX_IN_FLIGHT": "few", "GRAPEVINE_UNSAFE_FAULTS": "perhaps"},
		"--partition-bits", "99", "--signups-per-minute", "x", "--tls-key", "k", "--trusted-proxies", "home", "--dns", "x", "--dns-name", "a..b")
	if err == nil {
		t.Fatal("no error")
	}
	lines := strings.Split(err.Error(), "\n")
	want := []string{
		"gv.yaml:1: zoen: is not a setting; did you mean zone?",
		"gv.yaml:4: zone: must have a value",
		"gv.yaml:6: log-level: is set twice",
		`gv.yaml:3: weight: must be one value, not 2`,
		`gv.yaml:2: copies: "many" must be a whole number`,
		`GRAPEVINE_MAX_IN_FLIGHT: "few" must be a whole number`,
		`--signups-per-minute: "x" must be a whole number`,
		`GRAPEVINE_UNSAFE_FAULTS: "perhaps" must be true or false`,
		"--data: is required",
		`gv.yaml:7: http: "localhost" must be HOST:PORT`,
		"--partition-bits: 99 must be 1 to",
		"--tls-cert: is required with --tls-key",
		`--trusted-proxies: "home" must be a network`,
		`--dns: "x" must be HOST:PORT`,
		`--dns-name: "a..b" must be a domain name`,
		`gv.yaml:5: log-level: "loud" must be`,
	}
	if len(lines) != len(want) {
		t.Fatalf("%d mistakes, want %d:\n%v", len(lines), len(want), err)
	}
	for i := range want {
		if !strings.HasPrefix(lines[i], want[i]) {
			t.Errorf("mistake %d is %q, want %q", i, lines[i], want[i])
		}
	}
}

func TestTheAnnotatedFileNamesEverySettingWithItsDefault(t *testing.T) {
	t.Parallel()
	const committed = "../../cmd/grapevine/packaging/grapevine.yaml"
	text, err := os.ReadFile(committed)
	if err != nil {
		t.Fatal(err)
	}
	if string(text) != config.Annotated() {
		t.Errorf("%s is not config.Annotated(); write it anew with UPDATE=%s go test ./node/config", committed, committed)
		if path := os.Getenv("UPDATE"); path != "" {
			if err := os.WriteFile(path, []byte(config.Annotated()), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	// With its settings uncommented, the file yields the defaults.
	var lines []string
	for line := range strings.Lines(config.Annotated()) {
		if name, value, ok := strings.Cut(strings.TrimPrefix(line, "#"), ": "); ok && !strings.Contains(name, " ") && name != "backup-to" && name != "backup-recipients" && !strings.HasPrefix(name, "mail-") {
			if !strings.ContainsAny(value, "…") && value != "\"FILE\"\n" && value != "\"NAME\"\n" && value != "\"URL\"\n" && !strings.Contains(value, "HOST") && !strings.Contains(value, "CIDR") && name != "join-token" {
				lines = append(lines, name+": "+value)
			}
		}
	}
	got, err := load(t, strings.Join(lines, ""), nil)
	if err != nil {
		t.Fatal(err)
	}
	plain, err := load(t, "", nil, "--data", "DIR")
	if err != nil {
		t.Fatal(err)
	}
	for i, s := range plain.Settings() {
		if g := got.Settings()[i]; g.Value != s.Value {
			t.Errorf("%s is %q in the file, %q without", s.Name, g.Value, s.Value)
		}
		if s.Help == "" {
			t.Errorf("%s has no help", s.Name)
		}
	}
}

func FuzzLoad(f *testing.F) {
	f.Add(`{"data":"/var/lib/grapevine","join":["a:1","b:2"],"weight":100}`)
	f.Add("data: &x d\nzone: *x\n<<: {copies: 1}")
	f.Add("? [a]\n: b\n")
	f.Add("[]")
	none := func(string) (string, bool) { return "", false }
	f.Fuzz(func(t *testing.T, text string) {
		path := filepath.Join(t.TempDir(), "gv.yaml")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if c, err := config.Load(nil, none, path); err == nil && c.Verify() != nil {
			t.Errorf("%q is loaded without a word, and wrong: %v", text, c.Verify())
		}
	})
}

func TestEnumValuesAreCaseInsensitiveInEverySource(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, typed, want string }{
		{"log-level", "WARN", "warn"}, {"log-level", "Warning", "warn"}, {"log-level", "Debug ", "debug"}, {"log-format", "JSON", "json"},
		{"link-previews", "Yes", "true"}, {"link-previews", "ON", "true"}, {"link-previews", "off", "false"}, {"backup-every", "12H", "12h"},
	} {
		check := func(got config.Config, err error) {
			t.Helper()
			if is := setting(got, c.name).Value; err != nil || is != c.want {
				t.Errorf("%s: %q is %q: %v", c.name, c.typed, is, err)
			}
		}
		check(load(t, c.name+": "+c.typed, nil, "--data=d", "--backup-to=b"))
		check(load(t, "", map[string]string{"GRAPEVINE_" + strings.ToUpper(strings.ReplaceAll(c.name, "-", "_")): c.typed}, "--data=d", "--backup-to=b"))
		if c.name != "link-previews" { // kong parses boolean flags itself
			check(load(t, "", nil, "--data=d", "--backup-to=b", "--"+c.name+"="+c.typed))
		}
	}
}

func TestTheHelpNamesEveryMailTemplate(t *testing.T) {
	t.Parallel()
	templates, err := os.ReadDir("../outbound/mail/templates")
	if err != nil {
		t.Fatal(err)
	}
	for _, template := range templates {
		if !strings.Contains(config.Annotated(), template.Name()) {
			t.Errorf("the help of --mail-templates does not name %s", template.Name())
		}
	}
}
