package bench

import (
	"context"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"unicode"

	"golang.org/x/sync/errgroup"
)

// maxProfile is the longest profile that a node takes, in seconds.
const maxProfile = 60

// profile runs a series once without measuring it, and writes a CPU profile of each node meanwhile.
func (b *bench) profile(ctx context.Context, t *target, s *series) error {
	if err := os.MkdirAll(b.Profiles, 0o700); err != nil {
		return err
	}
	words := strings.FieldsFunc(s.name, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	prefix := filepath.Join(b.Profiles, strings.Join(words, "-"))
	b.Say("profile into " + prefix + ".*.pprof")
	group, ctx := errgroup.WithContext(ctx)
	for _, n := range t.Nodes {
		url := fmt.Sprintf("%s/debug/pprof/profile?seconds=%.0f", n.URL(), min(math.Ceil(b.Duration.Seconds()), maxProfile))
		group.Go(func() error { return saveProfile(ctx, url, t.Operator, fmt.Sprintf("%s.%d.pprof", prefix, n.Index)) })
	}
	group.Go(func() error {
		_, err := s.run(ctx, b.Duration)
		return err
	})
	return group.Wait()
}

func saveProfile(ctx context.Context, url, token, path string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+token)
	reply, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer reply.Body.Close()
	if reply.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", url, reply.Status)
	}
	profile, err := io.ReadAll(io.LimitReader(reply.Body, 64<<20))
	if err != nil {
		return err
	}
	return os.WriteFile(path, profile, 0o600)
}
