package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/alecthomas/kong"

	"grapevine/node/client"
	"grapevine/services/social"
)

// communityVerbs show and change the rules of the community.
type communityVerbs struct {
	Show       rulesVerb      `cmd:"" default:"withargs" help:"Show the settings, the filters and the newest invitations."`
	Set        setRulesVerb   `cmd:"" help:"Change who can read and sign up, federation, and the limits for new accounts."`
	Describe   describeVerb   `cmd:"" help:"Show or change the name, description, rules, contact, picture, terms and privacy policy."`
	Block      filterVerb     `cmd:"" help:"Reject text that contains certain words or links."`
	Hold       filterVerb     `cmd:"" help:"Hold posts that contain certain words or links for review."`
	Allow      endRuleVerb    `cmd:"" help:"Remove a filter."`
	Domains    domainVerbs    `cmd:"" help:"Suspend, limit and allow other servers."`
	Blocklists blocklistVerbs `cmd:"" help:"Subscribe to block lists, and review their changes."`
	SignUps    signUpVerbs    `cmd:"" help:"Block mailboxes, mail domains and networks, or allow only some mail domains."`
	SSO        ssoVerbs       `cmd:"" name:"sso" help:"Let members log in through an OpenID provider."`
	Relays     relayVerbs     `cmd:"" help:"Exchange public posts with many servers through relays."`
	Invite     inviteVerb     `cmd:"" help:"Create an invitation and print its link."`
	Uninvite   endRuleVerb    `cmd:"" help:"Revoke an invitation."`
	Adopt      adoptVerb      `cmd:"" help:"Make an invitation yours, so that it outlasts whoever created it."`
}

type rulesVerb struct {
	staff `embed:""`
}

// Help implements kong.HelpProvider.
func (rulesVerb) Help() string {
	return `They are stored in the cluster and apply on every node.

  grapevine community --secret-file secret`
}

func (v *rulesVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		settings, err := as.Settings(c.ctx)
		if err != nil {
			return err
		}
		filters, err := as.Filters(c.ctx)
		if err != nil {
			return err
		}
		invites, err := newest(c, social.MaxPage, as.Invites)
		if err != nil {
			return err
		}
		t := ruleRows(settings)
		for _, f := range filters.Items {
			t.add(f.Action, excerpt(f.Phrase), f.ID)
		}
		for _, i := range invites {
			state := cmp.Or(i.EndedBy.Reason(), "until "+minute(i.ExpiresAt))
			t.add("invitation", fmt.Sprintf("%d of %d used, %s", i.Uses, i.MaxUses, state), i.Code)
		}
		return c.show(map[string]any{"settings": settings, "filters": filters.Items, "invites": invites}, t)
	})
}

func ruleRows(s social.Settings) *rows {
	t := head("rule", "value", "id")
	t.add("sign-up", s.SignUp, "-")
	t.add("members-only", s.MembersOnly, "-")
	t.add("restrict-moderators", s.RestrictModerators, "-")
	t.add("require-staff-two-factor", s.RequireStaffTwoFactor, "-")
	t.add("require-email", s.RequireEmail, "-")
	t.add("proof-of-work", s.ProofOfWork, "-")
	t.add("ip-days", s.IPDays, "-")
	t.add("approval-when-unattended", s.ApprovalWhenUnattended, "-")
	t.add("federation", cmp.Or(s.Federation, social.FederationOff), "-")
	if s.FederationDomain != "" {
		t.add("federation-domain", s.FederationDomain, "-")
		t.add("publish-peers", s.PublishPeers, "-")
		t.add("publish-blocks", cmp.Or(s.PublishBlocks, social.ToNobody), "-")
		t.add("publish-block-reasons", cmp.Or(s.PublishBlockReasons, social.ToNobody), "-")
		t.add("signed-fetches", s.SignedFetches, "-")
		t.add("remote-days", cmp.Or(s.RemoteDays, social.DefaultRemoteDays), "-")
	}
	t.add("newcomer-days", s.NewcomerDays, "-")
	t.add("newcomer-posts", s.NewcomerPosts, "-")
	return t
}

type setRulesVerb struct {
	staff         `embed:""`
	SignUp        *social.SignUpMode     `enum:"open,invite,approval,closed" placeholder:"MODE" help:"Who may sign up: ${enum}."`
	MembersOnly   *bool                  `negatable:"" help:"Serve only the description, log-in and sign-up to people without an account."`
	Federation    *social.FederationMode `enum:"off,open,allow-list" placeholder:"MODE" help:"Exchange posts with no other server (off), all that are not suspended (open), or those that are allowed (allow-list)."`
	SignedFetches *bool                  `negatable:"" help:"Make other servers sign their requests for posts and profiles, so that suspended ones are refused."`
	RemoteDays    *int                   `placeholder:"N" help:"Keep remote posts and accounts for this many days, unless a member has interacted with them."`
	NewcomerDays  *int                   `placeholder:"N" help:"An account is new until its first post is this many days old; 0 turns the restrictions off."`
	NewcomerPosts *int                   `placeholder:"N" help:"How many posts a new account can make in 24 hours."`

	RestrictModerators     *bool `negatable:"" help:"Let only admins reset passwords and delete accounts."`
	RequireEmail           *bool `negatable:"" help:"Make new accounts confirm an email address. Set up email first."`
	ProofOfWork            *bool `negatable:"" help:"Require a proof of work to sign up. Apps then send people to the web app."`
	IPDays                 *int  `name:"ip-days" placeholder:"N" help:"Keep the IP addresses of sign-ups and logins for this many days; 0 stores none."`
	ApprovalWhenUnattended *bool `negatable:"" help:"Change open sign-up to approval once no moderator has been seen for a week."`
	RequireStaffTwoFactor  *bool `negatable:"" help:"Let moderators and admins use their role only while they have a second factor."`

	PublishPeers        *bool            `negatable:"" help:"Let anybody list the servers that the community knows."`
	PublishBlocks       *social.Audience `enum:"nobody,members,everyone" placeholder:"WHO" help:"Who can list the limited and suspended domains: ${enum}."`
	PublishBlockReasons *social.Audience `enum:"nobody,members,everyone" placeholder:"WHO" help:"Who also sees their public comments: ${enum}."`
}

// Help implements kong.HelpProvider.
func (setRulesVerb) Help() string {
	return `Posts by new accounts are held for review if they have a link or more than five mentions.

  grapevine community set --sign-up approval --newcomer-days 3 --secret-file secret

--sign-up decides who can join, and --members-only whether others can read:

  grapevine community set --sign-up invite --members-only --secret-file secret
  grapevine community set --no-members-only --secret-file secret

--federation lets members follow and talk with people on other servers, by ActivityPub. It needs an
https --public-url, and excludes --members-only. The domain of that URL becomes permanent, because
other servers never forget it:

  grapevine community set --federation open --secret-file secret`
}

func (v *setRulesVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		patch := social.SettingsPatch{
			SignUp: v.SignUp, MembersOnly: v.MembersOnly, NewcomerDays: v.NewcomerDays, NewcomerPosts: v.NewcomerPosts,
			Federation: v.Federation, SignedFetches: v.SignedFetches, RemoteDays: v.RemoteDays, RestrictModerators: v.RestrictModerators,
			RequireEmail: v.RequireEmail, ProofOfWork: v.ProofOfWork, IPDays: v.IPDays, ApprovalWhenUnattended: v.ApprovalWhenUnattended,
			RequireStaffTwoFactor: v.RequireStaffTwoFactor, PublishPeers: v.PublishPeers, PublishBlocks: v.PublishBlocks, PublishBlockReasons: v.PublishBlockReasons,
		}
		s, err := as.ChangeSettings(c.ctx, patch)
		if err != nil {
			return err
		}
		err = c.show(s, ruleRows(s))
		for _, note := range []string{accessNote(patch, s), federationNote(patch, s)} {
			if note != "" {
				fmt.Fprintln(c.err, "Note:", note)
			}
		}
		return err
	})
}

// accessNote says what a change of the settings does not achieve, where that is easy to assume. It is
// empty otherwise.
func accessNote(changed social.SettingsPatch, now social.Settings) string {
	switch {
	case changed.SignUp == nil && changed.MembersOnly == nil:
	case now.MembersOnly && now.SignUp == social.SignUpOpen:
		return "anyone can still sign up, and then read everything that members can. To choose who joins, run this command again with --sign-up invite or --sign-up approval."
	case !now.MembersOnly && now.SignUp != social.SignUpOpen && !now.Federation.On():
		return "anyone can still read public posts, profiles and the member directory without an account. To prevent that, run this command again with --members-only."
	}
	return ""
}

type describeVerb struct {
	staff       `embed:""`
	Name        *string  `help:"The name of the community."`
	Description *string  `placeholder:"TEXT" help:"What it is about. Apps use the first paragraph as a summary."`
	Rule        []string `field:"rules" sep:"none" placeholder:"TEXT" help:"A rule; repeat the flag for each. Replaces all rules."`
	Contact     *string  `placeholder:"ADDRESS" help:"How to reach the admins, usually an email address."`
	ContactUser *string  `placeholder:"USER" help:"The account to contact, as an id or @name."`
	Picture     *string  `field:"file" placeholder:"FILE" help:"A picture to upload."`

	Terms         *string `placeholder:"FILE" help:"A text file with the terms of service."`
	PrivacyPolicy *string `placeholder:"FILE" help:"A text file with the privacy policy."`
}

// Help implements kong.HelpProvider.
func (describeVerb) Help() string {
	return `Anyone can read these, in the console and in apps. An empty value clears one.

  grapevine community describe --name "Tea Club" --contact admin@example.org --secret-file secret
  grapevine community describe --rule "Be kind." --rule "No ads." --picture tea.jpg --secret-file secret
  grapevine community describe --terms terms.txt --privacy-policy privacy.txt --secret-file secret`
}

func (v *describeVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		if err := v.change(c, as); err != nil {
			return err
		}
		about, err := as.Community(c.ctx)
		if err != nil {
			return err
		}
		t := head("field", "value")
		add := func(field, value string) {
			if value != "" {
				t.add(field, excerpt(value))
			}
		}
		add("name", about.Name)
		add("description", about.Description)
		for _, rule := range about.Rules {
			add("rule", rule)
		}
		add("contact", about.Contact)
		add("contact-user", handleOf(c, as, about.ContactUser))
		if about.Picture != nil {
			t.add("picture", about.Picture.URL)
		}
		if about.HasTerms {
			t.add("terms", "/terms-of-service")
		}
		if about.HasPrivacyPolicy {
			t.add("privacy-policy", "/privacy-policy")
		}
		return c.show(about, t)
	})
}

// handleOf returns the @name of an account, or its id if that cannot be read.
func handleOf(c *console, as *client.Client, id string) string {
	if id == "" {
		return ""
	}
	u, err := as.InspectUser(c.ctx, id)
	if err != nil {
		return id
	}
	return "@" + u.Username
}

// change applies the flags that were given.
func (v *describeVerb) change(c *console, as *client.Client) error {
	documents, err := v.documents()
	if err != nil {
		return err
	}
	for kind, text := range documents {
		if _, err := as.SetDocument(c.ctx, kind, text); err != nil {
			return err
		}
	}
	patch := social.CommunityPatch{Name: v.Name, Description: v.Description, Contact: v.Contact, ContactUser: v.ContactUser}
	if v.Rule != nil {
		patch.Rules = new(slices.DeleteFunc(v.Rule, func(rule string) bool { return rule == "" }))
	}
	if patch != (social.CommunityPatch{}) {
		if _, err := as.DescribeCommunity(c.ctx, patch); err != nil {
			return err
		}
	}
	switch {
	case v.Picture == nil:
		return nil
	case *v.Picture == "":
		return as.RemoveCommunityImage(c.ctx, client.CommunityPicture)
	}
	file, err := os.Open(*v.Picture)
	if err != nil {
		return fmt.Errorf("%w; give the path of a picture with --picture", err)
	}
	defer file.Close()
	_, err = as.SetCommunityImage(c.ctx, client.CommunityPicture, file)
	return err
}

// filterVerb adds a filter whose action is the name of the verb.
type filterVerb struct {
	staff  `embed:""`
	Phrase string `arg:"" help:"Words, a #hashtag, a domain or a URL."`
}

// Help implements kong.HelpProvider.
func (filterVerb) Help() string {
	return `Filters match whole words, ignoring case and accents. Existing posts are not affected.

  grapevine community block spam.example --secret-file secret
  grapevine community hold "free money" --secret-file secret`
}

func (v *filterVerb) Run(c *console, called *kong.Context) error {
	return v.do(c, func(as *client.Client) error {
		f, err := as.AddFilter(c.ctx, social.NewFilter{Phrase: v.Phrase, Action: called.Selected().Name})
		if err != nil {
			return err
		}
		return c.say(f, "filter added; its id is "+f.ID)
	})
}

type endRuleVerb struct {
	staff       `embed:""`
	destructive `embed:""`
	ID          string `arg:"" help:"Its id, from grapevine community."`
}

// Help implements kong.HelpProvider.
func (endRuleVerb) Help() string {
	return `Posts that are already held and accounts that were already invited are not affected.

  grapevine community allow 0000000000000V8B2N5Y4T9XWD --secret-file secret
  grapevine community uninvite 01JCQ0M3E7ZK6V8B2N5Y4T9XWD --secret-file secret`
}

func (v *endRuleVerb) Run(c *console, called *kong.Context) error {
	return v.do(c, func(as *client.Client) error {
		end, action := as.EndInvite, "revoke invitation"
		if called.Selected().Name == "allow" {
			end, action = as.RemoveFilter, "remove filter"
		}
		if err := v.confirm(c, "%s %s", action, v.ID); err != nil {
			return err
		}
		if err := end(c.ctx, v.ID); err != nil {
			return err
		}
		return c.say(map[string]string{"ended": v.ID}, "it no longer applies")
	})
}

type inviteVerb struct {
	staff `embed:""`
	Uses  int `field:"max_uses" default:"1" help:"How many accounts can sign up with it. (${default})"`
	Days  int `field:"expires_at" default:"7" help:"How long it is valid. (${default})"`
}

// Help implements kong.HelpProvider.
func (inviteVerb) Help() string {
	return `The link begins with the node's --public-url, or else with its address. Its path works on every node.

  grapevine community invite --uses 20 --days 30 --secret-file secret`
}

func (v *inviteVerb) Run(c *console) error {
	if v.Uses == 0 { // the API would take that for the default
		return usage{errors.New("--uses must be at least 1")}
	}
	return v.do(c, func(as *client.Client) error {
		i, err := as.Invite(c.ctx, social.NewInvite{MaxUses: v.Uses, ExpiresAt: new(time.Now().AddDate(0, 0, v.Days).Truncate(time.Second))})
		if err != nil {
			return err
		}
		return c.say(i, linkBase(c, as)+i.URL)
	})
}

type adoptVerb struct {
	staff `embed:""`
	Code  string `arg:"" help:"Its code, from grapevine community."`
}

// Help implements kong.HelpProvider.
func (adoptVerb) Help() string {
	return `An invitation ends when whoever created it loses the role, or is no longer trusted. This enables it again.

  grapevine community adopt 01JCQ0M3E7ZK6V8B2N5Y4T9XWD --secret-file secret`
}

func (v *adoptVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		if err := as.EnableAccess(c.ctx, string(social.AccessInvitation)+"~"+v.Code); err != nil {
			return err
		}
		return c.say(map[string]string{"enabled": v.Code}, "the invitation is yours")
	})
}

// linkBase returns the queried node's --public-url, or else the address at which it was reached.
// Only the operator can ask for that setting; a moderator has used the public address anyway.
func linkBase(c *console, as *client.Client) string {
	if o, err := as.Overview(c.ctx, false, false); err == nil {
		for _, n := range o.Nodes {
			if n.Member.Self && n.Settings != nil && n.Settings.PublicURL != "" {
				return n.Settings.PublicURL
			}
		}
	}
	return as.Base()
}
