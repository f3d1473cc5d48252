package moderation

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// rulesAtOnce is the number of imported rules that fit in one write, however long they are.
const rulesAtOnce = 200

// ImportSignUpRules adds the entries of a file to a list, as an admin. A value that has a rule keeps it, so an import can be repeated.
func (s *Service) ImportSignUpRules(ctx context.Context, who social.Identity, list social.SignUpList, effect social.SignUpEffect, file io.Reader) (done social.ImportedSignUpRules, _ error) {
	by, err := s.staff(ctx, who, social.RoleAdmin)
	if err != nil {
		return done, err
	}
	if effect == social.EffectNoAccess {
		return done, social.InvalidField("effect", "must be approval or block for a whole file")
	}
	entries, err := readRuleFile(list, file)
	if err != nil {
		return done, err
	}
	values, err := entries.values(func(value string) error {
		if list != social.BlockedNetworks {
			return nil
		}
		return s.checkSparesOthers(ctx, by, value)
	}, &done)
	if err != nil {
		return done, err
	}
	taken := map[string]bool{}
	err = s.Policy.EachRule(store.ConfirmReads(ctx), list, schema.AllRules, func(r social.SignUpRule) {
		if r.InForce(s.Now()) && r.User == "" {
			taken[schema.RuleValue(r.Value)] = true
		}
	})
	var rules []social.SignUpRule
	for _, value := range values {
		r, invalid := s.newSignUpRule(list, social.NewSignUpRule{Value: value, Effect: effect})
		if key := schema.RuleValue(r.Value); !taken[key] {
			rules, taken[key] = append(rules, r), true
		}
		err = cmp.Or(err, invalid)
	}
	if done.Added, done.Kept = len(rules), len(values)-len(rules); err == nil && len(taken) > social.MaxSignUpRules {
		err = social.Errorf(social.Conflict,
			"the list would have %d rules, and the limit is %d; import fewer", len(taken), social.MaxSignUpRules).
			WithCode(social.CodeLimitReached)
	}
	entry := s.entry(by, social.ActImportSignUpRules, social.Operators, count(len(rules), "rule")+" for "+strings.ReplaceAll(string(list), "-", " "))
	for some := range slices.Chunk(rules, rulesAtOnce) {
		if err == nil {
			err, entry = s.addMissing(ctx, entry, some), social.Action{}
		}
	}
	return done, err
}

// addMissing adds rules, except for the values that another request has added meanwhile.
func (s *Service) addMissing(ctx context.Context, entry social.Action, rules []social.SignUpRule) error {
	return txn.RunSerial(ctx, social.Operators, func(tx context.Context) error {
		ranges := make([]store.Range, len(rules))
		for i, r := range rules {
			ranges[i] = schema.SignUpRules(r.List, schema.RuleValue(r.Value), "", true, 1)
		}
		found, err := s.Policy.ReadRules(tx, ranges...)
		missing := slices.DeleteFunc(slices.Clone(rules), func(r social.SignUpRule) bool {
			return slices.ContainsFunc(found, func(other social.SignUpRule) bool {
				return other.Value == r.Value && other.User == "" && other.InForce(s.Now())
			})
		})
		if err != nil || len(missing) == 0 {
			return err
		}
		return s.changeSignUpRules(tx, entry, missing, nil)
	})
}
