package moderation_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// importRules imports a file, in which | separates lines, into an empty list, and describes the outcome.
func (w *world) importRules(list social.SignUpList, file string) string {
	done, err := w.ImportSignUpRules(w.ctx, operator, list, "", strings.NewReader(strings.ReplaceAll(file, "|", "\n")))
	if err != nil {
		return err.Error()
	}
	var parts []string
	for _, r := range mustGet(w.SignUpRules(w.ctx, operator, list, "", firstPage)).Items {
		parts = append(parts, strings.Replace(r.Value, text.MailboxHashes("bob@spam.example")[0], "bob", 1))
		mustGet(0, w.RemoveSignUpRule(w.ctx, operator, list, r.ID))
	}
	slices.Sort(parts)
	for _, row := range done.Failed {
		parts = append(parts, fmt.Sprintf("(line %d)", row.Line))
	}
	for _, name := range done.SkippedColumns {
		parts = append(parts, "(not "+name+")")
	}
	for _, title := range done.Titles {
		parts = append(parts, "(title "+title+")")
	}
	return strings.Join(parts, " ")
}

func TestAListIsReadAsItWasMeantOrTheDoubtIsNamed(t *testing.T) {
	const inDoubt = "body: has mail domains in both column 1 and column 2; " +
		"put one on each line, or say which to import with a header: domain"
	inWorld(t, func(w *world) {
		for list, files := range map[social.SignUpList]map[string]string{
			social.BlockedMailboxes: {
				"reporter,email|ann@ok.example,bob@spam.example":            "bob (not reporter)",
				"Spammers||Reporter;E-Mail|ann@ok.example;bob@spam.example": "bob (not Reporter) (title Spammers)",
				"reporter,email|ann@ok.example,unknown":                     "(line 2) (not reporter)",
				"Email|1,bob@spam.example":                                  "bob (not column 1) (title Email)",
			},
			social.BlockedMailDomains: {
				"domain,mx|spam.example,mx.example|bad domain,big.example": "spam.example (line 3) (not mx)",
				"#mx,#domain|mx.example,spam.example":                      "spam.example (not #mx)",
				"a.example,b.example|c.example,d.example":                  inDoubt,
				"note,domain|#spam wave,a.example|ok,b.example":            "b.example (line 2) (not note)",
				"bad domain|# a comment|a.example":                         "a.example (title bad domain)",
				"bad .example|domain|a.example":                            "a.example (title bad .example)",
				"a.example;b.example|c.example":                            inDoubt,
				"a.example,bad domain,b.example":                           "a.example b.example (line 1)",
				"a.example # like b.example, c.example|d.example":          "a.example d.example",
				"a.example,spam|b.example,spam|bad domain,big.example":     "a.example b.example (line 3) (not column 2)",
				`["a.example",|"b.example",]`: "body: is not valid JSON in line 2 " +
					"(invalid character ']' looking for beginning of value); correct it there",
				`[{"domain":"a.example"}]`: "body: is a JSON array of something other than strings; save the list as CSV",
			},
			social.BlockedNetworks: {
				"start,end|192.0.2.0,192.0.2.255":           "192.0.2.0/24",
				"192.0.2.1 - 192.0.2.3|192.0.2.9-192.0.2.8": "192.0.2.1/32 192.0.2.2/31 (line 2)",
				"start,end|192.0.2.0,|192.0.2.2,192.0.2.3":  "192.0.2.2/31 (line 2)",
				"192.0.2.0,192.0.2.255": "body: has networks in both column 1 and column 2; " +
					"put one on each line, or say which to import with a header: ip, or start and end",
				"ip,start,end|192.0.2.7,May,June":        "192.0.2.7/32 (not start) (not end)",
				"127.0.0.0/8|10.0.0.0/8|::1|10.1.0.0/16": "10.1.0.0/16 (line 1) (line 2) (line 3)",
			},
		} {
			for file, want := range files {
				if got := w.importRules(list, file); got != want {
					t.Errorf("%s\n got %s\nwant %s", file, got, want)
				}
			}
		}
	})
}

func TestARuleThatWouldCoverEverybodyBehindAProxyIsRefused(t *testing.T) {
	inWorld(t, func(w *world) {
		isRefused := func(network string, effect social.SignUpEffect) bool {
			rule := social.NewSignUpRule{Value: network, Effect: effect}
			_, err := w.AddSignUpRule(ratelimit.WithClient(w.ctx, "172.18.0.2"), operator, social.BlockedNetworks, rule)
			return err != nil && strings.Contains(err.Error(), "--trusted-proxies")
		}
		w.wantText("true false", isRefused("127.0.0.1", social.EffectNoAccess), isRefused("10.0.0.1", social.EffectNoAccess))
		w.UntrustedProxy = true
		w.wantText("true false", isRefused("172.18.0.2", social.EffectBlock), isRefused("192.0.2.1", social.EffectNoAccess))
		w.wantText("true false", isRefused("10.0.0.0/8", social.EffectBlock), isRefused("10.0.0.3", social.EffectBlock))
	})
}
