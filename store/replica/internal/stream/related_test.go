package stream

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// An entry of the list is related to the item with its name, and that to a detail.
const list, item, detail store.Family = 10, 11, 12

func named(f store.Family, name string) store.Key {
	return store.Key{Slot: key.Slot, Family: f, Sort: name}
}

// withItems runs a test in which each name has an entry, an item and a detail, whose value is the name.
func withItems(t *testing.T, names []string, test func(*pair)) {
	withPair(t, func(_ *testing.T, p *pair) {
		p.related = func(e store.Entry) []store.Read {
			if e.Key.Family == detail {
				return nil
			}
			return []store.Read{store.RowRead(named(e.Key.Family+1, strings.TrimPrefix(e.Key.Sort, "list/")))}
		}
		for _, name := range names {
			p.put(named(list, "list/"+name), name)
			p.put(named(item, name), name)
			p.put(named(detail, name), name)
		}
		p.expect(writing(), "first") // applies the changes that wait for a batch
		test(p)
	})
}

// writing returns the context of a request that renews the lease, and so sees all changes.
func writing() context.Context {
	return store.WithRequest(context.Background(), &store.Request{Brief: true, Writes: true})
}

func (p *pair) fill(r store.Read) {
	p.t.Helper()
	if results, err := p.subscriber.FillFrom(brief(), "owner", nil, []store.Read{r}); err != nil || len(results) != 1 {
		p.t.Fatalf("%d results, %v", len(results), err)
	}
}

func newestOfList(x store.Expansion) store.Read {
	r := store.Range{Slot: key.Slot, Family: list, Prefix: "list/", Reverse: true, Limit: 1000}
	return store.Read{Kind: store.ReadRange, Range: r, Expand: x}
}

func TestAFillBringsRelatedRowsWhichThenFollowChanges(t *testing.T) {
	withItems(t, []string{"a", "b"}, func(p *pair) {
		p.fill(store.RowRead(named(item, "a")))
		p.expectAt(brief(), named(detail, "a"), "a")
		p.expectAt(brief(), named(detail, "b"), miss)
		p.put(named(detail, "a"), "changed")
		p.expectAt(writing(), named(detail, "a"), "changed")
	})
}

func TestARangeBringsTheRelatedRowsOfTheEntriesThatItExpands(t *testing.T) {
	names := []string{"a", "b", "c"}
	for x, want := range map[store.Expansion][]string{
		{}:                    {miss, miss, miss},
		{Rows: 1}:             {miss, miss, "c"},
		{Rows: 3, Floor: "b"}: {miss, "b", "c"},
	} {
		withItems(t, names, func(p *pair) {
			p.fill(newestOfList(x))
			for i, name := range names {
				p.expectAt(brief(), named(detail, name), want[i])
			}
		})
	}
}

func TestARelatedRowThatChangesDuringTheFillIsNotCached(t *testing.T) {
	withItems(t, []string{"a"}, func(p *pair) {
		p.replying = func() {
			p.put(named(detail, "a"), "changed")
			p.expect(writing(), "first") // the change overtakes the reply
		}
		p.fill(store.RowRead(named(item, "a")))
		p.expectAt(brief(), named(detail, "a"), miss)
	})
}

// The change itself never arrives, so nothing would replace the row.
func TestARelatedRowThatChangesUnseenDuringTheFillIsNotCached(t *testing.T) {
	changed := named(detail, "a")
	for name, happens := range map[string]func(*pair){
		"the change is only announced": func(p *pair) {
			p.publisher.Append(&Record{store.Event{Rows: []store.Entry{{Key: changed}}}, []bool{true}})
		},
		"the source stops serving for a while": func(p *pair) {
			p.behind.Store(true)
			p.put(changed, "changed")
			p.behind.Store(false)
		},
		"the source restarts": func(p *pair) {
			restarted, err := NewPublisher("owner", p, idle{}, p.publisher.spawn)
			if err != nil {
				p.t.Fatal(err)
			}
			p.publisher = restarted
		},
	} {
		t.Run(name, func(t *testing.T) {
			withItems(t, []string{"a"}, func(p *pair) {
				p.replying = func() {
					happens(p)
					p.subscriber.Subscribed(writing(), key.Slot) // the renewal overtakes the reply
				}
				p.fill(store.RowRead(named(item, "a")))
				p.expectAt(brief(), changed, miss)
			})
		})
	}
}

// idle is gossip for a Publisher that publishes nothing.
type idle struct{ p2p.Broadcaster }

func (idle) Join(string, func(p2p.NodeID, []byte)) (p2p.Topic, error) { return nil, nil }

func TestRelatedRowsOfOtherSlotsAreNotSent(t *testing.T) {
	withItems(t, []string{"a"}, func(p *pair) {
		p.related = func(e store.Entry) []store.Read {
			e.Key.Slot++
			return []store.Read{store.RowRead(e.Key)}
		}
		request := FillRequest{Reads: []fillRead{fillReadOf(store.RowRead(named(item, "a")))}, Related: true}
		if reply, err := p.Fill(brief(), "owner", request); err != nil || len(reply.Related) > 0 {
			t.Errorf("%v, %v", reply.Related, err)
		}
	})
}

func TestRelatedRowsAreSentOnlyToACallerThatAsks(t *testing.T) {
	withItems(t, []string{"a"}, func(p *pair) {
		request := FillRequest{Reads: []fillRead{fillReadOf(store.RowRead(named(item, "a")))}}
		if reply, err := p.Fill(brief(), "owner", request); err != nil || len(reply.Results) != 1 {
			t.Errorf("%d results, %v", len(reply.Results), err)
		}
	})
}

func TestRelatedRowsAreLimitedInNumber(t *testing.T) {
	var names []string
	for i := range maxRelated + 1 {
		names = append(names, fmt.Sprintf("%04d", i))
	}
	withItems(t, names, func(p *pair) {
		p.fill(newestOfList(store.Expansion{Rows: len(names)}))
		p.expectAt(brief(), named(item, names[1]), names[1])
		p.expectAt(brief(), named(item, names[0]), miss)
	})
}

func TestARelatedRowThatIsTooLargeDoesNotFailTheFill(t *testing.T) {
	withItems(t, []string{"a"}, func(p *pair) {
		large := named(detail, "a")
		p.rows[large] = p.rows[large].Put(p.write("second"), 2, make([]byte, wire.MaxFound))
		p.fill(store.RowRead(named(item, "a")))
		p.expectAt(brief(), named(item, "a"), "a")
		p.expectAt(brief(), large, miss)
	})
}
