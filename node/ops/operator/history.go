package operator

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node/apitypes"
	"grapevine/node/ops/health"
	"grapevine/node/ops/history"
	"grapevine/p2p"
)

const (
	// protoHistory asks a node for its past load: a historyRequest -> a apitypes.NodeHistory,
	// both in JSON.
	protoHistory = "node/history"
	// protoOthers asks a node for what it remembers of the load of others: a historyRequest ->
	// a list of apitypes.NodeHistory, both in JSON.
	protoOthers = "node/history/others"
	// protoEvents asks a node what it saw happen: nothing -> a list of apitypes.Event in JSON.
	protoEvents = "node/events"
)

type historyRequest struct {
	Span  string    `json:"span"`
	After time.Time `json:"after"`
	Of    []string  `json:"of,omitempty"` // ids of nodes, for protoOthers
}

// newHistory creates this node's history.
func (s *Service) newHistory() *history.History {
	return history.New(history.Config{
		Node: string(s.self()), Load: s.Load, Members: s.Members, Updates: s.cfg.Members.Updates,
		Problems: s.ownProblems, Ask: s.askHistory, File: s.cfg.History, Now: s.cfg.Now, Log: s.cfg.Log,
	})
}

// Past returns the record of this node's load and events.
func (s *Service) Past() *history.History { return s.past }

// ownProblems returns this node's problems, except reports that other nodes are down.
func (s *Service) ownProblems(ctx context.Context) []apitypes.HealthProblem {
	members := s.Members(ctx)
	return slices.DeleteFunc(s.Health(ctx).Problems, func(p apitypes.HealthProblem) bool {
		return slices.ContainsFunc(members, func(m apitypes.Member) bool { return strings.HasPrefix(p.What, health.Down(m.Short)) })
	})
}

// askHistory fetches another node's load history.
func (s *Service) askHistory(ctx context.Context, node, span string, after time.Time) (out apitypes.NodeHistory, err error) {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	question, _ := json.Marshal(historyRequest{Span: span, After: after}) // cannot fail
	reply, err := s.cfg.Transport.Call(ctx, p2p.NodeID(node), protoHistory, question)
	if err != nil {
		return out, err
	}
	return out, json.Unmarshal(reply, &out)
}

func (s *Service) answerHistory(_ context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
	return answerPast(request, func(q historyRequest) any { return s.past.Load(q.Span, q.After) })
}

func (s *Service) answerOthers(_ context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
	return answerPast(request, func(q historyRequest) any { return s.past.Others(q.Of, q.Span, q.After) })
}

func answerPast(request []byte, answer func(historyRequest) any) ([]byte, error) {
	var q historyRequest
	if err := json.Unmarshal(request, &q); err != nil {
		return nil, &p2p.RemoteError{Code: "malformed", Message: "the request cannot be read: it is from a different version"}
	}
	return json.Marshal(answer(q))
}

func (s *Service) answerEvents(context.Context, p2p.NodeID, []byte) ([]byte, error) {
	return json.Marshal(s.past.Events())
}

// History implements httpapi.Inspector.
func (s *Service) History(ctx context.Context, span string, after time.Time) apitypes.History {
	out := apitypes.History{Span: span, StepSeconds: int(history.Step(span) / time.Second), Nodes: []apitypes.NodeHistory{}}
	silent := historyRequest{Span: span, After: after}
	question, _ := json.Marshal(silent) // cannot fail
	for _, a := range askAll[apitypes.NodeHistory](ctx, s, protoHistory, question) {
		if a.err != nil {
			a.value = apitypes.NodeHistory{Error: a.err.Error(), At: []int64{}, Figures: map[string][]float64{}}
			silent.Of = append(silent.Of, a.member.ID)
		}
		a.value.Node = a.member.ID
		out.Nodes = append(out.Nodes, a.value)
	}
	if len(silent.Of) > 0 {
		s.addNeighbourCopies(ctx, silent, out.Nodes)
	}
	return out
}

// addNeighbourCopies adds the history that other nodes keep for nodes that do not respond.
func (s *Service) addNeighbourCopies(ctx context.Context, silent historyRequest, nodes []apitypes.NodeHistory) {
	question, _ := json.Marshal(silent) // cannot fail
	for _, a := range askAll[[]apitypes.NodeHistory](ctx, s, protoOthers, question) {
		for _, past := range a.value {
			i := slices.IndexFunc(nodes, func(n apitypes.NodeHistory) bool { return n.Node == past.Node })
			if i >= 0 && nodes[i].Error != "" && len(past.At) > len(nodes[i].At) {
				nodes[i].At, nodes[i].Figures = past.At, past.Figures
			}
		}
	}
}

// Events implements httpapi.Inspector.
func (s *Service) Events(ctx context.Context) []apitypes.Event {
	out := []apitypes.Event{}
	for _, a := range askAll[[]apitypes.Event](ctx, s, protoEvents, nil) {
		out = append(out, a.value...)
	}
	slices.SortStableFunc(out, func(a, b apitypes.Event) int { return b.At.Compare(a.At) })
	return out
}

// answer is a member's reply, or the error.
type answer[T any] struct {
	member apitypes.Member
	value  T
	err    error
}

// askAll queries all members, including this node, and returns their replies in id order.
func askAll[T any](ctx context.Context, s *Service, protocol string, question []byte) []answer[T] {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	members := slices.DeleteFunc(s.Members(ctx), func(m apitypes.Member) bool { return m.RingState == health.Gone })
	out := make([]answer[T], len(members))
	var all errgroup.Group
	all.SetLimit(reportsAtOnce)
	for i, m := range members {
		a := &out[i]
		a.member = m
		if !m.Alive && !m.Self {
			a.err = errors.New("it does not answer the failure detector")
			continue
		}
		all.Go(func() error {
			reply, err := s.cfg.Transport.Call(ctx, p2p.NodeID(m.ID), protocol, question)
			if err == nil {
				err = json.Unmarshal(reply, &a.value)
			}
			a.err = err
			return nil
		})
	}
	_ = all.Wait() // errors are in the answers
	return out
}
