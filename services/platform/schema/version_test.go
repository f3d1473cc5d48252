package schema_test

import (
	"crypto/sha256"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// A build ignores the rows, fields and settings that it does not know, and one of those may be what keeps
// something private.
func TestWhatThePreviousReleaseDoesNotKnowDeclaresAFeature(t *testing.T) {
	t.Parallel()
	const released = "1c543874" // changes only with PreviousVersion
	previous := schema.ClusterVersion(func() int { return schema.PreviousVersion })
	var known []string
	for family, k := range schema.Kinds() {
		for number := range 256 {
			if f := k.Field(uint8(number)); (number == 0 || f.Name != "") && previous.Enables(k.Feature) && previous.Enables(f.Feature) {
				known = append(known, fmt.Sprintf("%d/%d", family, number))
			}
		}
	}
	for _, settings := range []any{social.Settings{}, social.DomainRule{}} {
		for _, f := range reflect.VisibleFields(reflect.TypeOf(settings)) {
			if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); previous.Enables(schema.SettingFeature(name)) {
				known = append(known, f.Name)
			}
		}
	}
	if got := fmt.Sprintf("%.4x", sha256.Sum256(fmt.Append(nil, known))); got != released {
		t.Errorf("got %s, want %s: give each new family, field or setting a Feature of version %d", got, released, schema.Version)
	}
}
