package main

import (
	"bytes"
	"context"
	"image"
	"image/jpeg"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/testenv"
)

// printed matches a code block, or a command with arguments in the text.
var printed = regexp.MustCompile("(?ms)^```\\w*\n(.*?)^```$|`(grapevine \\w+ [^`]+)`")

// commandsOf returns the lines of a page that run the program, in order.
func commandsOf(t *testing.T, page string) (commands []string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "docs", page))
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range printed.FindAllStringSubmatch(string(text), -1) {
		for line := range strings.Lines(strings.ReplaceAll(m[1], "\\\n", "") + m[2]) {
			if line, _, _ = strings.Cut(line, " # "); strings.HasPrefix(line, "grapevine ") || strings.Contains(line, "curl ") {
				commands = append(commands, strings.TrimSpace(line))
			}
		}
	}
	if len(commands) == 0 {
		t.Fatalf("%s has no commands", page)
	}
	return commands
}

// manualHost is a machine on which a test follows the manual.
type manualHost struct {
	t     *testing.T
	dir   string
	env   []string
	enter []string // the command that runs another on the host, if that is not this machine
}

// newManualHost returns a host on which a command that cannot find its node fails the test instead
// of using the default address.
func newManualHost(t *testing.T) *manualHost {
	t.Helper()
	t.Parallel()
	testenv.Program(t, "curl")
	s := &manualHost{t: t, dir: t.TempDir()}
	s.env = []string{"PATH=" + os.Getenv("PATH"), "XDG_CONFIG_HOME=" + s.dir} // TestMain has put the program there
	wrong := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("%s was sent to the default node", r.URL)
	}))
	t.Cleanup(wrong.Close)
	s.run("grapevine context add default --node " + wrong.URL)
	return s
}

// try runs a command in a shell.
func (s *manualHost) try(command string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.t.Context()), waitTimeout)
	defer cancel()
	args := append(slices.Clone(s.enter), "sh", "-c", command)
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir, cmd.Env, cmd.WaitDelay = s.dir, s.env, time.Second
	return cmd.CombinedOutput()
}

func (s *manualHost) run(command string) {
	s.t.Helper()
	s.output(command)
}

func (s *manualHost) output(command string) string {
	s.t.Helper()
	out, err := s.try(command)
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", command, err, out)
	}
	return string(out)
}

// until repeats a command until it succeeds.
func (s *manualHost) until(command string) {
	s.t.Helper()
	for began := time.Now(); ; pauseSince(began) {
		out, err := s.try(command)
		if err == nil {
			return
		}
		if time.Since(began) > waitTimeout {
			s.t.Fatalf("%s: %v\n%s", command, err, out)
		}
	}
}

// ports matches the flags with which a node gets fixed ports.
var ports = regexp.MustCompile(`--(http|p2p|gossip) \S+`)

// start starts a small node with these flags, on free ports.
func (s *manualHost) start(flags string) started {
	s.t.Helper()
	inSite := slices.Concat([]string{"env"}, s.env, []string{"sh", "-c", `cd "$0" && exec grapevine "$@"`, s.dir})
	return startCommand(s.t, inSite, strings.Fields("--partition-bits 2 --drain-seconds 0 "+ports.ReplaceAllString(flags, ""))...)
}

// TestTheOperatorsCommandsWorkAsPrinted runs the commands of the operator's pages. It stands in for
// systemd and for the other machines, and replaces only paths, addresses and placeholders.
func TestTheOperatorsCommandsWorkAsPrinted(t *testing.T) {
	s := newManualHost(t)
	first := s.start("--data web-1 --name web-1")
	join := " --secret-file web-1/secret --join " + first.Gossip
	s.start("--data web-2 --name web-2" + join)
	lost := s.start("--data web-3 --name web-3" + join)
	s.until("grapevine status --data web-1")
	s.run("cp web-1/secret secret")
	// restoring.md restores this account.
	s.run(`curl -fsS ` + first.URL + `/v1/users -H 'Content-Type: application/json' -d '{"username":"ada","password":"correct horse"}'`)
	var last started // by a command on the page
	for _, command := range slices.Concat(commandsOf(t, "backups.md"), commandsOf(t, "restoring.md"), commandsOf(t, "operating.md"), commandsOf(t, "secret.md")) {
		data, before := "web-1", ""
		switch {
		case strings.HasPrefix(command, "grapevine certificate renew"): // TestCertificateIsRenewedOnRequest has an authority
			fallthrough
		case strings.HasPrefix(command, "grapevine config test-email"): // node/outbound/mail has a server
			fallthrough
		case strings.Contains(command, "s3://"):
			if why := whyRejected(newParser(t), strings.TrimPrefix(command, "grapevine ")); why != "" { // there is no bucket
				t.Errorf("%s: %s", command, why)
			}
			continue
		case strings.HasPrefix(command, "grapevine community domains remove"):
			before = strings.NewReplacer("remove", "suspend", "DIR", data).Replace(command)
		case strings.HasPrefix(command, "grapevine secret rotate"):
			before = "grapevine status --data web-1"
		case strings.HasPrefix(command, "grapevine secret reset"):
			data = "web-3" // it is stopped
		case strings.HasPrefix(command, "grapevine leave --data"):
			data = "web-2"
		case strings.HasPrefix(command, "grapevine forget"):
			_ = lost.cmd.Process.Kill() // an earlier command may have needed that too
			before = "grapevine peers --data web-1 | grep '^web-3  *NO'"
		case strings.Contains(command, "--edge"):
			data, before = "edge", "mkdir edge && cp web-1/secret edge"
		}
		if before != "" {
			s.until(before)
		}
		command = strings.NewReplacer("/var/lib/grapevine", data, "DIR", data, "NAME", "web-3",
			"FIRST:7402", first.Gossip, "127.0.0.1:7402", last.Gossip, "127.0.0.1:7400", first.HTTP).Replace(command)
		switch flags, starts := strings.CutPrefix(command, "grapevine node "); {
		case starts:
			last = s.start(flags)
		case strings.HasPrefix(command, "until "): // before a restart, which takes more than one node
			s.start("--data web-4" + join)
			s.run(command)
		default:
			s.run(command)
		}
	}
}

// These need other servers. services/federation tests what they do.
func TestTheCommandsForSubscriptionsAreValid(t *testing.T) {
	t.Parallel()
	for _, command := range commandsOf(t, "subscriptions.md") {
		if why := whyRejected(newParser(t), strings.TrimPrefix(command, "grapevine ")); why != "" {
			t.Errorf("%s: %s", command, why)
		}
	}
}

func TestTheModeratorsCommandsWorkAsPrinted(t *testing.T) {
	s := newManualHost(t)
	api := client.New(s.start("--data node").URL)
	defer api.Close()
	var picture bytes.Buffer
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(jpeg.Encode(&picture, image.NewGray(image.Rect(0, 0, 64, 64)), nil))
	check(os.WriteFile(filepath.Join(s.dir, "tea.jpg"), picture.Bytes(), 0o600))
	as := map[string]*client.Client{}
	for _, name := range []string{"ada", "bob"} {
		made, err := api.SignUp(t.Context(), client.SignUp{Username: name, Password: "correct horse"})
		check(err)
		as[name] = api.With(client.WithToken(made.Session.Token))
	}
	post, err := as["bob"].Post(t.Context(), client.NewPost{Text: "Buy my tea."})
	check(err)
	report, err := as["ada"].Report(t.Context(), social.NewReport{Post: post.ID, Reason: "spam"})
	check(err)
	check(os.WriteFile(filepath.Join(s.dir, "disposable.txt"), []byte("spam.example\n"), 0o600))
	var commands []string
	for _, page := range []string{"moderating.md", "community.md", "reports.md", "sign-ups.md", "other-servers.md"} {
		commands = append(commands, commandsOf(t, page)...)
	}
	for _, command := range commands {
		s.run(strings.NewReplacer("/var/lib/grapevine", "node", "DIR", "node", " ID ", " "+report.ID+" ").Replace(command))
	}
}
