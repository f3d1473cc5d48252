package main

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/testnet/signintest"
	"grapevine/testnet/testenv"
)

func TestMain(m *testing.M) {
	testenv.RaiseParallelism()
	testscript.Main(m, map[string]func(){"grapevine": main})
}

// TestTheCommandDoesAsItsManualSays runs testdata/script/*.txt, which also serve as a manual by
// example. GRAPEVINE_INSTALLED may name an installed program to run instead of the code under test.
func TestTheCommandDoesAsItsManualSays(t *testing.T) {
	t.Parallel()
	runScripts(t, "testdata/script")
}

// runScripts runs the scripts in a directory. env has further variables, as NAME=VALUE.
func runScripts(t *testing.T, dir string, env ...string) {
	testenv.StartsProcesses(t)
	testscript.Run(t, testscript.Params{
		Dir:                 dir,
		RequireExplicitExec: true,
		Setup: func(e *testscript.Env) error {
			e.Values[processes{}] = map[string]*process{}
			e.Values[writing{}] = new(writer)
			e.Values[subtest{}] = e.T()
			e.Vars = append(e.Vars, env...)
			if program := os.Getenv("GRAPEVINE_INSTALLED"); program != "" {
				e.Setenv("PATH", filepath.Dir(program)+string(os.PathListSeparator)+e.Getenv("PATH"))
			}
			picture, err := filepath.Abs("../../services/content/media/pictures/testdata/moving.gif")
			e.Setenv("PICTURE", picture)
			return err
		},
		Cmds: map[string]func(ts *testscript.TestScript, neg bool, args []string){
			"needs":   needs,
			"start":   start,
			"halt":    halt,
			"crash":   crash,
			"ends":    ends,
			"until":   until,
			"shows":   shows,
			"exits":   exits,
			"write":   write,
			"written": written,
			"signup":  signUp,
			"picture": postPicture,
			"capture": capture,

			"list-tar": listTar,
			"provider": startProvider,
		},
	})
}

// subtest is the key of a script's testing.TB.
type subtest struct{}

// needs skips the rest of a script unless it may use these programs: needs PROGRAM….
func needs(ts *testscript.TestScript, _ bool, args []string) {
	for _, name := range args {
		testenv.Program(ts.Value(subtest{}).(testing.TB), name)
	}
}

// startProvider starts a mock OpenID provider, and sets $OLD and $NEW to two of its issuers.
func startProvider(ts *testscript.TestScript, _ bool, _ []string) {
	mock := signintest.StartMock(ts.Value(subtest{}).(testing.TB))
	ts.Setenv("OLD", mock.Realm("old"))
	ts.Setenv("NEW", mock.Realm("new"))
}

// listTar prints the names in a .tar.gz file.
func listTar(ts *testscript.TestScript, _ bool, args []string) {
	unpacked, err := gzip.NewReader(strings.NewReader(ts.ReadFile(args[0])))
	ts.Check(err)
	for files := tar.NewReader(unpacked); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		ts.Check(err)
		fmt.Fprintln(ts.Stdout(), header.Name)
	}
}

// waitTimeout is the timeout for anything that a script waits for.
const waitTimeout = time.Minute

// process is a node that a script has started.
type process struct {
	cmd  *exec.Cmd
	done chan error
}

type processes struct{}

// running returns the nodes of a script by name.
func running(ts *testscript.TestScript) map[string]*process {
	return ts.Value(processes{}).(map[string]*process)
}

// of returns the node of this name.
func of(ts *testscript.TestScript, name string) *process {
	p := running(ts)[name]
	if p == nil {
		ts.Fatalf("no node %s runs", name)
	}
	return p
}

// start starts a node of that name on free ports: start NAME [FLAG…]. It sets $NAME_HTTP,
// $NAME_GOSSIP, $NAME_ADMIN and $NAME_S3 to the addresses and $NAME_ID to the short id. Standard output
// goes to NAME.out, the log to NAME.log.
func start(ts *testscript.TestScript, _ bool, args []string) {
	name := args[0]
	cmd := exec.Command("grapevine", append([]string{
		"node", "--data", ts.MkAbs(name), "--http", "127.0.0.1:0", "--p2p", "127.0.0.1:0", "--gossip", "127.0.0.1:0",
	}, args[1:]...)...)
	cmd.Path = path(ts)
	cmd.Dir = ts.MkAbs(".")
	cmd.Env = append(cmd.Environ(), "GRAPEVINE_NAME="+name)
	if secret := ts.Getenv("GRAPEVINE_SECRET_FILE"); secret != "" {
		cmd.Env = append(cmd.Env, "GRAPEVINE_SECRET_FILE="+secret)
	}
	log, err := os.Create(ts.MkAbs(name + ".log"))
	ts.Check(err)
	defer log.Close()
	cmd.Stderr = log
	out, err := cmd.StdoutPipe()
	ts.Check(err)
	ts.Check(cmd.Start())
	p := &process{cmd, make(chan error, 1)}
	first := make(chan string, 1)
	go func() { p.done <- errors.Join(record(out, ts.MkAbs(name+".out"), first), cmd.Wait()) }()
	ts.Defer(func() { p.stop() })
	var ready config.Ready
	select {
	case line := <-first:
		if json.Unmarshal([]byte(line), &ready) != nil {
			ts.Fatalf("node %s says %q instead of that it is ready:\n%s", name, line, ts.ReadFile(name+".log"))
		}
	case <-time.After(waitTimeout):
		ts.Fatalf("node %s does not become ready", name)
	}
	ts.Setenv(name+"_HTTP", ready.HTTP)
	ts.Setenv(name+"_ADMIN", ready.Admin)
	ts.Setenv(name+"_S3", ready.S3)
	ts.Setenv(name+"_GOSSIP", ready.Gossip)
	ts.Setenv(name+"_ID", short(ready.ID))
	running(ts)[name] = p
}

// record copies lines to a file and sends the first to a channel, or "" if there is none.
func record(out io.Reader, file string, first chan<- string) error {
	f, err := os.Create(file)
	if err != nil {
		return err
	}
	s := bufio.NewScanner(out)
	s.Scan()
	first <- s.Text()
	for more := true; more && err == nil; more = s.Scan() {
		_, err = fmt.Fprintln(f, s.Text())
	}
	return errors.Join(err, s.Err(), f.Close())
}

// signUp makes an account and sets $GRAPEVINE_ACCOUNT_TOKEN: signup HOST:PORT NAME DEVICE.
func signUp(ts *testscript.TestScript, _ bool, args []string) {
	in := client.SignUp{Username: args[1], Password: "correct horse", Device: args[2]}
	s, err := client.New("http://"+args[0]).SignUp(context.Background(), in)
	ts.Check(err)
	ts.Setenv("GRAPEVINE_ACCOUNT_TOKEN", s.Session.Token)
}

// postPicture posts $PICTURE with $GRAPEVINE_ACCOUNT_TOKEN, and sets $POST: picture HOST:PORT.
func postPicture(ts *testscript.TestScript, _ bool, args []string) {
	c := client.New("http://"+args[0], client.WithToken(ts.Getenv("GRAPEVINE_ACCOUNT_TOKEN")))
	m, err := c.Upload(context.Background(), strings.NewReader(ts.ReadFile(ts.Getenv("PICTURE"))), "")
	ts.Check(err)
	p, err := c.Post(context.Background(), client.NewPost{Media: []string{m.ID}})
	ts.Check(err)
	ts.Setenv("POST", p.ID)
}

// capture sets a variable to the first group of a pattern in the last standard error: capture NAME PATTERN.
func capture(ts *testscript.TestScript, _ bool, args []string) {
	match := regexp.MustCompile(args[1]).FindStringSubmatch(ts.ReadFile("stderr"))
	if match == nil {
		ts.Fatalf("no match for %s", args[1])
	}
	ts.Setenv(args[0], match[1])
}

// path returns the path of the grapevine command in the script's PATH.
func path(ts *testscript.TestScript) string {
	for _, dir := range strings.Split(ts.Getenv("PATH"), string(os.PathListSeparator)) {
		if f := dir + "/grapevine"; exists(f) {
			return f
		}
	}
	ts.Fatalf("no grapevine in PATH")
	return ""
}

func exists(f string) bool {
	_, err := os.Stat(f)
	return err == nil
}

func (p *process) stop() error {
	if err := p.cmd.Process.Signal(syscall.SIGTERM); errors.Is(err, os.ErrProcessDone) {
		return nil
	}
	return p.wait()
}

// wait waits for the process to exit.
func (p *process) wait() error {
	select {
	case err := <-p.done:
		return err
	case <-time.After(waitTimeout):
		return errors.Join(errors.New("the node does not end"), p.cmd.Process.Kill())
	}
}

// halt stops a node gracefully: halt NAME.
func halt(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(of(ts, args[0]).stop())
}

// crash kills a node: crash NAME.
func crash(ts *testscript.TestScript, _ bool, args []string) {
	p := of(ts, args[0])
	ts.Check(p.cmd.Process.Kill())
	_ = p.wait() // the error says that it was killed
}

// ends waits for a node to exit by itself with code 0: ends NAME.
func ends(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(of(ts, args[0]).wait())
}

// exits runs a command that must exit with this code: exits CODE COMMAND….
func exits(ts *testscript.TestScript, _ bool, args []string) {
	code := 0
	err := ts.Exec(args[1], args[2:]...)
	var ended *exec.ExitError
	if errors.As(err, &ended) {
		code = ended.ExitCode()
	} else {
		ts.Check(err)
	}
	if strconv.Itoa(code) != args[0] {
		ts.Fatalf("%v ended with %d", args[1:], code)
	}
}

// shows repeats a command, whether it succeeds or not, until its output matches a
// pattern: shows PATTERN COMMAND….
func shows(ts *testscript.TestScript, _ bool, args []string) {
	pattern := regexp.MustCompile(args[0])
	began := time.Now()
	for {
		_ = ts.Exec(args[1], args[2:]...) // only the output matters
		if pattern.MatchString(ts.ReadFile("stdout")) {
			return
		}
		if time.Since(began) > waitTimeout {
			ts.Fatalf("%v never showed %s", args[1:], args[0])
		}
		pauseSince(began)
	}
}

// pauseSince waits between two attempts of a command. Each costs a tenth of a second of CPU time, which the nodes
// need, so the pauses grow with the wait.
func pauseSince(began time.Time) {
	time.Sleep(min(50*time.Millisecond+time.Since(began)/4, time.Second))
}

// until repeats a command until it succeeds or, with !, fails: [!] until COMMAND….
func until(ts *testscript.TestScript, neg bool, args []string) {
	began := time.Now()
	for {
		err := ts.Exec(args[0], args[1:]...)
		if (err == nil) != neg {
			return
		}
		if time.Since(began) > waitTimeout {
			ts.Fatalf("%v never came to be", args)
		}
		pauseSince(began)
	}
}
