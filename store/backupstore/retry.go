package backupstore

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/minio/minio-go/v7"
)

const (
	firstPause = 250 * time.Millisecond // doubled after each attempt
	maxPause   = 30 * time.Second
	// patience is how long a request is repeated.
	patience = 5 * time.Minute
	// firstPatience replaces it while the store has never answered, because then the address is
	// probably wrong.
	firstPatience = 2 * time.Second
	// stallTimeout is how long a transfer may make no progress.
	stallTimeout = time.Minute
)

// retry repeats a request until it succeeds, is refused, or has been failing for too long.
func (b *bucket) retry(ctx context.Context, request func() error) error {
	var failing time.Time // since when
	for pause := firstPause; ; pause = min(2*pause, maxPause) {
		err := request()
		reply := minio.ToErrorResponse(err)
		if err == nil || reply.StatusCode != 0 {
			b.answered.Store(true)
		}
		if err == nil || ctx.Err() != nil || reply.Code != "" && !temporary(reply) {
			return err
		}
		if failing.IsZero() {
			failing = time.Now()
		}
		if waited := time.Since(failing); waited >= patience {
			return fmt.Errorf("still failing after %v: %w", waited.Round(time.Second), err)
		} else if waited >= firstPatience && !b.answered.Load() {
			return err
		}
		select {
		case <-time.After(pause/2 + rand.N(pause/2)):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// temporary reports whether the store may accept a request later.
func temporary(reply minio.ErrorResponse) bool {
	switch reply.Code {
	case "RequestTimeout", "BadDigest", "IncompleteBody", "OperationAborted", "SlowDown", "InternalError":
		return true
	}
	status := reply.StatusCode
	return status == http.StatusRequestTimeout || status == http.StatusTooManyRequests || status >= 500 && status != http.StatusNotImplemented
}
