package webhooks

import (
	"context"
	"fmt"
	"sync"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// acts are those of which a webhook is being told. An act that is undone and repeated is
// another notification, with a delivery of its own.
type acts struct {
	mu   sync.Mutex
	busy map[string]bool // by webhook and act
}

// begin claims an act. It fails while another delivery has it.
func (a *acts) begin(act string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.busy[act] {
		return false
	}
	if a.busy == nil {
		a.busy = map[string]bool{}
	}
	a.busy[act] = true
	return true
}

func (a *acts) end(act string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.busy, act)
}

// maxCompared bounds the deliveries that are searched for an earlier one of an act.
const maxCompared = 4 * social.MaxFinishedDeliveries

// isTold reports whether another of the webhook's newest deliveries has told of an act.
func (w *Worker) isTold(ctx context.Context, key store.Key, act string, now time.Time) (bool, error) {
	user, webhook, _ := schema.SplitWebhook(key)
	entries, err := w.cfg.Rows.Scan(ctx, schema.WebhookDeliveries(user, webhook, "", true, maxCompared))
	if err != nil {
		return false, fmt.Errorf("read earlier deliveries: %w", err)
	}
	for _, e := range entries {
		d, err := schema.DecodeDelivery(e.Row)
		if err == nil && e.Key != key && d.Progress.Act == act && now.Sub(d.Progress.Finished) < social.ActTime {
			return true, nil
		}
	}
	return false, nil
}
