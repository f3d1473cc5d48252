package frommastodon

import (
	"cmp"
	"context"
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
const siteSettings = `select coalesce(json_object_agg(var, value order by var), '{}') from settings s where {{column "s" "settings" "thing_id" "null"}} is null`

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
		case n.Count == 0:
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
	return nil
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

// restrict applies the restrictions that the last run did not have. Admins may have lifted the others since.
func (m *Migration) restrict(ctx context.Context) error {
	key := schema.CopiedChunk("restrictions", 0)
	rows, err := m.target.read(ctx, []store.Key{key})
	if err != nil {
		return err
	}
	var before takeover.Restrictions
	if last, ok := rows[0].Last(); ok {
		if err := cbor.Unmarshal(last.Value, &before); err != nil {
			return fmt.Errorf("read the restrictions of the last run: %w", err)
		}
	}
	if before == m.restrictions {
		return nil
	}
	if _, err := m.target.step(ctx, takeover.Request{Restrict: new(m.restrictions.Beyond(before))}, nil); err != nil {
		return err
	}
	return m.target.writeRows(ctx, store.Mutation{Key: key, Op: store.Put, Value: mustEncode(m.restrictions)})
}

// finish gives the community Mastodon's settings, and opens it.
func (m *Migration) finish(ctx context.Context) error {
	patch := m.restrictions.Patch()
	if !m.restrictions.MembersOnly {
		patch.Federation, patch.SignedFetches = new(social.FederationOpen), &m.restrictions.SignedFetches
	}
	if days, _ := fromYAML(m.site["content_cache_retention_period"]).(int); days > 0 {
		patch.RemoteDays = new(min(days, 36500))
	}
	_, err := m.target.step(ctx, takeover.Request{Finish: &takeover.Finish{Settings: patch}}, nil)
	return err
}
