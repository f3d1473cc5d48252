package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"text/tabwriter"

	"grapevine/testnet/internal/cluster"
	"grapevine/testnet/internal/load"
	"grapevine/testnet/internal/sample"
	"grapevine/testnet/internal/showcase"
)

// up runs a testnet until ctx ends.
func up(ctx context.Context, o *options) (err error) {
	var stopping atomic.Bool
	c, err := start(ctx, o, func(index int, end error) {
		if end != nil || !stopping.Load() {
			fmt.Fprintf(o.stderr, "node %d exited: %v (its log: %s)\n", index, end, filepath.Join(o.dir(), fmt.Sprintf("node%d.log", index)))
		}
	})
	if errors.Is(err, cluster.ErrRunning) {
		return fmt.Errorf("%w; stop it with: go run ./testnet stop%s, or choose another -data DIR", err, dataHint(o))
	}
	if c == nil {
		return err
	}
	defer func() {
		stopping.Store(true)
		err = errors.Join(err, end(o, c))
	}()
	if err == nil {
		err = remember(o)
	}
	if err == nil {
		err = serve(ctx, o, c)
	}
	if ctx.Err() != nil {
		fmt.Fprintln(o.stderr, "\nstopping")
		return nil
	}
	return err
}

// start builds the program and starts the nodes. The cluster it returns, if any,
// must be ended even after an error.
func start(ctx context.Context, o *options, exited func(int, error)) (*cluster.Cluster, error) {
	binary := o.bin
	if binary == "" {
		binary = filepath.Join(o.dir(), "grapevine")
	}
	binary, err := filepath.Abs(binary)
	if err != nil {
		return nil, err
	}
	c, err := cluster.Create(o.dir(), binary, exited)
	if err != nil {
		return nil, err
	}
	c.Env = o.env
	if o.bin == "" {
		if err := cluster.Build(ctx, cluster.Program, binary, o.stderr); err != nil {
			return c, err
		}
	}
	return c, c.Start(ctx, o.nodes, func(n cluster.Node) {
		fmt.Fprintf(o.stderr, "node %d serves on %s\n", n.Index, n.URL())
	})
}

// startTemporary is like start, in a temporary directory that end removes.
func startTemporary(ctx context.Context, o *options, name string) (*cluster.Cluster, error) {
	dir, err := os.MkdirTemp("", "grapevine-"+name+"-")
	if err != nil {
		return nil, err
	}
	o.data = dir
	defer func() { o.data = "" }()
	return start(ctx, o, func(int, error) {})
}

// serve loads the data, prints the nodes and how to use them, and waits until ctx ends.
func serve(ctx context.Context, o *options, c *cluster.Cluster) error {
	if err := loadSample(ctx, o, c); err != nil {
		return err
	}
	if err := loadPaths(ctx, o, c, o.loads); err != nil {
		return err
	}
	if err := welcome(o, c); err != nil {
		return err
	}
	<-ctx.Done()
	return nil
}

// showcaseMark returns the path of the file that says that a testnet has the showcase.
func showcaseMark(c *cluster.Cluster) string { return filepath.Join(c.Dir(), "showcase") }

// loadSample loads the village. Only a new testnet gets the showcase, so that a restart changes nothing.
func loadSample(ctx context.Context, o *options, c *cluster.Cluster) error {
	village, err := sample.Load()
	if err != nil {
		return err
	}
	_, isOld, err := load.ReadJournal(c.Dir(), sample.Kind)
	if err != nil {
		return err
	}
	if err := loadInto(ctx, o, c, village); err != nil || isOld {
		return err
	}
	done, _, err := load.ReadJournal(c.Dir(), sample.Kind)
	if err != nil {
		return err
	}
	s, err := c.State()
	if err != nil {
		return err
	}
	token, err := c.OperatorToken()
	if err != nil {
		return err
	}
	nodes := connect(s.RunningNodes())
	defer nodes.Close()
	if err := showcase.Add(ctx, nodes, token, village, done); err != nil {
		return err
	}
	return os.WriteFile(showcaseMark(c), nil, 0o600)
}

// end stops the nodes and removes the run directory if it is temporary and -keep is not
// set.
func end(o *options, c *cluster.Cluster) error {
	err := c.Stop()
	if o.data == "" && !o.keep && err == nil {
		return os.RemoveAll(c.Dir())
	}
	return err
}

// welcome prints the nodes and how to use them.
func welcome(o *options, c *cluster.Cluster) error {
	s, err := c.State()
	if err != nil {
		return err
	}
	fmt.Fprintln(o.stdout)
	t := tabwriter.NewWriter(o.stdout, 0, 0, 3, ' ', 0)
	fmt.Fprintln(t, "NODE\tURL\tID\tPID")
	for _, n := range s.Nodes {
		fmt.Fprintf(t, "%d\t%s\t%s\t%d\n", n.Index, n.URL(), n.ID, n.Process.PID)
	}
	if err := t.Flush(); err != nil {
		return err
	}
	url := func(i int) string { return s.Nodes[i%len(s.Nodes)].URL() }
	fmt.Fprintf(o.stdout, `
Open %[3]s in a browser, or any of the others, and log in as
%[1]s with the password %[2]s. All accounts and posts are sample data.
%[9]s
With curl:

  TOKEN=$(curl -s --json '{"username":"%[1]s","password":"%[2]s"}' %[3]s/v1/sessions | sed 's/.*"token":"\([^"]*\)".*/\1/')
  curl -s -H "Authorization: Bearer $TOKEN" '%[4]s/v1/timelines/home?limit=3'
  curl -s -H "Authorization: Bearer $TOKEN" --json '{"text":"Pass it on."}' %[5]s/v1/posts

Every node is also an S3-compatible object store. With an account's access key:

  eval $(curl -s -X POST -H "Authorization: Bearer $TOKEN" %[3]s/v1/users/me/keys |
    sed 's/.*"access_key":"\([^"]*\)","secret_key":"\([^"]*\)".*/export AWS_ACCESS_KEY_ID=\1 AWS_SECRET_ACCESS_KEY=\2/')
  aws --endpoint-url http://%[8]s --region us-east-1 s3 mb s3://my-bucket

To see the cluster in the console, open /cluster and enter the operator token:

  go run ./cmd/grapevine token --secret-file %[6]s/secret
%[10]s
To break or check more: go run ./testnet COMMAND%[7]s
where COMMAND is partition '%[11]s', heal, check, status or load DIR.
Data and logs are in %[6]s. Press Ctrl-C to stop.
`, sample.Visitor, sample.Password(sample.Visitor), url(0), url(1), url(2), c.Dir(), dataHint(o), s.Nodes[0].S3,
		adminHint(c), experiment(o, s.Nodes), s.ExampleSplit())
	return nil
}

// adminHint returns the lines with the admin's login, if the testnet has one.
func adminHint(c *cluster.Cluster) string {
	if _, err := os.Stat(showcaseMark(c)); err != nil {
		return ""
	}
	return fmt.Sprintf("To decide a report and open the admin's pages, log in as\n%s with the password %s.\n",
		showcase.Admin, sample.Password(showcase.Admin))
}

// experiment returns the paragraph that suggests what to try first, if there is a node to spare.
func experiment(o *options, nodes []cluster.Node) string {
	if len(nodes) < 2 {
		return ""
	}
	return fmt.Sprintf(`
Try this, in a second terminal: lose a node while you post.

  1. go run ./testnet kill 2%[1]s
  2. Write a post at %[2]s. It works as before.
  3. go run ./testnet restart 2%[1]s
  4. Open %[3]s/@%[4]s. Node 2 has the post that it missed.
`, dataHint(o), nodes[0].URL(), nodes[1].URL(), sample.Visitor)
}

// dataHint returns the flag that the other verbs need to find this testnet.
func dataHint(o *options) string {
	if o.data == "" {
		return ""
	}
	return " -data " + o.data
}
