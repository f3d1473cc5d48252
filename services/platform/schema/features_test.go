package schema

import (
	"errors"
	"reflect"
	"slices"
	"testing"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// The tests of this file change the declarations, so they must not be parallel.

var (
	notFinalized ClusterVersion = func() int { return PreviousVersion }
	finalized    ClusterVersion = func() int { return Version }
)

const newField, newSetting = 250, "new_setting"

// declareNew makes bookmarks, a field of users and a setting part of a new feature, until the test ends.
func declareNew(t *testing.T, before Fallback) {
	savedKinds, savedFeatures := kinds, features
	t.Cleanup(func() {
		kinds, features = savedKinds, savedFeatures
		delete(settingFeatures, newSetting)
	})
	f := feature(Feature{Name: "something new", Version: Version, Before: before})
	kinds[FamilyBookmarked].Feature, settingFeatures[newSetting] = f, f
	field(Field{Number: newField, Name: "new", Feature: f}, FamilyUser)
}

func TestAWriteOfANewFeatureGetsItsFallbackUntilTheUpgradeIsFinalized(t *testing.T) {
	type write = []store.Mutation
	user, bookmark := store.Key{Family: FamilyUser}, store.Key{Family: FamilyBookmarked}
	known := Flag(FieldSilenced, true)
	row := write{{Key: bookmark, Op: store.Put}, Set(user, known)}
	fields := write{Set(user, Text(newField, "x"), known)}
	removals := write{{Key: bookmark, Op: store.Remove}, Set(user, Text(newField, ""))}
	for name, c := range map[string]struct {
		before   Fallback
		in, want write
		err      error
	}{
		"a refused row":    {refused, row, nil, social.ErrUpgrading},
		"a refused field":  {refused, fields, nil, social.ErrUpgrading},
		"removals":         {refused, removals, removals, nil},
		"an omitted row":   {omitted, row, write{Set(user, known)}, nil},
		"an omitted field": {omitted, fields, write{Set(user, known)}, nil},
		"a written row":    {written, row, row, nil},
		"a written field":  {written, fields, fields, nil},
	} {
		t.Run(name, func(t *testing.T) {
			declareNew(t, c.before)
			if got, err := notFinalized.Admit(c.in); !errors.Is(err, c.err) || err == nil && !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %v, %v; want %v, %v", got, err, c.want, c.err)
			}
			if got, err := finalized.Admit(c.in); err != nil || !reflect.DeepEqual(got, c.in) {
				t.Errorf("after finalizing: got %v, %v", got, err)
			}
		})
	}
}

func TestRowsOfABackupWaitForTheirFeatureUnlessItIsAlwaysWritten(t *testing.T) {
	for name, before := range map[string]Fallback{"refused": refused, "omitted": omitted, "written": written} {
		t.Run(name, func(t *testing.T) {
			declareNew(t, before)
			for _, e := range []store.Entry{
				{Key: store.Key{Family: FamilyBookmarked}},
				{Key: store.Key{Family: FamilyUser}, Row: crdt.Row{Fields: []crdt.Field{{ID: newField, Value: []byte("x")}}}},
				{Key: Setting(newSetting)},
			} {
				if early, late := notFinalized.Accepts(e), finalized.Accepts(e); early != (before == written) || !late {
					t.Errorf("%v is accepted before finalizing: %t, and after: %t", e.Key, early, late)
				}
			}
		})
	}
}

func TestAFeatureIsPendingUntilTheUpgradeIsFinalized(t *testing.T) {
	declareNew(t, refused)
	early, late := notFinalized.Pending(), finalized.Pending()
	if !slices.Contains(early, "something new") || late != nil {
		t.Errorf("pending are %q, and after finalizing %q", early, late)
	}
}
