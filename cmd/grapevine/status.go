package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/health"
)

type statusVerb struct {
	operator `embed:""`
	watching `embed:""`
	Timeout  time.Duration `default:"5s" help:"Time to wait for the answer. (${default})"`
}

// Help implements kong.HelpProvider.
func (statusVerb) Help() string {
	return `Exit code 0 means that the cluster is healthy. Like the other commands that show the cluster, it needs
the secret, the operator token or the monitoring token, except at a node's --admin address.

  grapevine status --data /var/lib/grapevine
  grapevine status --node http://10.0.0.7:7400 --secret-file secret
  grapevine status --watch
  grapevine status -o json | jq .safe_to_restart_next

The columns, with ? for what a node that does not answer cannot say:

  OWNED         partitions that the node should have a copy of
  CAUGHT UP     owned partitions that are complete and up to date
  COPYING       partitions that it is still copying and will then own
  LOG ENTRIES   writes that it keeps until all owners have them
  TOMBSTONES    deletions that it keeps until all owners have them
  REQ/S         requests per second; this and the next three cover the last 5 s
  LATENCY       mean time of a request
  QUEUED        mean time that a write waits for its turn
  LOAD          use of the busiest resource: CPU, the request limit or disk space`
}

// Run fails if there is a problem.
func (v *statusVerb) Run(c *console) error {
	c, operates, err := v.withToken(c)
	if err != nil {
		return err
	}
	return v.run(c, func(c *console) error { return v.once(c, operates) })
}

func (v *statusVerb) once(c *console, operates bool) error {
	o, err := fetchOverview(c, v.Timeout, false)
	if err != nil {
		return c.withAdvice(err)
	}
	r := statusOf(o)
	if operates {
		v.addDetails(c, &r)
	}
	for i := range r.Advice {
		r.Advice[i].Do = c.adaptAdvice(r.Advice[i].Do)
	}
	r.doctor = c.adaptAdvice("`grapevine doctor --secret-file FILE`")
	for i := range r.Problems {
		c.nameLostFiles(&r.Problems[i])
		r.Problems[i].Do = c.adaptAdvice(r.Problems[i].Do)
	}
	for i := range r.Notes {
		r.Notes[i] = c.adaptAdvice(r.Notes[i])
	}
	if c.json {
		err = c.encode(r)
	} else {
		r.print(c)
	}
	if err == nil && !r.Well {
		return errQuiet
	}
	return err
}

// addDetails adds the advice and the causes of problems, which only the operator may see. For them the nodes measure
// their links, which takes seconds while one is unreachable, so the verdict does not depend on it.
func (v *statusVerb) addDetails(c *console, r *statusReport) {
	detailed, err := fetchOverview(c, v.Timeout, true)
	if err != nil {
		return // the verdict stands without them
	}
	r.Advice = detailed.Advice
	for i, p := range r.Problems {
		if same := slices.IndexFunc(detailed.Problems, func(f client.Finding) bool { return f.What == p.What }); same >= 0 {
			r.Problems[i].Cause = detailed.Problems[same].Cause
		}
	}
}

// printFinding prints one from the middle of a line.
func printFinding(c *console, f client.Finding, indent string) {
	fmt.Fprintln(c.out, f.What)
	if f.Cause != "" {
		fmt.Fprintf(c.out, "    last error: %s\n", oneLine(f.Cause, maxErrorWidth))
	}
	for _, text := range f.Follows {
		fmt.Fprintf(c.out, "    as a result, %s\n", text)
	}
	fmt.Fprintf(c.out, "%sTo do: %s\n", indent, f.Do)
}

// statusReport is the output of status.
type statusReport struct {
	client.ClusterHealth
	Cluster    string       `json:"cluster"`
	Partitions int          `json:"partitions"`
	Copies     int          `json:"copies"`
	Nodes      []nodeStatus `json:"nodes"`
	doctor     string       // the command that shows the advice
}

// statusOf converts an overview to the output of status. It is pure.
func statusOf(o client.Overview) statusReport {
	r := statusReport{
		ClusterHealth: o.Verdict, Cluster: o.Ring.Cluster, Partitions: o.Ring.Partitions, Copies: o.Ring.Copies,
		Nodes: []nodeStatus{},
	}
	seen := health.ReportsOf(o)
	for _, n := range o.Nodes {
		row := rowOf(n, seen.Alive(n.Member.ID))
		for _, m := range o.Ring.Members {
			if m.ID == row.ID && !row.Answers { // it cannot say, but the ring does
				row.Owned = m.Owned
			}
		}
		r.Nodes = append(r.Nodes, row)
	}
	return r
}

func rowOf(r client.NodeReport, alive bool) nodeStatus {
	n := nodeStatus{
		ID: r.Member.ID, Name: r.Member.Name, HTTP: r.Member.HTTP, Answers: r.Health != nil, Alive: alive,
		State: r.Member.RingState, Edge: r.Member.Edge, Zone: r.Member.Zone, Rows: r.Rows,
	}
	if h := r.Health; h != nil {
		n.Health, n.Uptime, n.Version, n.Formats, n.Load = h.Status, h.UptimeSeconds, h.Version, h.Formats, h.Load
		n.Owned, n.CaughtUp, n.Taking = h.Partitions.Owned, h.Partitions.CaughtUp, h.Partitions.Coming-h.Partitions.ComingCaughtUp
		n.Moved, n.Hints, n.Log, n.Marks = h.Kept.Moved, h.Kept.Hints, h.Stability.LogEntries, h.Stability.Marks
	}
	return n
}

// nodeStatus is one row of the table.
type nodeStatus struct {
	ID       string  `json:"id"`
	Name     string  `json:"name,omitempty"`
	HTTP     string  `json:"http"`
	Answers  bool    `json:"answers"` // it responds to the queried node
	Alive    bool    `json:"alive"`   // it answers, or another node considers it alive
	State    string  `json:"ring_state"`
	Edge     bool    `json:"edge,omitempty"` // it stores no data
	Zone     string  `json:"zone,omitempty"`
	Health   string  `json:"health,omitempty"`
	Owned    int     `json:"owned"`
	CaughtUp int     `json:"caught_up"`
	Rows     int     `json:"rows"`
	Taking   int     `json:"taking"` // future partitions that it is still copying
	Moved    int     `json:"moved"`  // partitions kept until the new owners have confirmed their copies
	Hints    int     `json:"hints"`  // partitions with hints for unreachable owners
	Log      int64   `json:"log_entries"`
	Marks    int64   `json:"marks"`
	Uptime   float64 `json:"uptime_s"`
	Version  string  `json:"version,omitempty"`

	Formats client.Formats `json:"formats"` // all 0 for a build without format numbers

	Load *client.LoadEstimate `json:"load,omitempty"` // nil in the first seconds after a start
}

// load formats the columns for the load.
func (n nodeStatus) load() (requests, response, queue, used string) {
	l := n.Load
	if l == nil {
		return "-", "-", "-", "-"
	}
	resource := map[string]string{"cpu": "CPU", "requests": "request limit", "disk": "disk"}[l.HeadRoom.Limit]
	used = fmt.Sprintf("%.0f%% of %s", 100*(1-l.HeadRoom.Least), resource)
	return rounded(l.Requests), rounded(l.ResponseMillis) + " ms", rounded(l.QueueMillis) + " ms", used
}

func (r statusReport) print(c *console) {
	edge := 0
	for _, n := range r.Nodes {
		if n.Edge {
			edge++
		}
	}
	nodes := count(len(r.Nodes)-edge, "node")
	if edge > 0 {
		nodes += " and " + count(edge, "edge node")
	}
	fmt.Fprintf(c.out, "cluster %s: %s, %s, %s of each row\n", orDash(r.Cluster), nodes, count(r.Partitions, "partition"), count(r.Copies, "copy"))
	verdict := c.paint(green, "Healthy.")
	if !r.Well {
		verdict = c.paint(red, "Unhealthy: "+count(len(r.Problems), "problem")+".")
	}
	fmt.Fprintf(c.out, "%s\n\n", verdict)
	t := head("node", "health", "alive", "ring", "zone", "owned", "caught up", "copying", "rows", "log entries", "tombstones", "req/s", "latency", "queued", "load", "uptime", "http")
	for _, n := range r.Nodes {
		requests, response, queue, used := n.load()
		said := func(number any) any {
			if !n.Answers {
				return "?"
			}
			return number
		}
		t.add(c.nameOf(n.ID), cmp.Or(n.Health, "no answer"), yes(n.Alive), orDash(ringRole(n.State, n.Edge)), orDash(n.Zone),
			n.Owned, said(n.CaughtUp), said(n.Taking), said(n.Rows), said(n.Log), said(n.Marks),
			requests, response, queue, used, uptime(n.Uptime), orDash(n.HTTP))
	}
	c.table(t)
	for _, p := range r.Problems {
		fmt.Fprint(c.out, "\n- ")
		printFinding(c, p, "  ")
	}
	if len(r.Advice) > 0 {
		fmt.Fprintf(c.out, "\nAdvice: %s explains %s that can wait.\n", r.doctor, count(len(r.Advice), "finding"))
	}
	if len(r.UnderWay) > 0 {
		fmt.Fprintf(c.out, "\nIn progress:\n")
	}
	for _, text := range r.UnderWay {
		fmt.Fprintf(c.out, "- %s\n", text)
	}
	for _, n := range r.Notes {
		fmt.Fprintf(c.out, "\nNote: %s\n", n)
	}
	if versions := r.versions(); len(versions) > 0 {
		fmt.Fprintf(c.out, "\nVersion: %s", strings.Join(versions, ", "))
	}
	if u := r.Upgrade; u != nil && u.Finalized {
		fmt.Fprintf(c.out, "\nCluster version: %d, finalized", u.Version)
	}
	if r.SafeToRestartNext {
		fmt.Fprintf(c.out, "\nSafe to restart the next node: yes\n")
	} else {
		fmt.Fprintf(c.out, "\nSafe to restart the next node: no, because %s\n", strings.Join(r.WhyNot, "; "))
	}
}

// versions returns those of the nodes that answer, each once.
func (r statusReport) versions() (all []string) {
	for _, n := range r.Nodes {
		if n.Version != "" && !slices.Contains(all, n.Version) {
			all = append(all, n.Version)
		}
	}
	return all
}

func uptime(seconds float64) string {
	if seconds == 0 {
		return "-"
	}
	return time.Duration(seconds * float64(time.Second)).Round(time.Second).String()
}

func count(n int, noun string) string { return health.Count(n, noun) }
