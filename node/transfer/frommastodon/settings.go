package frommastodon

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover"
	"grapevine/store"
)

// siteSettings is a query for the server's settings, by name.
const siteSettings = `select coalesce(json_object_agg(var, value order by var, id), '{}') from settings s where {{column "s" "settings" "thing_id" "null"}} is null and var is not null`

// settings has values in YAML.
type settings map[string]string

func (s settings) text(name string) string { return strings.TrimSpace(textOf(fromYAML(s[name]))) }

var signUpTexts = map[social.SignUpMode]string{social.SignUpApproval: "needs approval", social.SignUpInvite: "needs an invitation", social.SignUpClosed: "is closed"}

// chooseSettings decides on the community's settings, and reports the restrictions that they replace or cannot keep.
func (m *Migration) chooseSettings(ctx context.Context) error {
	var stored []byte
	if err := m.source.one(ctx, "select ("+siteSettings+")::text", &stored); err != nil {
		return err
	}
	if err := json.Unmarshal(stored, &m.site); err != nil {
		return err
	}
	// Unless it is set, Mastodon lets only invited people in; before 4.2.8 it let anybody.
	signUp := cmp.Or(map[string]social.SignUpMode{"open": social.SignUpOpen, "approved": social.SignUpApproval}[m.site.text("registrations_mode")], social.SignUpInvite)
	var replaced, others []Note
	for _, r := range restrictions {
		n, err := m.causes(ctx, r)
		switch {
		case err != nil:
			return err
		case n.Count == 0, r.unless != nil && r.unless(m.cfg.Env):
		case r.signUp != "":
			signUp, replaced = takeover.Stricter(signUp, r.signUp), append(replaced, n)
		default:
			others = append(others, n)
		}
	}
	if _, isSaved := m.site["registrations_mode"]; !isSaved {
		m.note(Note{Text: "stricter: signing up " + signUpTexts[signUp] + ", because the database does not say who may; see `grapevine community set --sign-up`"})
	}
	for _, n := range replaced {
		n.Text = "stricter: sign-up " + signUpTexts[signUp] + ", in place of " + n.Text
		m.note(n)
	}
	m.note(Note{Text: "stricter: only admins can reset passwords and delete accounts; `grapevine community set --no-restrict-moderators` lets moderators do so"})
	m.note(others...)
	env := m.cfg.Env
	m.restrictions = takeover.Restrictions{
		SignUp: signUp, MembersOnly: env.isLimited, Moderators: true,
		SignedFetches: env.isLimited || env.signsFetches || isOn(fromYAML(m.site["authorized_fetch"])),
	}
	const required = `select exists (select from email_domain_blocks) or exists (select from canonical_email_blocks),
		exists (select from user_roles r where {{column "r" "user_roles" "require_2fa" "false"}})`
	err := m.source.one(ctx, required, &m.restrictions.Email, &m.restrictions.StaffTwoFactor)
	if m.restrictions.Email = m.restrictions.Email || env.mailDomains(deniedDomains) != nil || env.mailDomains(allowedDomains) != nil; m.restrictions.Email {
		m.note(Note{Text: "because some email addresses are blocked, new members must confirm one; set up email before you switch"})
	}
	return err
}

// causes returns the note about a restriction. It counts what puts that in force, and names the variables among them.
func (m *Migration) causes(ctx context.Context, r restriction) (n Note, err error) {
	var names []string
	for _, name := range slices.Concat(r.on, r.set) {
		if m.cfg.Env.isOn(name) || slices.Contains(r.set, name) && m.cfg.Env.value(name) != "" {
			names = append(names, name)
		}
	}
	n = Note{Text: r.text, Count: len(names), Examples: names}
	if r.rows != "" && (r.needs == "" || m.source.has(r.needs)) {
		err = m.source.one(ctx, "select count(*) from "+r.rows, &n.Count)
	}
	return n, err
}

// lifted says which restrictions of an earlier run Mastodon has loosened since. Only those are loosened here: any other
// setting that is stricter than Mastodon's is the operator's choice.
type lifted struct{ SignUp, SignedFetches bool }

// restrict applies the restrictions and the OpenID provider that the last run did not have. Admins may have lifted the others since.
func (m *Migration) restrict(ctx context.Context) error {
	key := schema.CopiedChunk("restrictions", 0)
	rows, err := m.target.read(ctx, []store.Key{key})
	if err != nil {
		return err
	}
	type applied struct {
		takeover.Restrictions
		Provider [sha256.Size]byte
		Lifted   lifted
	}
	provider := m.cfg.Env.provider
	before, now := applied{}, applied{Restrictions: m.restrictions}
	if provider.Issuer != "" {
		now.Provider = sha256.Sum256(mustEncode(provider))
	}
	if last, ok := rows[0].Last(); ok {
		if err := cbor.Unmarshal(last.Value, &before); err != nil {
			return fmt.Errorf("read the restrictions of the last run: %w", err)
		}
	}
	gone := before.Beyond(m.restrictions)
	m.lifted = lifted{before.Lifted.SignUp || gone.SignUp != "", before.Lifted.SignedFetches || gone.SignedFetches}
	if now.Lifted = m.lifted; before == now {
		return nil
	}
	_, err = m.target.step(ctx, takeover.Request{Restrict: new(now.Beyond(before.Restrictions))}, nil)
	if err == nil && now.Provider != before.Provider && provider.Issuer != "" {
		_, err = m.target.step(ctx, takeover.Request{Provider: &provider}, nil)
	}
	if err != nil {
		return err
	}
	return m.target.writeRows(ctx, store.Mutation{Key: key, Op: store.Put, Value: mustEncode(now)})
}

// finish gives the community Mastodon's other settings, and opens it. restrict has applied the restrictions.
func (m *Migration) finish(ctx context.Context) error {
	var patch social.SettingsPatch
	if m.lifted.SignUp {
		patch.SignUp = &m.restrictions.SignUp
	}
	if m.lifted.SignedFetches {
		patch.SignedFetches = &m.restrictions.SignedFetches
	}
	if !m.restrictions.MembersOnly {
		patch.Federation = new(social.FederationOpen)
		audience := func(setting string) *social.Audience {
			return new(cmp.Or(map[string]social.Audience{"all": social.ToEveryone, "users": social.ToMembers}[m.site.text(setting)], social.ToNobody))
		}
		patch.PublishPeers = new(!isOff(fromYAML(m.site["peers_api_enabled"])))
		patch.PublishBlocks, patch.PublishBlockReasons = audience("show_domain_blocks"), audience("show_domain_blocks_rationale")
	}
	if m.remoteDays > 0 {
		patch.RemoteDays = &m.remoteDays
	}
	_, err := m.target.step(ctx, takeover.Request{Finish: &takeover.Finish{Settings: patch}}, nil)
	return err
}
