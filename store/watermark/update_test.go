package watermark

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func drawUpdate(t *rapid.T) Update {
	u := Update{Report: Report{At: rapid.Int64Range(0, 1<<52).Draw(t, "at")}}
	u.Since = u.Report.At - rapid.Int64Range(0, 1<<40).Draw(t, "length")
	u.Next = time.Duration(rapid.IntRange(0, 500_000).Draw(t, "next")) * time.Microsecond
	for stage := range stages {
		for range rapid.IntRange(0, 5).Draw(t, "spans") {
			s := ago{began: rapid.Int64Range(2, Horizon.Microseconds()).Draw(t, "began")}
			s.ended = rapid.Int64Range(-1, s.began-2).Draw(t, "ended")
			u.Report.Spans[stage] = s.append(u.Report.Spans[stage])
		}
	}
	return u
}

func TestADecodedUpdateCoversEachSpanWithLessThanAMillisecondToSpare(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		sent, got := drawUpdate(t), Update{}
		encoded, _ := sent.MarshalBinary()
		if err := got.UnmarshalBinary(encoded); err != nil {
			t.Fatal(err)
		}
		if got.Report.At != sent.Report.At || got.Since != sent.Since || got.Next != sent.Next {
			t.Fatalf("got %+v, want %+v", got, sent)
		}
		covers := func(wide, exact ago) bool {
			before, after := wide.began-exact.began, exact.ended-wide.ended
			return min(before, after) >= 0 && max(before, after) < millisecond && (wide.ended < 0) == (exact.ended < 0)
		}
		for stage := range stages {
			wide := slices.Collect(spansIn(got.Report.Spans[stage]))
			exact := slices.Collect(spansIn(sent.Report.Spans[stage]))
			if !slices.EqualFunc(wide, exact, covers) {
				t.Fatalf("got %v for %v", wide, exact)
			}
		}
	})
}

func TestATruncatedUpdateIsRejected(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		encoded, _ := drawUpdate(t).MarshalBinary()
		if err := new(Update).UnmarshalBinary(encoded[:rapid.IntRange(0, len(encoded)-1).Draw(t, "kept")]); err == nil {
			t.Fatal("it was accepted, and would hide work")
		}
	})
}
