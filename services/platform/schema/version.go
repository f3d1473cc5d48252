package schema

import (
	"slices"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// Version is the cluster version once an upgrade to this build is finalized.
	Version = 7
	// PreviousVersion is that of the previous release.
	PreviousVersion = 6
)

// Feature is something that the previous release does not know. The zero value is one that it knows.
type Feature struct {
	Name    string // as operators see it
	Version int    // the cluster version that enables it
	// Before says what happens to its rows and fields until then.
	Before Fallback
}

// Fallback is the treatment of a row or field whose Feature is not enabled yet.
type Fallback uint8

const (
	refused Fallback = iota // the write fails with social.ErrUpgrading
	omitted                 // the rest is written, so the action does what it did in the previous release
	written                 // the previous release ignores it, and nothing depends on its being there
)

// StoredIndexes is the reading of indexes from their owners' stored rows. Unlike other features it outlives its
// release: it moves to Version whenever indexVersion rises.
var StoredIndexes = feature(Feature{Name: "indexes that keep long lists and large counts fast", Version: 5})

// TimedRemovals is Kind.Switched. Until it is enabled, a removal ends only what its coordinator has seen.
var TimedRemovals = feature(Feature{
	Name: "removals that win over earlier follows, likes and blocks", Version: 7, Before: written,
})

// Issuers is FieldIssuer, and the events that are compared with it. A node with the previous release ignores them.
var Issuers = feature(Feature{
	Name: "keeping application keys through a rotation of the secret", Version: 7, Before: written,
})

// settingFeatures has the community settings that the previous release does not know, by name.
var settingFeatures = map[string]Feature{}

var features []Feature

// feature adds a feature to those that operators are told about.
func feature(f Feature) Feature {
	features = append(features, f)
	return f
}

// ClusterVersion returns the version of the cluster, which never decreases. Nil stands for Version.
type ClusterVersion func() int

// Enables reports whether a feature may be used.
func (v ClusterVersion) Enables(f Feature) bool { return v == nil || v() >= f.Version }

// Pending returns the names of the features that are not enabled yet.
func (v ClusterVersion) Pending() (names []string) {
	for _, f := range features {
		if !v.Enables(f) {
			names = append(names, f.Name)
		}
	}
	return names
}

// Defaults is the function Defaults, without what is not enabled yet.
func (v ClusterVersion) Defaults(f store.Family) store.Defaults {
	d := Defaults(f)
	d.Switched = d.Switched && v.Enables(TimedRemovals)
	return d
}

// SettingFeature returns the feature that a community setting needs, by its name.
func SettingFeature(name string) Feature { return settingFeatures[name] }

// Accepts reports whether a row of a backup needs no feature that is not enabled yet.
func (v ClusterVersion) Accepts(e store.Entry) bool {
	k, lacks := KindOf(e.Key.Family), func(f Feature) bool { return f.Before != written && !v.Enables(f) }
	if lacks(k.Feature) || e.Key.Family == FamilySetting && lacks(SettingFeature(Last(e.Key))) {
		return false
	}
	return !slices.ContainsFunc(e.Row.Fields, func(f crdt.Field) bool { return len(f.Value) > 0 && lacks(k.Field(f.ID).Feature) })
}

// Admit returns the mutations of a write without what must be omitted in this version, or social.ErrUpgrading.
// Removing a row and clearing a field are never refused. It does not change ms.
func (v ClusterVersion) Admit(ms []store.Mutation) (admitted []store.Mutation, err error) {
	version := v() // once, so that a write has all of a feature or none of it
	if version >= Version {
		return ms, nil
	}
	omits := func(f Feature, isRemoval bool) bool {
		if f.Version > version && f.Before == refused && !isRemoval {
			err = social.ErrUpgrading
		}
		return f.Version > version && f.Before == omitted
	}
	for _, m := range ms {
		if k := KindOf(m.Key.Family); !omits(k.Feature, m.Op == store.Remove) {
			m.Fields = slices.DeleteFunc(slices.Clone(m.Fields), func(f store.FieldValue) bool { return omits(k.Field(f.ID).Feature, len(f.Value) == 0) })
			admitted = append(admitted, m)
		}
	}
	return admitted, err
}
