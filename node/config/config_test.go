package config_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"grapevine/node/config"
	"grapevine/p2p"
)

func TestDefaultsAreValid(t *testing.T) {
	t.Parallel()
	if err := config.Default(t.TempDir()).Verify(); err != nil {
		t.Error(err)
	}
}

func TestVerifyReportsAllErrorsAtOnce(t *testing.T) {
	t.Parallel()
	c := config.Config{
		HTTP: "localhost", P2P: "host:http", Gossip: ":70000", Advertise: "host:1",
		Join: []string{"host:0", ":7402", "ok:7402"}, Zone: "a b", Weight: config.MaxWeight + 1,
		Copies: 8, MinCopies: 2, PartitionBits: -1, MaxInFlight: 0, LogLevel: "loud", LogFormat: "xml",
	}
	err := c.Verify()
	if err == nil {
		t.Fatal("no error")
	}
	lines := strings.Split(err.Error(), "\n")
	want := []string{
		"data", "http", "p2p", "gossip", "advertise", "join", "join", "zone", "weight",
		"copies", "partition-bits", "max-streams", "max-in-flight", "remote-media-mb", "max-upload-mb", "max-megapixels", "log-level", "log-format",
	}
	if len(lines) != len(want) {
		t.Fatalf("%d mistakes, want %d:\n%v", len(lines), len(want), err)
	}
	for i, flag := range want {
		if !strings.HasPrefix(lines[i], "--"+flag+": ") {
			t.Errorf("%q does not name --%s", lines[i], flag)
		}
	}
}

func TestAdvertisedHostIsBoundHostUnlessWildcard(t *testing.T) {
	t.Parallel()
	for addr, want := range map[string]string{"127.0.0.1:0": "127.0.0.1", "node-a:7401": "node-a", "[::1]:7401": "::1"} {
		if got, err := config.Default("d").AdvertiseHost(addr); err != nil || got != want {
			t.Errorf("%s: %q, %v, want %q", addr, got, err, want)
		}
	}
	for _, addr := range []string{"0.0.0.0:7401", ":7401", "[::]:7401"} {
		if got, err := config.Default("d").AdvertiseHost(addr); err != nil || got == "" || got == "0.0.0.0" || got == "::" {
			t.Errorf("%s: %q, %v", addr, got, err)
		}
	}
	for given, want := range map[string]string{"public": "public", "::1": "::1", "[::1]": "::1"} {
		c := config.Default("d")
		c.Advertise = given
		if got, err := c.AdvertiseHost("0.0.0.0:7401"); err != nil || got != want || c.Verify() != nil {
			t.Errorf("%q, %v, %v", got, err, c.Verify())
		}
	}
}

func TestLoggerUsesLevelAndFormat(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	c := config.Default("d")
	c.LogLevel, c.LogFormat = "warn", "json"
	log := c.Logger(&out)
	log.Info("quiet")
	log.Warn("loud")
	if got := out.String(); strings.Contains(got, "quiet") || !strings.HasPrefix(got, "{") || !strings.Contains(got, "loud") {
		t.Errorf("log %s", got)
	}
}

func TestFirstNodeGeneratesPersistentSecret(t *testing.T) {
	t.Parallel()
	c := config.Default(filepath.Join(t.TempDir(), "new"))
	first, err := c.LoadSecret()
	if err != nil {
		t.Fatal(err)
	}
	again, err := c.LoadSecret()
	if err != nil || again != first {
		t.Errorf("the second start reads %v, %v", again == first, err)
	}
	info, err := os.Stat(filepath.Join(c.Data, "secret"))
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("mode %v, %v", info.Mode(), err)
	}
	left, err := os.ReadDir(c.Data)
	if err != nil || len(left) != 1 {
		t.Errorf("the directory holds %v, %v", left, err)
	}
}

func TestJoiningWithoutSecretFailsWithAdvice(t *testing.T) {
	t.Parallel()
	c := config.Default(t.TempDir())
	c.Join = []string{"host:7402"}
	_, err := c.LoadSecret()
	if !errors.Is(err, config.ErrNoSecret) || !strings.Contains(err.Error(), "copy DIR/secret") {
		t.Errorf("got %v", err)
	}
	c = config.Default(t.TempDir())
	c.SecretFile = filepath.Join(c.Data, "elsewhere")
	if _, err := c.LoadSecret(); !errors.Is(err, config.ErrNoSecret) {
		t.Errorf("a named file that is missing: %v", err)
	}
}

func TestANodeWithDataMakesNoNewSecret(t *testing.T) {
	t.Parallel()
	c := config.Default(t.TempDir())
	if err := os.Mkdir(c.StoreDir(), 0o700); err != nil {
		t.Fatal(err)
	}
	_, err := c.LoadSecret()
	if !errors.Is(err, config.ErrNoSecret) || !strings.Contains(err.Error(), "--secret-file") {
		t.Errorf("got %v", err)
	}
	if left, err := os.ReadDir(c.Data); err != nil || len(left) != 1 {
		t.Errorf("the directory holds %v, %v", left, err)
	}
}

func TestASecretIs64HexDigits(t *testing.T) {
	t.Parallel()
	good := strings.Repeat("0a", 32)
	if _, err := config.ParseSecret(" " + good + "\n"); err != nil {
		t.Error(err)
	}
	for _, bad := range []string{"", good[1:], good + "00", strings.Repeat("zz", 32)} {
		if _, err := config.ParseSecret(bad); err == nil {
			t.Errorf("%q passes", bad)
		}
	}
}

func TestSecretIsReadInAnyFileEncoding(t *testing.T) {
	t.Parallel()
	c := config.Default(t.TempDir())
	c.SecretFile = filepath.Join(c.Data, "copy")
	digits := strings.Repeat("0a", 32)
	want, err := config.ParseSecret(digits)
	if err != nil {
		t.Fatal(err)
	}
	var utf16 []byte
	for _, d := range "\uFEFF" + digits + "\r\n" {
		utf16 = append(utf16, byte(d), byte(d>>8))
	}
	for name, file := range map[string][]byte{"a byte order mark": []byte("\uFEFF" + digits + "\r\n"), "UTF-16": utf16, "a copy that failed": nil} {
		if err := os.WriteFile(c.SecretFile, file, 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := c.LoadSecret()
		if len(file) > 0 && (err != nil || got != want) {
			t.Errorf("with %s: %v", name, err)
		}
		if len(file) == 0 && (err == nil || !strings.Contains(err.Error(), "copy it again from a running node") || strings.Contains(err.Error(), "openssl")) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestASecretDoesNotPrint(t *testing.T) {
	t.Parallel()
	s, err := config.ParseSecret(strings.Repeat("0a", 32))
	if err != nil {
		t.Fatal(err)
	}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s"} {
		if got := fmt.Sprintf(verb, s); !strings.Contains(got, "****") {
			t.Errorf("%s prints %s", verb, got)
		}
	}
}

func TestDerivedKeysDifferByPurposeAndSecret(t *testing.T) {
	t.Parallel()
	a, b := config.Secret{1}, config.Secret{2}
	if bytes.Equal(a.Key("x"), a.Key("y")) || bytes.Equal(a.Key("x"), b.Key("x")) || !bytes.Equal(a.Key("x"), a.Key("x")) {
		t.Error("keys are not a function of secret and purpose alone")
	}
	if a.OperatorToken() == b.OperatorToken() || !strings.HasPrefix(a.OperatorToken(), "gvop_") {
		t.Errorf("operator token %s", a.OperatorToken())
	}
}

func TestCommonListsSharedSettingsInUse(t *testing.T) {
	t.Parallel()
	c := config.Default("x")
	if got := c.Common(); len(got) != 0 || got == nil {
		t.Errorf("by default %q", got)
	}
	c.TrustedProxies, c.UnsafeFaults, c.Zone = []string{"10.0.0.0/8"}, true, "east"
	if got := c.Common(); !slices.Equal(got, []string{"trusted-proxies", "unsafe-faults"}) {
		t.Errorf("with proxies, faults and a zone %q", got)
	}
}

func TestNodeNameDefaultsToHostName(t *testing.T) {
	t.Parallel()
	c := config.Default(t.TempDir())
	machine := c.NodeName()
	if host, err := os.Hostname(); err == nil && host != "" && machine == "" || p2p.VerifyName(machine) != nil {
		t.Errorf("the machine %q makes the name %q", host, machine)
	}
	c.Name = "web-1.example"
	if err := c.Verify(); err != nil || c.NodeName() != "web-1.example" {
		t.Errorf("%q, %v", c.NodeName(), err)
	}
	for _, bad := range []string{"web 1", "-web", "web:1", "wéb", strings.Repeat("w", p2p.MaxName+1)} {
		if c.Name = bad; c.Verify() == nil || !strings.Contains(c.Verify().Error(), "--name") {
			t.Errorf("%q was accepted: %v", bad, c.Verify())
		}
	}
}

func TestBackupSettingsAreValidated(t *testing.T) {
	t.Parallel()
	for flags, want := range map[string]string{
		"--backup-to /mnt/backups --backup-every 90m --backup-keep 0": "",
		"--backup-to s3://ours/a --backup-every 24h":                  "",
		"--backup-to gs://ours":                                       "use a directory or s3://BUCKET/PREFIX",
		"--backup-to s3://key:secret@ours":                            "AWS_ACCESS_KEY_ID",
		"--backup-to a --backup-every daily":                          "must be a duration such as 24h",
		"--backup-to a --backup-every 1ms":                            "--backup-every: 1ms must be at least one second",
		"--backup-to a --backup-keep=-1":                              "--backup-keep: -1 must be 0 to",
		"--backup-to a --backup-recipients AGE-SECRET-KEY-1":          "--backup-recipients: key 1 is not an age public key",
		"--backup-every 1h":                                           "no effect without --backup-to",
	} {
		c, err := load(t, "", nil, strings.Fields("--data d "+flags)...)
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", flags, err, want)
		}
		if strings.Contains(flags, "24h") && !slices.ContainsFunc(c.Settings(), func(s config.Setting) bool { return s.Value == "24h" }) {
			t.Error("24h is shown otherwise than it was given")
		}
	}
}

func TestSignUpsFromTheInternetAreLimitedUnlessASettingSaysOtherwise(t *testing.T) {
	t.Parallel()
	c, err := config.Load(nil, func(name string) (string, bool) { return "x", name == "GRAPEVINE_DATA" }, "")
	if err != nil {
		t.Fatal(err)
	}
	if n, exemptsPrivate := c.SignUpLimit(); n != 30 || !exemptsPrivate {
		t.Errorf("by default %d, %t", n, exemptsPrivate)
	}
	for _, c.SignUpsPerMinute = range []int{0, 30} {
		if n, exemptsPrivate := c.SignUpLimit(); n != c.SignUpsPerMinute || exemptsPrivate {
			t.Errorf("set to %d: %d, %t", c.SignUpsPerMinute, n, exemptsPrivate)
		}
	}
}
