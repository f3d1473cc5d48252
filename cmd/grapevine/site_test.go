package main

import (
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/alecthomas/kong"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// simulatedSite is a cluster in virtual time, on which a test runs commands as the operator.
type simulatedSite struct {
	*simcluster.Simulation
	dir   string
	flags map[int][]string // of each node, at its next start
}

// onSite runs a test on new nodes.
func onSite(t *testing.T, layout simcluster.Layout, test func(*simulatedSite)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { openSite(t, layout, config.Secret{1}, test) })
}

func openSite(t *testing.T, layout simcluster.Layout, secret config.Secret, test func(*simulatedSite)) {
	s := &simulatedSite{Simulation: layout.Open(t, simcluster.LAN, nil), dir: t.TempDir(), flags: map[int][]string{}}
	s.Succeeds(config.Config{Data: s.dir}.SaveSecret(secret))
	s.Tokens[simcluster.Operator] = secret.OperatorToken()
	s.Defaults = func(i int, cfg *config.Config, deps *node.Deps) {
		g, args := newGrammar(), append([]string{"node", "--data=unused", "--partition-bits=3", fmt.Sprint("--copies=", cfg.Copies), "--drain-seconds=0"}, s.flags[i]...)
		if len(cfg.Join) > 0 {
			args = append(args, "--join", cfg.Join[0])
		}
		s.Succeeds(testenv.Must(kong.New(&g)).Parse(args))
		*cfg, deps.Secret = testenv.Must(g.Run.Settings.load()), secret
	}
	s.Run(func() { test(s) })
}

// RoundTrip implements http.RoundTripper.
func (s *simulatedSite) RoundTrip(r *http.Request) (*http.Response, error) {
	for _, n := range s.Nodes {
		if n.Up && string(n.Name) == r.URL.Hostname() {
			return n.RoundTrip(r)
		}
	}
	return nil, errors.New("no such host")
}

// try runs a command, by default through the first node, and returns its output and whether it succeeded.
func (s *simulatedSite) try(command string) (string, bool) {
	args := strings.Fields(command)
	for flag, value := range map[string]string{"--node": "http://node-a:7400", "--secret-file": filepath.Join(s.dir, "secret")} {
		if !slices.Contains(args, flag) {
			args = append(args, flag, value)
		}
	}
	var out strings.Builder
	code := run(args, &out, &out, client.WithHTTPClient(&http.Client{Transport: s}))
	return out.String(), code == exitOK
}

// says runs a command that must succeed, and whose output must match a pattern. It returns the match.
func (s *simulatedSite) says(command, pattern string) string {
	s.T.Helper()
	out, ok := s.try(command)
	if match := regexp.MustCompile(pattern).FindStringSubmatch(out); ok && match != nil {
		return match[len(match)-1]
	}
	s.T.Fatalf("%s: want success and %q, got:\n%s", command, pattern, out)
	return ""
}

// restart restarts a node with other flags.
func (s *simulatedSite) restart(i int, flags ...string) {
	if s.flags[i] = flags; s.Nodes[i].Up {
		s.Crash(i)
	}
	s.Start(i)
	time.Sleep(5 * time.Second)
}

func (s *simulatedSite) restartAll(flags ...string) {
	for i := range s.Nodes {
		s.restart(i, flags...)
	}
}

// backUpPicture has ada post a picture, and turns on backups. It returns their directory, ada and the post.
func (s *simulatedSite) backUpPicture() (dir string, ada *simcluster.Account, post client.Post) {
	dir, ada = filepath.Join(s.dir, "backups"), s.SignUp(0, "ada")
	picture := s.Submit(http.StatusCreated, 0, ada, "/v1/media", []byte(simcluster.OnePixelGIF))
	s.Expect(http.StatusCreated, 0, ada, "POST", "/v1/posts", map[string]any{"text": "tea", "media": []string{picture}}, &post)
	s.says("config set --backup-to "+dir, "")
	time.Sleep(10 * time.Second)
	return dir, ada, post
}

// loseBlocks empties the block store of every node.
func (s *simulatedSite) loseBlocks() {
	for i, n := range s.Nodes {
		s.Crash(i)
		n.Blocks = nil
	}
	for i := range s.Nodes {
		s.Start(i)
	}
}
