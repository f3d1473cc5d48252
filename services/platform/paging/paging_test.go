package paging_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"grapevine/services/platform/paging"
	"grapevine/services/social"
)

var at = time.Date(2026, 1, 2, 3, 4, 5, 6e6, time.UTC)

// list is a List over ids, without those in hidden.
func list(ids []string, hidden map[string]bool) paging.List[string] {
	return paging.List[string]{
		Scan: func(_ context.Context, after string, limit int) ([]string, error) {
			from := slices.Index(ids, after) + 1
			return ids[from:min(from+limit, len(ids))], nil
		},
		Load:   func(_ context.Context, ids []string) ([]string, error) { return ids, nil },
		Hidden: func(id string) bool { return hidden[id] },
	}
}

func manyIDs(n int) []string {
	ids := make([]string, n)
	for i := range ids {
		ids[i] = social.NewID(1, at.Add(time.Duration(i)*time.Millisecond))
	}
	return ids
}

func TestPagesReturnEveryVisibleItemOnceInOrder(t *testing.T) {
	ids := manyIDs(250)
	hidden := map[string]bool{}
	var want []string
	for i, id := range ids {
		if hidden[id] = i%3 == 0 || i > 60 && i < 200; !hidden[id] {
			want = append(want, id)
		}
	}
	for _, limit := range []int{1, 2, 7, 40, 100} {
		var got []string
		pageReq := social.PageRequest{Limit: limit}
		for {
			page, err := list(ids, hidden).Page(t.Context(), pageReq)
			if err != nil {
				t.Fatal(err)
			}
			if len(page.Items) == 0 && page.Next != "" {
				t.Fatalf("limit %d: an empty page before the end", limit)
			}
			if got = append(got, page.Items...); page.Next == "" {
				break
			}
			pageReq.Cursor = page.Next
		}
		if !slices.Equal(got, want) {
			t.Errorf("limit %d: %d items, want %d", limit, len(got), len(want))
		}
	}
}

func TestThePageAtTheEndHasNoNext(t *testing.T) {
	ids := manyIDs(10)
	page, err := list(ids, nil).Page(t.Context(), social.PageRequest{Limit: 10})
	if err != nil || len(page.Items) != 10 || page.Next != "" {
		t.Errorf("%d items, next %q, %v", len(page.Items), page.Next, err)
	}
}

func TestPageFollowedOnlyByHiddenItemsHasNoNext(t *testing.T) {
	ids := manyIDs(300)
	hidden := map[string]bool{}
	for _, id := range ids[10:] {
		hidden[id] = true
	}
	page, err := list(ids, hidden).Page(t.Context(), social.PageRequest{Limit: 10})
	if err != nil || len(page.Items) != 10 || page.Next != "" {
		t.Errorf("%d items, next %q, %v", len(page.Items), page.Next, err)
	}
}

func TestLongHiddenRunEndsPageWithNextCursor(t *testing.T) {
	ids := manyIDs(5000)
	hidden := map[string]bool{}
	for _, id := range ids[:4999] {
		hidden[id] = true
	}
	pageReq := social.PageRequest{Limit: 10}
	for range 5 {
		page, err := list(ids, hidden).Page(t.Context(), pageReq)
		if err != nil {
			t.Fatal(err)
		}
		if len(page.Items) == 1 && page.Items[0] == ids[4999] {
			return
		}
		pageReq.Cursor = page.Next
	}
	t.Error("the last item was not reached")
}

func TestMalformedCutIsInvalid(t *testing.T) {
	for field, pageReq := range map[string]social.PageRequest{
		"limit":  {Limit: social.MaxPage + 1},
		"cursor": {Cursor: "garbage"},
	} {
		_, err := paging.Verify(pageReq)
		var e *social.Error
		if !errors.As(err, &e) || e.Kind != social.Invalid || e.Field != field {
			t.Errorf("%+v: %v, want Invalid %s", pageReq, err, field)
		}
	}
}
