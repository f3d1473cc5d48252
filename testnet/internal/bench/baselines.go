package bench

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"time"

	"github.com/dgraph-io/badger/v4"

	"grapevine/node/ops/loadgen"
	"grapevine/services/social"
)

// A post is four rows in a node's engine: the post, its entries in the author's index and
// in the author's home timeline, and the log entry of the write. The storage baselines
// commit as many rows of about the same size.
const (
	rowsPerPost = 4
	rowBytes    = 150
)

// rows are the rows of one post.
type rows struct{ keys, values [rowsPerPost][]byte }

// postRows returns the n-th post of a writer.
func postRows(writer, n int) (r rows) {
	for i := range r.keys {
		r.keys[i] = fmt.Appendf(nil, "%d/%05d/%012d", i, writer, n)
		r.values[i] = make([]byte, rowBytes)
	}
	return r
}

// commits runs concurrent writers for the duration d, each of which commits repeatedly.
func commits(ctx context.Context, d time.Duration, writers int, commit func(rows) error) (loadgen.Outcome, error) {
	var serial atomic.Int64
	return loadgen.Loop(ctx, writers, d, func(_ context.Context, writer, _ int) error {
		return commit(postRows(writer, int(serial.Add(1))))
	})
}

// openBadger opens a bare Badger database, with synced writes.
func openBadger(dir string) (*badger.DB, error) {
	return badger.Open(badger.DefaultOptions(dir).WithSyncWrites(true).WithDetectConflicts(false).WithLogger(nil).WithMemTableSize(8 << 20))
}

// commit writes posts in one transaction.
func commit(db *badger.DB, posts ...rows) error {
	return db.Update(func(txn *badger.Txn) (err error) {
		for _, p := range posts {
			for i := range p.keys {
				err = errors.Join(err, txn.Set(p.keys[i], p.values[i]))
			}
		}
		return err
	})
}

// maxGroup is a number of posts that is guaranteed to fit in one transaction.
const maxGroup = 512

// grouped measures Badger with one transaction for all waiting commits.
func grouped(ctx context.Context, dir string, d time.Duration, writers int) (o loadgen.Outcome, err error) {
	db, err := openBadger(dir)
	if err != nil {
		return o, err
	}
	type request struct {
		rows
		done chan error
	}
	waiting, closed := make(chan request, maxGroup), make(chan error)
	go func() {
		for first := range waiting {
			posts, writers := []rows{first.rows}, []chan error{first.done}
			for range len(waiting) {
				r := <-waiting
				posts, writers = append(posts, r.rows), append(writers, r.done)
			}
			err := commit(db, posts...)
			for _, done := range writers {
				done <- err
			}
		}
		closed <- db.Close()
	}()
	o, err = commits(ctx, d, writers, func(post rows) error {
		done := make(chan error, 1)
		waiting <- request{post, done}
		return <-done
	})
	close(waiting)
	return o, errors.Join(err, <-closed)
}

// bare measures Badger with a transaction for each commit.
func bare(ctx context.Context, dir string, d time.Duration, writers int) (o loadgen.Outcome, err error) {
	db, err := openBadger(dir)
	if err != nil {
		return o, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	return commits(ctx, d, writers, func(post rows) error { return commit(db, post) })
}

// Serve is the HTTP baseline, which runs in its own process. GET /stored returns the bytes
// that were put there, and GET /page encodes the page that was put there for every
// request. Serve prints its address to out and returns when in ends, which also happens
// when the parent process is gone.
func Serve(in io.Reader, out io.Writer) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	server := &http.Server{Handler: baselineHandler(), ReadHeaderTimeout: callTimeout}
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	fmt.Fprintln(out, listener.Addr())
	_, err = io.Copy(io.Discard, in)
	err = errors.Join(err, server.Close())
	if end := <-served; !errors.Is(end, http.ErrServerClosed) {
		err = errors.Join(err, end)
	}
	return err
}

func baselineHandler() http.Handler {
	var stored atomic.Pointer[[]byte]
	var page atomic.Pointer[social.Page[social.Post]]
	mux := http.NewServeMux()
	mux.HandleFunc("PUT /stored", func(w http.ResponseWriter, r *http.Request) {
		b, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 1<<20))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		stored.Store(&b)
	})
	mux.HandleFunc("GET /stored", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(*stored.Load()) // fails only if the client went away
	})
	mux.HandleFunc("PUT /page", func(w http.ResponseWriter, r *http.Request) {
		var p social.Page[social.Post]
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 1<<20)).Decode(&p); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		page.Store(&p)
	})
	mux.HandleFunc("GET /page", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(page.Load()) // likewise
	})
	return mux
}

// baselineProcess is a running Serve.
type baselineProcess struct {
	addr string
	cmd  *exec.Cmd
	in   io.Closer
}

// startBaseline runs this program again with the arguments that make it call Serve.
func startBaseline(args []string) (*baselineProcess, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(self, args...)
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	f := &baselineProcess{cmd: cmd, in: in}
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		return nil, errors.Join(fmt.Errorf("bench: baseline did not start: %w", err), f.close())
	}
	f.addr = strings.TrimSpace(line)
	return f, nil
}

// put stores the body that the baseline serves at a path.
func (f *baselineProcess) put(path string, body []byte) error {
	c := &conn{addr: f.addr}
	defer c.close()
	_, err := c.call(render("PUT", path, "", body))
	return err
}

func (f *baselineProcess) close() error {
	return errors.Join(f.in.Close(), f.cmd.Wait())
}
