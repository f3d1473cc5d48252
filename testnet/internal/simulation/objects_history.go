package simulation

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

// objectOp is a request for an object.
type objectOp struct {
	key     string
	content string // the MD5 of what it wrote or read; "" for no object
	file    string // the ID of what it wrote
	writes  bool
	// creates means that it writes only if there is no object, and isRefused that there was one.
	creates, isRefused bool
	// ended is zero if the outcome is unknown. Such a write may take effect at any later time.
	began, ended time.Time
}

func (o objectOp) String() string {
	verb := "get"
	switch {
	case o.creates:
		verb = "create"
	case o.writes:
		verb = "put"
	}
	return fmt.Sprintf("%s of %q as %.6q at %s", verb, o.key, o.content, o.began.UTC().Format("04:05.0000"))
}

func (o objectOp) isBefore(later objectOp) bool {
	return !o.ended.IsZero() && o.ended.Before(later.began)
}

// objectHistory has the requests for objects since the last check. Each object must behave like one register, which
// every request reads or writes at one moment. It is safe for concurrent use.
type objectHistory struct {
	mu      sync.Mutex
	initial map[string]string // the contents at the last check, by key
	ops     []objectOp
	// unseen has the files of the puts that a deletion may not have seen: those of unknown outcome, and all of a loose
	// history. They may stay until the sweep of the next day.
	unseen []string
	// isLoose means that a disk was lost or a majority forgotten, so that two majorities may have nothing in common.
	isLoose bool
}

func (h *objectHistory) add(o objectOp) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.ops = append(h.ops, o); o.ended.IsZero() || h.isLoose {
		h.unseen = append(h.unseen, o.file)
	}
}

func (h *objectHistory) mayBeUnseen(file string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Contains(h.unseen, file)
}

func (h *objectHistory) loosen() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.isLoose = true
	for _, o := range h.ops {
		h.unseen = append(h.unseen, o.file)
	}
}

// restart begins a new history, in which the objects have the given contents.
func (h *objectHistory) restart(contents map[string]string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.initial, h.ops, h.isLoose = contents, nil, false
}

// writesOf returns what may have changed an object, beginning with its initial content.
func (h *objectHistory) writesOf(key string) []objectOp {
	writes := []objectOp{{key: key, content: h.initial[key], writes: true, ended: time.Unix(1, 0)}}
	for _, o := range h.ops {
		if o.key == key && o.writes && !o.isRefused {
			writes = append(writes, o)
		}
	}
	return writes
}

// visible returns the contents that a request may find: those of the writes that began before its end, unless another
// write was confirmed in between.
func (h *objectHistory) visible(to objectOp) (contents []string) {
	writes := h.writesOf(to.key)
	for i, w := range writes {
		isReplaced := slices.ContainsFunc(writes, func(o objectOp) bool { return w.isBefore(o) && o.isBefore(to) })
		if w != to && !to.isBefore(w) && (!isReplaced || h.isLoose && i > 0) {
			contents = append(contents, w.content)
		}
	}
	return contents
}

// allowed returns the contents that an object may have now. If a write to its row was lost, it may also be as it was,
// or absent.
func (h *objectHistory) allowed(key string, isHarmed bool) []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	contents := h.visible(objectOp{key: key, began: time.Now()})
	if isHarmed {
		contents = append(contents, h.initial[key], "")
	}
	return contents
}

// contradiction describes an answer that no register gives, or returns "".
func (h *objectHistory) contradiction() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, o := range h.ops {
		if o.ended.IsZero() || h.isLoose {
			continue
		}
		switch visible := h.visible(o); {
		case !o.writes && !slices.Contains(visible, o.content):
			return fmt.Sprintf("the %v is stale; it was one of %.6q", o, visible)
		case o.isRefused && !slices.ContainsFunc(visible, func(content string) bool { return content != "" }):
			return fmt.Sprintf("the %v was refused, although there was no object", o)
		case o.creates && !o.isRefused && (!slices.Contains(visible, "") || h.hasTwin(o)):
			return fmt.Sprintf("the %v has replaced one of %.6q", o, visible)
		}
	}
	return ""
}

// hasTwin reports whether another create was confirmed, with no deletion that may have come between the two.
func (h *objectHistory) hasTwin(create objectOp) bool {
	writes := h.writesOf(create.key)[1:]
	return slices.ContainsFunc(writes, func(twin objectOp) bool {
		return twin != create && twin.creates && !twin.ended.IsZero() && !slices.ContainsFunc(writes, func(d objectOp) bool {
			isOutside := d.isBefore(create) && d.isBefore(twin) || create.isBefore(d) && twin.isBefore(d)
			return d.content == "" && !isOutside
		})
	})
}
