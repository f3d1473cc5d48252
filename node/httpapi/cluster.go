package httpapi

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

type (
	ringReply   struct{ Body apitypes.Ring }
	healthReply struct{ Body apitypes.Health }
	locateReply struct{ Body apitypes.Locate }
)

// outlinePartition returns what a monitor sees of a partition. It gets at most per-node totals about the data,
// because the statistics of one partition reflect the actions of a few people.
func outlinePartition(p apitypes.Partition) apitypes.Partition {
	p.Vector, p.Digest, p.Rows, p.Bytes = "", "", 0, 0
	p.Log, p.WaitsFor, p.Hint = 0, []string{}, false
	if p.Transfer != nil {
		t := outlineTransfer(*p.Transfer)
		p.Transfer = &t
	}
	return p
}

func outlineTransfer(t apitypes.Transfer) apitypes.Transfer {
	t.Rows, t.Bytes = 0, 0
	return t
}

func (a *api) clusterRoutes() {
	tags := []string{"cluster"}
	register(a, monitor, huma.Operation{
		OperationID: "list-members", Method: http.MethodGet, Path: "/v1/cluster/members", Tags: tags,
		Summary: "List the nodes of the cluster, as this node sees them",
	}, func(ctx context.Context, _ *struct{}) (*pageReply[apitypes.Member], error) {
		return page(social.Page[apitypes.Member]{Items: a.Cluster.Members(ctx)}, nil)
	})
	register(a, monitor, huma.Operation{
		OperationID: "get-ring", Method: http.MethodGet, Path: "/v1/cluster/ring", Tags: tags,
		Summary: "Show the nodes in the ring",
	}, func(ctx context.Context, _ *struct{}) (*ringReply, error) {
		return &ringReply{a.Cluster.Ring(ctx)}, nil
	})
	register(a, monitor, huma.Operation{
		OperationID: "list-partitions", Method: http.MethodGet, Path: "/v1/cluster/partitions", Tags: tags,
		Summary:     "List all partitions, their owners, and this node's replicas",
		Description: "Sizes, log lengths and digests require the operator token, because they reveal write activity.",
	}, func(ctx context.Context, in *struct {
		Digest bool `query:"digest" doc:"Include a digest of each local partition's rows, which reads all of them."`
	}) (*pageReply[apitypes.Partition], error) {
		operates := exchangeOf(ctx).IsOperator()
		ps, err := a.Cluster.Partitions(ctx, in.Digest && operates)
		if !operates {
			for i := range ps {
				ps[i] = outlinePartition(ps[i])
			}
		}
		return page(social.Page[apitypes.Partition]{Items: ps}, err)
	})
	register(a, monitor, huma.Operation{
		OperationID: "get-health", Method: http.MethodGet, Path: "/v1/cluster/health", Tags: tags,
		Summary:     "Show this node's problems and how to fix them",
		Description: "Transfer progress for each partition requires the operator token.",
	}, func(ctx context.Context, _ *struct{}) (*healthReply, error) {
		h := a.Cluster.Health(ctx)
		if !exchangeOf(ctx).IsOperator() {
			for i := range h.Transfers {
				h.Transfers[i] = outlineTransfer(h.Transfers[i])
			}
		}
		return &healthReply{h}, nil
	})
	register(a, monitor, huma.Operation{
		OperationID: "locate", Method: http.MethodGet, Path: "/v1/cluster/locate", Tags: tags,
		Summary: "Show which nodes store an ID, an @name or a key",
	}, func(ctx context.Context, in *struct {
		Key string `query:"key" required:"true" minLength:"1" maxLength:"512" doc:"An ID, an @name or any other key."`
	}) (*locateReply, error) {
		l, err := a.Cluster.Locate(ctx, in.Key)
		return &locateReply{l}, err
	})
}

// Inspector provides diagnostics of this node and, through it, of the other nodes. Its errors are
// social.Errors.
type Inspector interface {
	// Links measures the connection to every other node.
	Links(ctx context.Context) apitypes.Links
	// Load returns the node's load metrics.
	Load(ctx context.Context) (apitypes.Load, error)
	// Explain collects an object's copies from every owner.
	Explain(ctx context.Context, id string) (apitypes.Explanation, error)
	// ExplainTo is Explain restricted to what a viewer may see. Anything else is treated as
	// nonexistent.
	ExplainTo(ctx context.Context, viewer social.Identity, id string) (apitypes.Explanation, error)
	// Status is Overview without the operator-only fields.
	Status(ctx context.Context) (apitypes.Overview, error)
	// Overview collects reports from all nodes, optionally with their partitions and row digests.
	Overview(ctx context.Context, partitions, digest bool) (apitypes.Overview, error)
	// History collects the load history of all nodes, for the steps that ended later than after.
	History(ctx context.Context, span string, after time.Time) apitypes.History
	// Events collects the events that all nodes observed, newest first.
	Events(ctx context.Context) []apitypes.Event
}

type (
	linksReply   struct{ Body apitypes.Links }
	loadReply    struct{ Body apitypes.Load }
	explainReply struct{ Body apitypes.Explanation }
)

func (a *api) inspectRoutes() {
	tags := []string{"cluster"}
	register(a, operator, huma.Operation{
		OperationID: "get-links", Method: http.MethodGet, Path: "/v1/cluster/links", Tags: tags,
		Summary: "Measure the round-trip time and clock difference to every other node",
	}, func(ctx context.Context, _ *struct{}) (*linksReply, error) {
		return &linksReply{a.Inspector.Links(ctx)}, nil
	})
	register(a, monitor, huma.Operation{
		OperationID: "get-load", Method: http.MethodGet, Path: "/v1/cluster/load", Tags: tags,
		Summary:     "Show the load of this node: throughput, backlogs and hot keys",
		Description: "Counters are cumulative: compute rates from two answers. /metrics has the same figures and more. Hot keys and partitions are shown only with the operator token.",
	}, func(ctx context.Context, _ *struct{}) (*loadReply, error) {
		l, err := a.Inspector.Load(ctx)
		if !exchangeOf(ctx).IsOperator() {
			l.Hot.Keys, l.Hot.Partitions = []apitypes.HotKey{}, []apitypes.HotPartition{}
		}
		return &loadReply{l}, err
	})
	register(a, accountOrOperator.scoped("read:statuses"), huma.Operation{
		OperationID: "explain", Method: http.MethodGet, Path: "/v1/cluster/explain/{id}", Tags: tags,
		Summary: "Show what each node has stored for an ID, and why",
		Description: "With the operator token, everything is shown, with text and passwords reduced to size and digest. " +
			"With an account's, data that you cannot see is omitted, as are the time, size and digest of writes. " +
			"`POST:READER` explains a post's entry in a reader's home timeline, and " +
			"`FOLLOWER:FOLLOWEE` explains a follow.",
	}, func(ctx context.Context, in *struct {
		ID string `path:"id" maxLength:"643" doc:"The ID of a user or post, an @name, or a pair joined by a colon: POST:READER, FOLLOWER:FOLLOWEE."`
	}) (*explainReply, error) {
		if exchangeOf(ctx).IsOperator() {
			e, err := a.Inspector.Explain(ctx, in.ID)
			return &explainReply{e}, err
		}
		e, err := a.Inspector.ExplainTo(ctx, viewer(ctx), in.ID)
		return &explainReply{e}, err
	})
}

type (
	departureReply   struct{ Body apitypes.Departure }
	certificateReply struct{ Body apitypes.Certificate }
)

// operateRoutes registers the operations that change the cluster.
func (a *api) operateRoutes() {
	tags := []string{"cluster"}
	register(a, operator, huma.Operation{
		OperationID: "confirm-cluster", Method: http.MethodPost, Path: "/v1/cluster/confirm", Tags: tags,
		Summary:     "Confirm that the cluster which this node has started is intended",
		Description: "A node that sees signs of an earlier cluster is not ready, or joins that cluster. After this request it does neither.",

		DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, _ *struct{}) (*struct{}, error) {
		return nil, a.Cluster.ConfirmCluster(ctx)
	})
	register(a, operator, huma.Operation{
		OperationID: "renew-certificate", Method: http.MethodPost, Path: "/v1/cluster/certificate/renew", Tags: tags,
		Summary:     "Order a new TLS certificate now, with a new key",
		Description: "Returns the certificate that will be replaced. The overview shows the new one, or why the order failed. 409 when the node runs without --acme.",

		DefaultStatus: http.StatusAccepted, Errors: []int{http.StatusConflict},
	}, func(ctx context.Context, _ *struct{}) (*certificateReply, error) {
		c, err := a.Cluster.RenewCertificate(ctx)
		return &certificateReply{c}, err
	})
	register(a, operator, huma.Operation{
		OperationID: "cancel-leave", Method: http.MethodDelete, Path: "/v1/cluster/leave", Tags: tags,
		Summary:     "Keep this node in the ring, if it is still waiting to leave",
		Description: "Does nothing if the node is not leaving. 409 when it has already left the ring.",

		DefaultStatus: http.StatusOK, Errors: []int{http.StatusConflict},
	}, func(ctx context.Context, _ *struct{}) (*departureReply, error) {
		d, err := a.Cluster.CancelLeave(ctx)
		return &departureReply{d}, err
	})
	register(a, operator, huma.Operation{
		OperationID: "leave", Method: http.MethodPost, Path: "/v1/cluster/leave", Tags: tags,
		Summary:     "Remove this node: move its data to the others, then stop it",
		Description: "The node keeps serving until other nodes hold its data; its health shows the progress. 409 when no other node could hold the data.",

		DefaultStatus: http.StatusAccepted, Errors: []int{http.StatusConflict},
	}, func(ctx context.Context, _ *struct{}) (*departureReply, error) {
		d, err := a.Cluster.Leave(ctx)
		return &departureReply{d}, err
	})
	register(a, operator, huma.Operation{
		OperationID: "forget", Method: http.MethodPost, Path: "/v1/cluster/forget/{node}", Tags: tags,
		Summary: "Remove a node that will never come back, and restore its copies on the others",
		Description: "409 when the node is alive: use leave instead. 409 that names accept_loss when it may have the last " +
			"copy of a partition. A forgotten node that returns joins again.",

		DefaultStatus: http.StatusAccepted, Errors: []int{http.StatusConflict},
	}, func(ctx context.Context, in *struct {
		Node string `path:"node" maxLength:"128" doc:"The node's ID, or its short ID if that is unique."`

		AcceptLoss bool `query:"accept_loss" doc:"Go ahead although the node may have the last copy of some partitions."`
	}) (*departureReply, error) {
		d, err := a.Cluster.Forget(ctx, in.Node, in.AcceptLoss)
		return &departureReply{d}, err
	})
	register(a, operator, huma.Operation{
		OperationID: "change-ring", Method: http.MethodPatch, Path: "/v1/cluster/ring", Tags: tags,
		Summary: "Change the number of copies",
		Description: "It takes effect when the owners have the data; until then it is the ring's next_copies. " +
			"The current number cancels a change. 409 if a node lacks the disk space.",

		DefaultStatus: http.StatusAccepted, Errors: []int{http.StatusConflict},
	}, func(ctx context.Context, in *struct{ Body apitypes.RingPatch }) (*ringReply, error) {
		r, err := a.Cluster.ChangeRing(ctx, in.Body)
		return &ringReply{r}, err
	})
	register(a, operator, huma.Operation{
		OperationID: "start-empty", Method: http.MethodPost, Path: "/v1/cluster/start-empty", Tags: tags,
		Summary: "Serve the lost partitions again, without their data",
		Description: "Sign-up is closed first. If the community's settings are lost, it also becomes members-only. " +
			"409 while a member does not answer, or on a node that stores no data.",

		DefaultStatus: http.StatusAccepted, Errors: []int{http.StatusConflict},
	}, func(ctx context.Context, _ *struct{}) (*lossReply, error) {
		loss, err := a.Cluster.StartEmpty(ctx)
		return &lossReply{loss}, err
	})
	register(a, operator, huma.Operation{
		OperationID: "repair", Method: http.MethodPost, Path: "/v1/cluster/repair", Tags: tags,
		Summary:       "Run anti-entropy now: compare this node's data with its peers and copy what differs",
		DefaultStatus: http.StatusAccepted,
	}, func(ctx context.Context, _ *struct{}) (*struct{}, error) {
		return nil, a.Cluster.Repair(ctx)
	})
}

type (
	overviewReply struct{ Body apitypes.Overview }
	lossReply     struct{ Body apitypes.Loss }
	historyReply  struct{ Body apitypes.History }
)

// overviewRoutes registers the operations that report on the whole cluster.
func (a *api) overviewRoutes() {
	register(a, monitor, huma.Operation{
		OperationID: "get-status", Method: http.MethodGet, Path: "/v1/cluster/status", Tags: []string{"cluster"},
		Summary:     "Show a summary of the cluster's state and problems",
		Description: "Like the overview, without links, settings, hot keys and partition contents. The response can be up to a second old.",
	}, func(ctx context.Context, _ *struct{}) (*overviewReply, error) {
		o, err := a.Inspector.Status(ctx)
		return &overviewReply{o}, err
	})
	register(a, operator, huma.Operation{
		OperationID: "get-overview", Method: http.MethodGet, Path: "/v1/cluster/overview", Tags: []string{"cluster"},
		Summary:     "Show the state and the problems of the whole cluster",
		Description: "The answering node asks the others; for a node that does not answer, the reason is given. Counters are cumulative: compute rates from two answers.",
	}, func(ctx context.Context, in *struct {
		Partitions bool `query:"partitions" doc:"Include what each node holds of each partition."`
		Digest     bool `query:"digest" doc:"Include digests of all rows, which every node computes by reading them. Implies partitions."`
	}) (*overviewReply, error) {
		o, err := a.Inspector.Overview(ctx, in.Partitions, in.Digest)
		return &overviewReply{o}, err
	})
	register(a, operator, huma.Operation{
		OperationID: "get-history", Method: http.MethodGet, Path: "/v1/cluster/history", Tags: []string{"cluster"},
		Summary:     "Show the load of all nodes over the past hour, day or week",
		Description: "Each node stores its own history and that of two peers, in case they are unreachable.",
	}, func(ctx context.Context, in *struct {
		Span  string    `query:"span" enum:"1h,24h,7d" default:"1h" doc:"The period: an hour in steps of 10 seconds, a day in steps of 2 minutes, or a week in steps of 15 minutes."`
		After time.Time `query:"after" doc:"Only steps that ended later than this."`
	}) (*historyReply, error) {
		return &historyReply{a.Inspector.History(ctx, in.Span, in.After)}, nil
	})
	register(a, operator, huma.Operation{
		OperationID: "list-events", Method: http.MethodGet, Path: "/v1/cluster/events", Tags: []string{"cluster"},
		Summary:     "List cluster events: nodes joining, leaving or failing, network splits, and other problems",
		Description: "Newest first. Each node keeps its latest 200 events, and several nodes can report the same event.",
	}, func(ctx context.Context, _ *struct{}) (*pageReply[apitypes.Event], error) {
		return page(social.Page[apitypes.Event]{Items: a.Inspector.Events(ctx)}, nil)
	})
}

type planReply struct{ Body apitypes.Plan }

func (a *api) planRoutes() {
	register(a, monitor, huma.Operation{
		OperationID: "plan", Method: http.MethodGet, Path: "/v1/cluster/plan", Tags: []string{"cluster"},
		Summary:     "Show what data a change of nodes would move, without changing anything",
		Description: "Pending joins and leaves are treated as complete. Each parameter can be repeated. Without the operator token, all partitions count as equally large.",
		Errors:      []int{http.StatusNotFound},
	}, func(ctx context.Context, in *struct {
		Add    []string `query:"add" maxItems:"100" doc:"WEIGHT or WEIGHT:ZONE of a node to add. The default weight is 100." example:"100:rack1"`
		Remove []string `query:"remove" maxItems:"100" doc:"The ID or short ID of a node to remove."`
		Weight []string `query:"weight" maxItems:"100" doc:"NODE:WEIGHT sets a new weight."`
		Zone   []string `query:"zone" maxItems:"100" doc:"NODE:ZONE sets a new zone; empty for none."`
	}) (*planReply, error) {
		p, err := a.Cluster.Plan(ctx, apitypes.RingChanges{Add: in.Add, Remove: in.Remove, Weight: in.Weight, Zone: in.Zone}, exchangeOf(ctx).IsOperator())
		return &planReply{p}, err
	})
}

// faultRoutes registers fault injection for tests. It is not documented, since a node has
// it only with --unsafe-faults.
func (a *api) faultRoutes() {
	register(a, operator, huma.Operation{
		OperationID: "set-faults", Method: http.MethodPost, Path: "/v1/unsafe/faults",
		Summary: "Cut or slow down links to peers", DefaultStatus: http.StatusNoContent, Hidden: true,
	}, func(_ context.Context, in *struct{ Body apitypes.Faults }) (*struct{}, error) {
		a.Faults.Inject(in.Body)
		return nil, nil
	})
}
