package operator

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node/apitypes"
	"grapevine/node/ops/health"
	"grapevine/p2p"
	"grapevine/store"
)

const (
	// protoReport requests a node's report. The request is a byte of flags, and the reply is a
	// report in JSON.
	protoReport = "node/report"
	// protoReportOf asks a node to fetch the report of another. The request is a byte of flags and
	// an id, and the reply is a report in JSON.
	protoReportOf = "node/report/of"
	// reportTimeout is the timeout for a node's report, and digestTimeout for a report with digests
	// of all rows.
	reportTimeout = 2 * time.Second
	digestTimeout = 8 * time.Second
	// indirectTimeout is the timeout for the reports of nodes that only other nodes can reach.
	indirectTimeout = time.Second
	// reportsAtOnce is the maximum number of concurrent requests.
	reportsAtOnce = 16
)

// The flags of a request for a report.
const (
	wantPartitions byte = 1 << iota
	wantDigests
	wantPublic // what a monitor may know
)

// Overview implements httpapi.Inspector.
func (s *Service) Overview(ctx context.Context, partitions, digest bool) (apitypes.Overview, error) {
	var flags byte
	wait := reportTimeout
	if partitions {
		flags |= wantPartitions
	}
	if digest {
		flags, wait = flags|wantPartitions|wantDigests, digestTimeout
	}
	return s.overview(ctx, flags, wait), nil
}

// overview collects the reports of all members.
func (s *Service) overview(ctx context.Context, flags byte, wait time.Duration) apitypes.Overview {
	members := slices.DeleteFunc(s.Members(ctx), func(m apitypes.Member) bool {
		return m.RingState == health.Gone || !health.InRing(m) && !m.Alive && !m.Self
	})
	reports := s.reports(ctx, members, flags, wait)
	out := apitypes.Overview{
		Node: string(s.self()), At: s.cfg.Now().UTC(), Ring: s.Ring(ctx), Owners: s.places(members),
		Nodes: make([]apitypes.NodeReport, 0, len(reports)),
	}
	all := health.Reports{Ring: out.Ring, Owners: s.owners()}
	for _, r := range reports {
		if flags&wantPublic != 0 {
			r = publicReport(r)
		}
		out.Nodes = append(out.Nodes, r.NodeReport)
		all.Nodes = append(all.Nodes, r.view())
	}
	out.Verdict, out.Lacking = health.Of(all, health.Review(out)...), lacking(all, out.Owners, members)
	return out
}

// lacking lists the partitions of which an owner has no complete copy.
func lacking(reports health.Reports, owners [][]int, members []apitypes.Member) []apitypes.Lack {
	out := []apitypes.Lack{}
	for p, nodes := range owners {
		without := slices.DeleteFunc(slices.Clone(nodes), func(n int) bool { return reports.Holds(members[n].ID, p) })
		if len(without) > 0 {
			out = append(out, apitypes.Lack{Partition: p, Nodes: without})
		}
	}
	return out
}

// reports fetches the reports of members, in their order.
func (s *Service) reports(ctx context.Context, members []apitypes.Member, flags byte, wait time.Duration) []report {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	out := make([]report, len(members))
	var all errgroup.Group
	all.SetLimit(reportsAtOnce)
	for n, m := range members {
		all.Go(func() error {
			out[n] = s.reportOf(ctx, m, flags)
			return nil
		})
	}
	_ = all.Wait() // errors are in the reports
	s.indirectReports(ctx, out, flags)
	return out
}

// indirectReports fetches, through other nodes, the reports of members that they can reach and this
// node cannot.
func (s *Service) indirectReports(ctx context.Context, reports []report, flags byte) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), indirectTimeout)
	defer cancel()
	var all errgroup.Group
	all.SetLimit(reportsAtOnce)
	direct := slices.Clone(reports)
	for n, r := range direct {
		if r.Health != nil {
			continue
		}
		id := r.Member.ID
		all.Go(func() error {
			for _, by := range direct {
				reaches := slices.ContainsFunc(by.Sees, func(c health.Contact) bool { return c.ID == id && c.Alive && c.Reachable })
				if !reaches || by.Member.Self {
					continue
				}
				var around report
				reply, err := s.cfg.Transport.Call(ctx, p2p.NodeID(by.Member.ID), protoReportOf, append([]byte{flags}, id...))
				if err == nil && json.Unmarshal(reply, &around) == nil {
					around.Member = r.Member
					reports[n] = around
					return nil
				}
			}
			return nil
		})
	}
	_ = all.Wait() // if none responds, the original error is kept
}

// answerReportOf is the handler of protoReportOf.
func (s *Service) answerReportOf(ctx context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
	if len(request) < 2 || !slices.ContainsFunc(s.Members(ctx), func(m apitypes.Member) bool { return m.ID == string(request[1:]) }) {
		return nil, &p2p.RemoteError{Code: "malformed", Message: "no member has this id"}
	}
	return s.cfg.Transport.Call(ctx, p2p.NodeID(request[1:]), protoReport, request[:1])
}

// report is a node's description of itself for an overview: the part that the console
// shows, and the part that only health.Of needs.
type report struct {
	apitypes.NodeReport
	Cluster string `json:"cluster,omitempty"`
	Digest  string `json:"ring_digest,omitempty"`
	Whole   []byte `json:"whole,omitempty"` // a partitionSet
	// BlockBytes is the size of its file blocks, which Load does not include.
	BlockBytes int64 `json:"block_bytes,omitempty"`
}

// view returns the input of health.Of.
func (r report) view() health.View {
	v := health.ViewOf(r.NodeReport)
	v.Cluster, v.Digest = r.Cluster, r.Digest
	for p := range store.Partition(8 * len(r.Whole)) {
		v.Whole = append(v.Whole, partitionSet(r.Whole).has(p))
	}
	return v
}

// reportOf fetches the report of one member.
func (s *Service) reportOf(ctx context.Context, m apitypes.Member, flags byte) report {
	var r report
	var err error
	if m.Self {
		r, err = s.report(ctx, flags)
	} else if !m.Alive {
		err = errors.New("it does not answer the failure detector")
	} else {
		var reply []byte
		if reply, err = s.cfg.Transport.Call(ctx, p2p.NodeID(m.ID), protoReport, []byte{flags}); err == nil {
			err = json.Unmarshal(reply, &r)
		}
		if err != nil {
			err = fmt.Errorf("it does not answer on the data streams: %w", err)
		}
	}
	if err != nil {
		return report{NodeReport: apitypes.NodeReport{Member: m, Error: err.Error()}}
	}
	r.Member = m
	return r
}

// answerReport is the handler of protoReport.
func (s *Service) answerReport(ctx context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
	if len(request) != 1 {
		return nil, &p2p.RemoteError{Code: "malformed", Message: "the request cannot be read: it is from a different version"}
	}
	r, err := s.report(ctx, request[0])
	if err != nil {
		return nil, &p2p.RemoteError{Code: "unavailable", Message: err.Error()}
	}
	return json.Marshal(r)
}

func (s *Service) report(ctx context.Context, flags byte) (report, error) {
	load, err := s.Load(ctx)
	if err != nil {
		return report{}, err
	}
	own, ring := s.Health(ctx), s.Ring(ctx)
	r := report{
		NodeReport: apitypes.NodeReport{
			Health: &own, Load: &load, Rates: s.past.Latest(), Sees: health.Contacts(s.Members(ctx)), Rows: s.rows(),
			Settings: s.settings(), Certificate: s.certificate(),
		},
		Cluster: ring.Cluster, Digest: ring.Digest, Whole: s.completePartitions(), BlockBytes: s.cfg.BlockBytes(),
	}
	if flags&wantPublic == 0 {
		r.Tasks = s.tasks()
		links := s.Links(ctx)
		if r.Links = &links; s.cfg.LastBackup != nil {
			r.LastBackup = s.cfg.LastBackup()
		}
	}
	if flags&wantPartitions == 0 {
		return r, nil
	}
	all, err := s.Partitions(ctx, flags&wantDigests != 0)
	if err != nil {
		return r, err
	}
	for _, p := range all {
		if p.Local {
			r.Held = append(r.Held, apitypes.HeldPartition{
				ID: p.ID, CaughtUp: p.CaughtUp, Rows: p.Rows, Bytes: p.Bytes, Log: p.Log, Vector: p.Vector, Digest: p.Digest,
			})
		}
	}
	return r, nil
}

func (s *Service) settings() *apitypes.NodeSettings {
	return &apitypes.NodeSettings{
		Common: s.cfg.Settings(), Admin: s.cfg.Admin, PublicURL: s.cfg.PublicURL, Loopback: s.cfg.Loopback,
		LacksFFmpeg: s.cfg.LacksFFmpeg, LacksSignUpLimit: s.cfg.LacksSignUpLimit,
	}
}

func (s *Service) certificate() *apitypes.Certificate {
	if s.cfg.Certificate == nil {
		return nil
	}
	return new(s.cfg.Certificate())
}

func (s *Service) tasks() (all []apitypes.Task) {
	for _, t := range s.cfg.Tasks() {
		all = append(all, apitypes.Task{
			Name: t.Name, Scope: string(t.Scope), PeriodSeconds: t.Period.Seconds(), Destroys: t.Destroys,
			State: string(t.State), LastSuccess: t.LastSuccess.UTC(), Failures: t.Failures,
			LastError: t.LastError, LastErrorAt: t.LastErrorAt.UTC(),
		})
	}
	return all
}

// rows counts the rows of the partitions that the node owns.
func (s *Service) rows() (n int) {
	for _, p := range s.cfg.Store.Status() {
		if slices.Contains(p.Owners, s.self()) {
			n += p.Rows
		}
	}
	return n
}

// owners returns the owners of each partition, the first owner first.
func (s *Service) owners() [][]string {
	var out [][]string
	for _, p := range s.cfg.Store.Status() {
		out = append(out, idStrings(p.Owners))
	}
	return out
}

// places returns the owners of each partition as indexes into members.
func (s *Service) places(members []apitypes.Member) [][]int {
	at := map[string]int{}
	for n, m := range members {
		at[m.ID] = n
	}
	out := [][]int{}
	for _, ids := range s.owners() {
		owners := make([]int, 0, len(ids))
		for _, id := range ids {
			if n, ok := at[id]; ok {
				owners = append(owners, n)
			}
		}
		out = append(out, owners)
	}
	return out
}
