package node

import (
	"cmp"
	"slices"

	"grapevine/node/apitypes"
	"grapevine/node/ops/backups"
	"grapevine/node/ops/finding"
	"grapevine/node/outbound/mail"
	"grapevine/services/accounts/sso"
	"grapevine/services/content/media"
	"grapevine/services/feeds/push"
	"grapevine/services/platform/tasks"
)

// problems returns the health problems of the node's services. A monitor sees them, so they name no files, members or
// errors of outside services.
func (n *Node) problems(scheduled *backups.Worker) []apitypes.HealthProblem {
	all := slices.Concat(scheduled.Problems(), n.keeper.Problems(), n.settings.Problems(), n.deps.StartProblems)
	for _, f := range slices.Concat(n.missingBlocks(), n.networkProblems(), n.missingSettings(), n.takeoverProblems()) {
		all = append(all, f.OfNode())
	}
	for _, t := range n.tasks.Status() {
		isReported := slices.ContainsFunc(all, func(p apitypes.HealthProblem) bool { return p.Task == t.Name })
		switch {
		case t.State == tasks.Overdue:
			all = append(all, finding.TaskOverdue.Found("the task %s is overdue: its run does not end", t.Name).OfNode())
		case t.State == tasks.Failing && !isReported:
			problem := failingTask(t.Name).OfNode()
			problem.Task = t.Name
			all = append(all, problem)
		}
	}
	return all
}

// failingTask returns what it means that a task keeps failing. Some stand for an outside service.
func failingTask(name string) finding.Finding {
	switch name {
	case mail.TaskName:
		return finding.MailFailing.Found("the mail server does not accept email, so members get none")
	case sso.TaskName:
		return finding.ProviderFailing.Found("the provider of single sign-on is failing, so nobody can log in with it")
	case push.TaskName:
		return finding.PushFailing.Found("push messages to several members keep failing")
	case media.VideoTaskName:
		return finding.ConverterFailing.Found("the converter for videos, ffmpeg, is failing")
	case media.ImageTaskName:
		return finding.ConverterFailing.Found("the converter for HEIC and AVIF images is failing, so they are rejected")
	case backups.TaskName:
		return finding.BackupFailing.Found("the backup target keeps failing")
	}
	return finding.TaskFailing.Found("the task %s keeps failing", name)
}

func (n *Node) missingBlocks() []finding.Finding {
	switch missing := n.blocks.Missing(); {
	case len(n.blocks.Lost()) > 0:
		return []finding.Finding{
			finding.BlocksLost.Found("file blocks are missing on all nodes, so their files cannot be read"),
		}
	case missing > 0:
		return []finding.Finding{finding.BlocksMissing.Found(
			"%d file blocks are missing on this node and could not be copied from other nodes yet", missing)}
	}
	return nil
}

func (n *Node) networkProblems() (found []finding.Finding) {
	if n.deps.AddressProblem != nil {
		if what, do := n.deps.AddressProblem(); what != "" {
			found = append(found, finding.AddressTranslated.Found("%s", what).Advise(do))
		}
	}
	for _, m := range n.deps.Members.Members() {
		if m.Refused {
			found = append(found, finding.NodeTooOld.Found("node %s at %s is too old for this version, and is refused",
				cmp.Or(m.Name, m.ID.Short()), m.Addrs.Gossip))
		}
	}
	return found
}

// missingSettings finds the features that the community has turned on, and that need a setting which this node lacks.
// A check at the time of the change is not enough: either can be changed later, or come from a backup.
func (n *Node) missingSettings() (found []finding.Finding) {
	community, hasProvider := n.policy.KnownSettings()
	if community.RequireEmail && n.settings.Current().SMTP == "" {
		found = append(found, finding.EmailRequired.Found(
			"new accounts must confirm an email address, but there is no SMTP server, so nobody can finish signing up"))
	}
	if hasProvider && n.cfg.PublicURL == "" {
		found = append(found, finding.ProviderLacksURL.Found(
			"single sign-on is set up, but there is no --public-url to send people back to, so nobody can log in with it"))
	}
	if f := n.policy.KnownFederation(); f.Mode.On() && f.Domain != n.policy.OwnDomain() {
		found = append(found, finding.WrongDomain.Found(
			"other servers know this community as %s, but this node's --public-url is %q", f.Domain, n.cfg.PublicURL,
		).With("DOMAIN", f.Domain))
	}
	return found
}

// takeoverProblems finds a community that was open, and that a later run of the takeover has closed.
func (n *Node) takeoverProblems() []finding.Finding {
	if t := n.policy.KnownFederation().Foreign; !t.HasEnded || !t.Copying {
		return nil
	}
	return []finding.Finding{
		finding.TakeoverUnfinished.Found("a run of the takeover has closed the community to sign-ups and other servers"),
	}
}
