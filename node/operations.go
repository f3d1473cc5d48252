package node

import (
	"context"
	"maps"
	"slices"
	"strings"

	"grapevine/node/apitypes"
	"grapevine/node/ops/health"
	"grapevine/node/ops/operator"
	"grapevine/node/ops/roster"
	"grapevine/services/discovery/insights"
	"grapevine/services/moderation"
	"grapevine/services/platform/files"
	"grapevine/services/social"
	"grapevine/services/transfer/restore"
)

// buildOperations starts serving operators, and other nodes that query this one on their behalf.
func (n *Node) buildOperations(i integrationParts, b backupParts, d discoveryParts) {
	members := roster.Open(roster.Config{
		Transport: n.deps.Transport, Members: n.deps.Members, Strangers: n.network.Strangers,
		File: n.deps.RosterFile, Log: n.log,
	})
	if n.deps.RosterFile != "" {
		n.parts.add("the list of members", n.onceServing(members.Run))
	}
	n.operator = operator.New(operator.Config{
		// The node and its cluster.
		Transport: n.deps.Transport, Members: n.deps.Members, Reachable: n.deps.Reachable, Roster: members,
		Strangers: n.network.Strangers, Founding: n.deps.Founding, Joins: n.joins, Bootstraps: n.mayBootstrap(),
		Version: Version(), Formats: Formats(), Upgrade: n.upgrade, Started: n.started,
		Draining: n.draining.Load, Stopping: n.stopping.Load, Revoke: n.keeper.Revoke, Revoked: n.isRevoked,
		Now: n.deps.Now, SystemClock: n.systemClock, Log: n.log,

		// Its settings.
		Settings: func() []string { return n.settings.Current().Common() },
		Edge:     n.cfg.Edge, Admin: n.deps.Admin, PublicURL: strings.TrimSuffix(n.cfg.PublicURL, "/"),
		Loopback: apitypes.OnLoopback(apitypes.URL(n.cfg.HTTP)), LacksFFmpeg: n.cfg.FFmpeg == "",
		LacksSignUpLimit: n.cfg.SignUpsPerMinute == 0,
		Certificate:      n.deps.Certificate, RenewCertificate: n.deps.RenewCertificate,

		// Its data.
		Store: n.store, Rows: n.store, Engine: n.deps.Engine, BlockBytes: n.blocks.Bytes, LostFiles: n.lostFiles,
		Posts: i.posts, Users: i.users, Policy: n.policy, ExplainDelivery: i.federation.ExplainDelivery,
		Secrets: b.secrets, Hold: restore.Hold,
		DigestKey: func() []byte { return n.secrets.Load().Current().Key("digests of what is explained") },

		// Its health.
		Problems: func() []apitypes.HealthProblem { return n.problems(b.scheduled) },
		Tasks:    n.tasks.Status, ClockProblem: n.clock.Problem, Indexed: d.isIndexed, LastBackup: b.scheduled.Last,
		HasOverdue: i.restoring.HasOverdue, Heat: n.heat, History: n.deps.History,
		Metrics: n.metrics, Usage: n.deps.Usage,
	})
	n.summaries.MustRegister(n.tasks, n.operator.Findings())
	n.parts.add("the history", n.saveHistory)
	if after := n.cfg.ReplaceAfter; after > 0 {
		n.schedule(n.operator.ReplaceDown(after))
	}
}

// Record starts to record the node's load and events. See Deps.History.
func (n *Node) Record() { n.tasks.Start(n.operator.Past().Start()...) }

func (n *Node) saveHistory() error {
	if err := n.operator.Past().Save(); err != nil { // not worth a failed shutdown
		n.log.Warn("could not save the node's history", "error", err)
	}
	return nil
}

// adminOverview implements httpapi.Config.AdminOverview.
func (n *Node) adminOverview(
	moderators *moderation.Service, census *insights.Census,
) func(context.Context, social.Identity) (apitypes.AdminOverview, error) {
	return func(ctx context.Context, who social.Identity) (none apitypes.AdminOverview, _ error) {
		if err := moderators.CheckAdmin(ctx, who); err != nil {
			return none, err
		}
		reports, err := n.operator.Overview(ctx, false, false)
		out, totals := health.ForAdmins(reports), census.Totals(ctx)
		out.Members, out.Posts, out.Active = totals.Users, totals.Posts, totals.Active
		for _, w := range totals.Weeks {
			out.Weeks = append(out.Weeks, apitypes.ActivityWeek(w))
		}
		return out, err
	}
}

// maxLostUses keeps the list of lost files within one message.
const maxLostUses = 1500

// lostFiles implements operator.Config.LostFiles.
func (n *Node) lostFiles(ctx context.Context) (all []apitypes.LostFile, _ error) {
	blocksOf, uses := map[string][]string{}, 0
	for _, block := range n.blocks.Lost() {
		ids, err := files.Using(n.store.ScanIndexHeld, block)
		if err != nil {
			return nil, err
		}
		for _, id := range ids {
			blocksOf[id] = append(blocksOf[id], block.String())
		}
		if uses += len(ids); uses > maxLostUses {
			break
		}
	}
	for _, id := range slices.Sorted(maps.Keys(blocksOf)) {
		f := apitypes.LostFile{ID: id, Blocks: blocksOf[id]}
		if ctx.Err() == nil {
			f.What = files.Describe(ctx, n.store, id)
		}
		all = append(all, f)
	}
	return all, nil
}
