package main

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"grapevine/node/client"
	"grapevine/services/platform/tasks"
)

type tasksVerb struct {
	operator `embed:""`
	Name     string        `arg:"" optional:"" help:"Show this task on each node."`
	Timeout  time.Duration `default:"5s" help:"Time to wait for the answer. (${default})"`
}

// Help implements kong.HelpProvider.
func (tasksVerb) Help() string {
	return `Without a name, each task is shown for the node on which it does worst. Exit code 1 means that
a task is failing or overdue. This needs the operator token.

  grapevine tasks --secret-file secret
  grapevine tasks fire_timers --secret-file secret
  grapevine tasks --secret-file secret -o json | jq '.items[] | select(.failures > 0)'

The states:
  scheduled   it waits for its next run
  running     a run is in progress
  done        it need not run again
  standby     another node runs it
  waiting     for unreachable nodes, or until the node's clock is confirmed
  retrying    its last run has failed
  failing     its runs have failed for 30 s, which status reports
  overdue     its run takes too long, which status reports`
}

// maxErrorWidth is the most characters that are printed of a task's error.
const maxErrorWidth = 500

// nodeTask is a task on one node.
type nodeTask struct {
	Node string `json:"node"`
	client.Task
}

// trouble orders states by how much they matter to an operator.
func (t nodeTask) trouble() int {
	return slices.Index([]tasks.State{
		tasks.Standby, tasks.Done, tasks.Scheduled, tasks.Running,
		tasks.Waiting, tasks.Retrying, tasks.Overdue, tasks.Failing,
	}, tasks.State(t.State))
}

func (t nodeTask) isProblem() bool {
	return t.State == string(tasks.Failing) || t.State == string(tasks.Overdue)
}

func (v *tasksVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	within := *c
	within.client = api
	o, err := fetchOverview(&within, v.Timeout, true)
	if err != nil {
		return within.withAdvice(err)
	}
	all, silent := v.tasksOf(o)
	if len(all) == 0 && v.Name != "" {
		return &hinted{fmt.Errorf("no node has a task named %q", v.Name), "leave out the name to list the tasks"}
	}
	if c.json {
		err = c.encode(map[string]any{"items": all, "not_seen": silent})
	} else {
		v.print(&within, o, all)
	}
	if err == nil && slices.ContainsFunc(all, nodeTask.isProblem) {
		return errQuiet
	}
	return err
}

// tasksOf returns the wanted tasks by name, each first on the node where it does worst, and the nodes that list none.
func (v *tasksVerb) tasksOf(o client.Overview) (all []nodeTask, silent []string) {
	all, silent = []nodeTask{}, []string{}
	for _, n := range o.Nodes {
		if len(n.Tasks) == 0 {
			silent = append(silent, n.Member.ID)
		}
		for _, t := range n.Tasks {
			if v.Name == "" || v.Name == t.Name {
				all = append(all, nodeTask{n.Member.ID, t})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b nodeTask) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), b.trouble()-a.trouble(), b.LastErrorAt.Compare(a.LastErrorAt))
	})
	return all, silent
}

func (v *tasksVerb) print(c *console, o client.Overview, all []nodeTask) {
	ago := func(at time.Time) string {
		if at.IsZero() {
			return "-"
		}
		return max(o.At.Sub(at), 0).Round(time.Second).String() + " ago"
	}
	if v.Name == "" {
		all = slices.CompactFunc(slices.Clone(all), func(a, b nodeTask) bool { return a.Name == b.Name })
	}
	t := head("task", "scope", "every", "node", "state", "last success", "last error")
	for _, task := range all {
		every := time.Duration(task.PeriodSeconds * float64(time.Second))
		t.add(task.Name, task.Scope, every.String(), c.nameOf(task.Node), task.State,
			ago(task.LastSuccess), ago(task.LastErrorAt))
	}
	c.table(t)
	for _, task := range all {
		if isCurrent := task.LastErrorAt.After(task.LastSuccess); isCurrent || v.Name != "" && task.LastError != "" {
			fmt.Fprintf(c.out, "\n%s on %s: %s\n", task.Name, c.nameOf(task.Node), oneLine(task.LastError, maxErrorWidth))
		}
	}
	for _, n := range o.Nodes {
		if n.Health == nil {
			fmt.Fprintf(c.out, "\nNode %s does not answer.\n", c.nameOf(n.Member.ID))
		}
	}
}
