package paging_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/platform/paging"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/watermark"
)

// alone is a cluster of one node.
type alone struct{ watermark.Cluster }

func (alone) Peers() []watermark.Peer { return nil }

func (alone) IsSettled() bool { return true }

// The watermark is stuck, and others have added items on both sides of the reader's own.
func TestAPageNeverHoldsBackTheReadersOwnItem(t *testing.T) {
	const limit, own, other = 20, 1, 2
	for _, older := range []bool{true, false} {
		for _, around := range []int{0, limit - 1, limit, limit + paging.Spare, 1000} {
			t.Run(fmt.Sprintf("older=%t/around=%d", older, around), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					marks := watermark.New(time.Now)
					go marks.Run(t.Context(), alone{})
					var ids []string
					add := func(slot uint16, n int) {
						for range n {
							marks.Begin(watermark.Writing) // it never ends
							ids = append(ids, social.NewID(slot, time.Now()))
							time.Sleep(time.Millisecond)
						}
					}
					add(other, limit/2)
					time.Sleep(time.Minute)
					add(other, around)
					add(own, 1)
					mine := ids[len(ids)-1]
					add(other, around)

					// A page must go as far as the reader's item, or be full before it.
					want := ids[:min(limit, slices.Index(ids, mine)+1)]
					if older {
						slices.Reverse(ids)
						want = ids[slices.Index(ids, mine):][:min(limit, around+1+limit/2)]
					}
					ctx := store.WithRequest(t.Context(), &store.Request{Brief: true})
					scan := func(after string, n int) ([]string, error) {
						isShown := func(id string) bool { return after != "" && (id == after || id > after == older) }
						rest := slices.DeleteFunc(slices.Clone(ids), isShown)
						return rest[:min(n, len(rest))], nil
					}
					polled := paging.Polled{Watermarks: marks, Reader: social.NewID(own, time.Now())}
					idOf := func(id string) string { return id }
					got, err := paging.BelowWatermark(ctx, polled, idOf, "", older, limit, scan)
					if err != nil || !slices.Equal(got, want) {
						t.Errorf("the page is %v, %v; want %v", got, err, want)
					}
				})
			})
		}
	}
}

func TestAPageHasTheReadersOwnItemIfThatIsMergedWhileItWaits(t *testing.T) {
	for _, older := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			marks := watermark.New(time.Now)
			go marks.Run(t.Context(), alone{})
			time.AfterFunc(2*time.Second, marks.Begin(watermark.Writing).End)
			first := social.NewID(1, time.Now())
			time.Sleep(time.Second)
			marks.Begin(watermark.Writing) // holds the second one back
			second, merged := social.NewID(1, time.Now()), time.Now().Add(time.Millisecond)
			scan := func(after string, _ int) ([]string, error) {
				id := second
				if time.Now().Before(merged) {
					id = first
				}
				if after != "" && id > after == older {
					return nil, nil
				}
				return []string{id}, nil
			}
			ctx := store.WithRequest(t.Context(), &store.Request{Brief: true})
			polled := paging.Polled{Watermarks: marks, Reader: social.NewID(1, time.Now())}
			got, err := paging.BelowWatermark(ctx, polled, func(id string) string { return id }, "", older, 20, scan)
			if err != nil || !slices.Equal(got, []string{second}) {
				t.Errorf("older=%t: the page is %v, %v; want %s", older, got, err, second)
			}
		})
	}
}
