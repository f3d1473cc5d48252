package simulation

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"time"
)

// Action is one step of a schedule: a client's call, or a fault or change of the cluster. Nodes,
// sessions, rows and people are counted from 1; 0 means none. An action that makes no sense at its
// time, such as a restart of a running node, does nothing. Any part of a schedule is therefore a
// valid schedule.
type Action struct {
	After   time.Duration `json:"after"` // since the previous action
	Kind    string        `json:"kind"`
	Node    int           `json:"node,omitempty"`
	Peer    int           `json:"peer,omitempty"` // the other node
	Session int           `json:"session,omitempty"`
	Row     int           `json:"row,omitempty"`
	N       int           `json:"n,omitempty"` // in the kind's unit
}

func (a Action) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%-13s", a.Kind)
	for _, part := range []struct {
		name string
		n    int
	}{{"node", a.Node}, {"peer", a.Peer}, {"session", a.Session}, {"row", a.Row}, {kinds[a.Kind].unit, a.N}} {
		if part.n != 0 {
			fmt.Fprintf(&b, " %s %d", part.name, part.n)
		}
	}
	return b.String()
}

// Schedule describes one run: a cluster, its network, and the actions.
type Schedule struct {
	Seed      uint64        `json:"seed"` // of the network, the disks, and all random choices
	Nodes     int           `json:"nodes"`
	MaxDelay  time.Duration `json:"max_delay"`           // of a message, one way
	Loss      float64       `json:"loss"`                // of gossip, as a probability
	Duplicate float64       `json:"duplicate"`           // of gossip, as a probability
	RowCache  uint64        `json:"row_cache,omitempty"` // its size in bytes; 0 is more than any run needs
	Federates bool          `json:"federates,omitempty"` // the cluster exchanges activities with two other servers
	Acts      []Action      `json:"acts,omitempty"`

	// ReplaceAfter is --replace-after; 0 is never.
	ReplaceAfter time.Duration `json:"replace_after,omitempty"`
	// MinCopies is --min-copies; 0 is its default.
	MinCopies int `json:"min_copies,omitempty"`
}

// Write writes the schedule to a file, one action per line.
func (s Schedule) Write(path string) error {
	head := s
	head.Acts = nil
	lines := []any{head}
	for _, a := range s.Acts {
		lines = append(lines, a)
	}
	var b []byte
	for _, line := range lines {
		encoded, err := json.Marshal(line)
		if err != nil {
			return fmt.Errorf("schedule: %w", err)
		}
		b = append(append(b, encoded...), '\n')
	}
	return os.WriteFile(path, b, 0o600)
}

// ReadSchedule reads what Write wrote.
func ReadSchedule(path string) (Schedule, error) {
	f, err := os.Open(path)
	if err != nil {
		return Schedule{}, fmt.Errorf("schedule: %w", err)
	}
	defer f.Close()
	var s Schedule
	lines := json.NewDecoder(f)
	lines.DisallowUnknownFields()
	err = lines.Decode(&s)
	for err == nil && lines.More() {
		var a Action
		if err = lines.Decode(&a); err == nil && kinds[a.Kind].do == nil {
			err = fmt.Errorf("there are no acts of kind %q", a.Kind)
		}
		s.Acts = append(s.Acts, a)
	}
	if err != nil {
		return Schedule{}, fmt.Errorf("schedule %s: %w", path, err)
	}
	return s, nil
}
