package social_test

import (
	"testing"
	"time"

	"grapevine/services/social"
)

func TestTimesInJSONHaveThreeDecimalsAndListsAreNeverNull(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.FixedZone("", 3600))
	for _, c := range []struct {
		value any
		want  string
	}{
		{at, `"2026-01-02T02:04:05.000Z"`},
		{at.Add(120 * time.Millisecond), `"2026-01-02T02:04:05.120Z"`},
		{at.Add(999_999_999), `"2026-01-02T02:04:05.999Z"`},
		{map[string]any{"at": &at, "none": (*time.Time)(nil)}, `{"at":"2026-01-02T02:04:05.000Z","none":null}`},
		{social.Page[social.User]{}, `{"items":[]}`},
	} {
		if got, err := social.JSON(c.value); err != nil || string(got) != c.want {
			t.Errorf("%v is encoded as %s, %v, want %s", c.value, got, err, c.want)
		}
	}
}
