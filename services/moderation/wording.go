package moderation

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"time"

	"grapevine/services/social"
)

// Actions and reports store values for programs. This file words them for people when they are read,
// so that every front end says the same, and entries of earlier releases read as well as new ones.

// summaries says what each action did. {user} stands for the account and {value} for the stored reason.
var summaries = map[social.Act]string{
	social.ActWarn:          "warned {user}",
	social.ActRemove:        "removed {content} by {user}",
	social.ActPurge:         "purged {content} by {user}",
	social.ActDisable:       "disabled {user}",
	social.ActSensitive:     "marked all media by {user} as sensitive",
	social.ActMarkSensitive: "marked a post by {user} as sensitive",
	social.ActSilence:       "silenced {user}",
	social.ActSuspend:       "suspended {user}",
	social.ActRestore:       "restored {user}",
	social.ActDelete:        "deleted the account {user}",
	social.ActApprove:       "approved the sign-up of {user}",
	social.ActDismiss:       "dismissed a report about {user}",
	social.ActAssign:        "took on a report about {user}",
	social.ActUnassign:      "gave up a report about {user}",
	social.ActReopen:        "reopened a report about {user}",
	social.ActClassify:      "changed the reason of a report about {user}",

	social.ActRole:               "changed the role of {user}",
	social.ActReset:              "created a password reset link for {user}",
	social.ActSettings:           "changed the settings",
	social.ActCommunity:          "edited the community’s {value}",
	social.ActSuspendDomain:      "suspended the domain {value}",
	social.ActLimitDomain:        "limited the domain {value}",
	social.ActSetDomainRule:      "set the rule for the domain {value}",
	social.ActImportDomainRules:  "imported the rules for {value}",
	social.ActAllowDomain:        "allowed the domain {value}",
	social.ActRemoveDomainRule:   "removed the rule for the domain {value}",
	social.ActAddFilter:          "added the filter “{value}”",
	social.ActRemoveFilter:       "removed the filter “{value}”",
	social.ActInvite:             "created an invitation",
	social.ActEndInvite:          "revoked an invitation",
	social.ActRemoveTrend:        "removed {value} from the trends",
	social.ActRestoreTrend:       "let {value} trend again",
	social.ActSetEmoji:           "added or changed the emoji {value}",
	social.ActRemoveEmoji:        "removed the emoji {value}",
	social.ActAnnounce:           "made an announcement",
	social.ActChangeAnnouncement: "edited an announcement",
	social.ActRemoveAnnouncement: "removed an announcement",

	social.ActSingleSignOn:         "set single sign-on to {value}",
	social.ActRelink:               "changed the link of {user} to single sign-on",
	social.ActFormer:               "{value} on the former server",
	social.ActExport:               "exported the account {user}",
	social.ActAddSignUpRule:        "set a sign-up rule for {value}",
	social.ActRemoveSignUpRule:     "removed the sign-up rule for {value}",
	social.ActImportSignUpRules:    "imported {value}",
	social.ActAddRelay:             "subscribed to the relay {value}",
	social.ActRemoveRelay:          "left the relay {value}",
	social.ActSubscribeBlocklist:   "subscribed to the block list {value}",
	social.ActChangeBlocklist:      "changed the subscription to the block list {value}",
	social.ActApplyBlocklist:       "applied the block list {value}",
	social.ActUnsubscribeBlocklist: "unsubscribed from the block list {value}",
}

// rejections has the summaries of actions that turn down a request, by the kind of its report.
var rejections = map[string]string{
	social.ReportSignUp: "rejected the sign-up of {user}",
	social.ReportHeld:   "rejected a held post by {user}",
	social.ReportAppeal: "rejected an appeal by {user}",
}

// describeAction sets the summary and the details of an entry of the audit log.
func describeAction(a social.Action) social.Action {
	summary, value := cmp.Or(summaries[a.Action], spaced(string(a.Action))), a.Reason
	if !strings.Contains(summary, "{value}") {
		a.Details = a.Reason
	}
	switch a.Action {
	case social.ActApprove:
		if a.Post != "" || a.ReportKind == social.ReportHeld {
			summary = "approved a held post by {user}"
		}
	case social.ActDismiss, social.ActRemove, social.ActDelete:
		summary = cmp.Or(rejections[a.ReportKind], summary)
	case social.ActRestore:
		if a.Post != "" {
			summary = "unmarked a post by {user} as sensitive"
		} else if a.Undoes != "" && a.Report == "" {
			summary = "lifted a restriction of {user} at its end"
		} else if a.Undoes != "" {
			summary = "granted an appeal by {user}"
		}
	case social.ActAssign:
		if a.Assignee != "" {
			summary = "assigned a report about {user} to @" + a.AssigneeName
		}
	case social.ActClassify:
		a.Details = DescribeCategory(a.Reason)
	case social.ActRole:
		if role, ok := map[string]string{"admin": "an admin", "moderator": "a moderator", "member": "an ordinary member"}[a.Reason]; ok {
			summary, a.Details = "made {user} "+role, ""
		}
	case social.ActReset:
		if a.Details = ""; strings.Contains(a.Reason, "two-factor") {
			a.Details = "It also turns off two-factor authentication."
		}
	case social.ActSettings:
		a.Details = describeSettings(a.Reason)
	case social.ActCommunity:
		value = describeParts(a.Reason)
	case social.ActAddFilter:
		var action string
		action, value, _ = strings.Cut(a.Reason, ": ")
		if a.Details = "Text that contains it is blocked."; action == social.FilterHold {
			a.Details = "Posts that contain it are held for review."
		}
	case social.ActSubscribeBlocklist, social.ActChangeBlocklist, social.ActApplyBlocklist, social.ActUnsubscribeBlocklist:
		value, a.Details, _ = strings.Cut(a.Reason, " ")
	case social.ActInvite, social.ActEndInvite:
		a.Details = describeTerms(a)
	case social.ActRemoveTrend, social.ActRestoreTrend:
		switch kind, subject, _ := strings.Cut(a.Reason, ": "); social.TrendKind(kind) {
		case social.TrendPost:
			value, a.Post = "a post", subject
		case social.TrendTag:
			value = "#" + subject
		default:
			value = subject
		}
	}
	a.Details = strings.TrimSpace(a.Details + describeOutcome(a))
	a.Summary = strings.NewReplacer("{content}", describeItem(a.Item), "{user}", "@"+a.Username, "{value}", value).Replace(summary)
	return a
}

func describeItem(item social.Item) string {
	switch {
	case item.Message != "":
		return "a message"
	case item.Channel != "":
		return "a channel’s title"
	case item.Object != "":
		return "a file"
	case item.Profile:
		return "a profile"
	}
	return "a post"
}

// describeOutcome words the end of an action, and where purged files remain. It begins with a space.
func describeOutcome(a social.Action) string {
	p := a.Purged
	switch {
	case !a.EndsAt.IsZero():
		return " (for " + roughly(a.EndsAt.Sub(a.CreatedAt)) + ")"
	case p == nil:
		return ""
	}
	kept := "No scheduled backup holds it."
	if len(p.Backups) > 0 {
		kept = "These backups still hold it: " + listed(p.Backups) + "."
	}
	if p.Warning != "" {
		kept = strings.TrimPrefix(kept+" Note: "+p.Warning+".", "No scheduled backup holds it. ")
	}
	return fmt.Sprintf(" (Destroyed %s, with copies. %s Other backups since %s may hold it.)", count(p.Files, "file"), kept, p.Since.Format("2 January 2006, 15:04 MST"))
}

// describeSettings words a stored social.SettingsPatch.
func describeSettings(stored string) string {
	var patch social.SettingsPatch
	_ = json.Unmarshal([]byte(stored), &patch) // the summary suffices for what cannot be read
	var said []string
	if patch.SignUp != nil {
		said = append(said, map[social.SignUpMode]string{
			social.SignUpOpen: "Anyone can sign up.", social.SignUpApproval: "Sign-ups need approval or an invitation.",
			social.SignUpInvite: "Sign-ups need an invitation.", social.SignUpClosed: "Nobody can sign up.",
		}[*patch.SignUp])
	}
	switch days := patch.NewcomerDays; {
	case days != nil && *days == 0:
		said = append(said, "No account counts as new.")
	case days != nil:
		said = append(said, "Accounts count as new for "+count(*days, "day")+".")
	}
	if patch.NewcomerPosts != nil {
		said = append(said, "New accounts can make "+count(*patch.NewcomerPosts, "post")+" a day.")
	}
	either := func(setting *bool, on, off string) {
		if setting != nil {
			said = append(said, map[bool]string{true: on, false: off}[*setting])
		}
	}
	either(patch.MembersOnly, "Only members can see posts and profiles.", "Visitors can see public posts and profiles.")
	either(patch.RestrictModerators, "Only admins can reset passwords and delete accounts.", "Moderators can reset passwords and delete accounts.")
	either(patch.RequireStaffTwoFactor, "Staff need a second factor.", "Staff need no second factor.")
	either(patch.PublishPeers, "The known servers are public.", "The known servers are not public.")
	if who := patch.PublishBlocks; who != nil {
		said = append(said, "Blocked domains are shown to "+string(*who)+".")
	}
	if who := patch.PublishBlockReasons; who != nil {
		said = append(said, "Their public comments are shown to "+string(*who)+".")
	}
	either(patch.RequireEmail, "New accounts must confirm an email address.", "An email address is optional.")
	either(patch.ProofOfWork, "Signing up takes a proof of work.", "Signing up takes no proof of work.")
	either(patch.ApprovalWhenUnattended, "Sign-ups need approval after a week without moderators.", "Sign-up does not change by itself.")
	if days := patch.IPDays; days != nil {
		either(new(*days > 0), "IP addresses are kept for "+count(*days, "day")+".", "IP addresses are not stored.")
	}
	if patch.Federation != nil {
		said = append(said, map[social.FederationMode]string{
			social.FederationOff: "Federation is off.", social.FederationOpen: "The community federates with all servers that are not suspended.",
			social.FederationAllowList: "The community federates with the servers that are allowed.",
		}[*patch.Federation])
	}
	either(patch.SignedFetches, "Other servers must sign their requests.", "Other servers can read public posts without a signature.")
	if patch.RemoteDays != nil {
		said = append(said, "Remote posts expire after "+count(*patch.RemoteDays, "day")+".")
	}
	return strings.Join(said, " ")
}

// describeParts words a stored list of fields of social.Community.
func describeParts(stored string) string {
	names := map[string]string{
		"": "details", "contact": "contact address", "contact_user": "contact account", "picture": "cover image",
		"terms": "terms of service",
	}
	parts := strings.Split(stored, ", ")
	for i, part := range parts {
		parts[i] = cmp.Or(names[part], spaced(part))
	}
	return listed(parts)
}

// describeTerms words the terms of an invitation. The expiry is relative to the action, so that it needs
// no time zone.
func describeTerms(a social.Action) string {
	var uses int
	var until string
	_, _ = fmt.Sscanf(a.Reason, termsFormat, &uses, &until) // until is then empty
	expires, err := time.Parse(time.RFC3339, until)
	switch left := expires.Sub(a.CreatedAt); {
	case err != nil:
		return a.Reason
	case a.Action == social.ActInvite:
		return "It allows " + count(uses, "sign-up") + " within " + roughly(left) + "."
	case left > 0:
		return "It allowed " + count(uses, "sign-up") + ", and had " + roughly(left) + " left."
	}
	return "It allowed " + count(uses, "sign-up") + ", and had expired."
}

// describe is describeReport with the community's current rules.
func (s *Service) describe(ctx context.Context, r social.Report) social.Report {
	return describeReport(r, s.lazyRules(ctx))
}

// describeReport sets the summary and the cited rules of a report, and describes its outcome.
func describeReport(r social.Report, rules func() []string) social.Report {
	switch r.Kind {
	case social.ReportComplaint:
		r.Summary, r.Rules = DescribeCategory(r.Reason), citedRules(r, rules)
	case social.ReportHeld: // earlier releases did not store the cause
		r.Summary = cmp.Or(r.Summary, "It matched a filter, or the account was new")
	case social.ReportAppeal:
		r.Summary = describeAppealed(r.Reason)
	default:
		r.Summary = strings.TrimSpace(paragraphs(r.Summary, r.Reason))
	}
	if r.Outcome != nil {
		outcome := *r.Outcome
		if outcome.Action == social.ActDismiss && r.Kind != social.ReportComplaint {
			outcome.ReportKind = r.Kind // earlier releases did not store it
		}
		r.Outcome = new(describeAction(outcome))
	}
	return r
}

// DescribeCategory words the reason of a user's report. It leaves the reporter's own words as they are.
func DescribeCategory(reason string) string {
	switch category, rules := social.CategoryOf(reason); {
	case len(rules) == 1:
		return "Breaks rule " + rules[0]
	case len(rules) > 1:
		return "Breaks rules " + listed(rules)
	case category != "":
		return map[string]string{"spam": "Spam", "legal": "Illegal content", "violation": "Breaks the rules", "other": "Something else"}[category]
	}
	return reason
}

// describeAppealed words the stored reason of an appeal, which is an action and its reason.
func describeAppealed(stored string) string {
	act, reason, _ := strings.Cut(stored, ": ")
	decision := cmp.Or(map[social.Act]string{
		social.ActWarn: "Warning", social.ActRemove: "Post removed", social.ActMarkSensitive: "Post marked as sensitive",
		social.ActSilence: "Account silenced", social.ActSuspend: "Account suspended", social.ActRestore: "Restriction lifted",
		social.ActPurge: "Files destroyed", social.ActDisable: "Account disabled", social.ActSensitive: "All media marked as sensitive",
		social.ActApprove: "Approval", social.ActRole: "Role changed", social.ActReset: "Password reset link created",
	}[social.Act(act)], spaced(act))
	if reason == "" || social.Act(act) == social.ActReset || social.Act(act) == social.ActRole {
		return decision
	}
	return decision + " (“" + reason + "”)"
}

// spaced is the wording of a name that this release does not know.
func spaced(name string) string { return strings.ReplaceAll(name, "_", " ") }

// listed joins one or more words as in "a, b and c".
func listed(words []string) string {
	last := len(words) - 1
	if last == 0 {
		return words[0]
	}
	return strings.Join(words[:last], ", ") + " and " + words[last]
}

// count returns a number with a noun that has a regular plural.
func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// roughly rounds a duration to days, hours or minutes.
func roughly(d time.Duration) string {
	switch hours := d.Hours(); {
	case hours >= 23.5:
		return count(int(math.Round(hours/24)), "day")
	case hours >= 0.99:
		return count(int(math.Round(hours)), "hour")
	}
	return count(int(math.Ceil(d.Minutes())), "minute")
}
