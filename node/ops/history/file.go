package history

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"grapevine/node/apitypes"
)

// saved is the content of the file. Metrics are stored by name, so that builds that record
// different ones can read it.
type saved struct {
	Load   map[string]apitypes.NodeHistory `json:"load"` // by span
	Events []apitypes.Event                `json:"events"`
}

func (h *History) load() error {
	if h.cfg.File == "" {
		return nil
	}
	b, err := os.ReadFile(h.cfg.File)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	var was saved
	if err := json.Unmarshal(b, &was); err != nil {
		return fmt.Errorf("%s: %w", h.cfg.File, err)
	}
	for _, t := range h.tracks {
		t.restore(was.Load[t.name])
	}
	h.events.all = was.Events[max(0, len(was.Events)-maxEvents):]
	return nil
}

// Save writes the history to its file.
func (h *History) Save() error {
	if h.cfg.File == "" {
		return nil
	}
	now := saved{Load: map[string]apitypes.NodeHistory{}, Events: h.Events()}
	for _, s := range spans {
		now.Load[s.name] = h.Load(s.name, time.Time{})
	}
	b, err := json.Marshal(now)
	if err != nil {
		return err
	}
	temporary := h.cfg.File + ".new"
	if err := os.WriteFile(temporary, b, 0o600); err != nil {
		return err
	}
	return os.Rename(temporary, h.cfg.File)
}
