package sso

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"golang.org/x/oauth2"

	"grapevine/services/platform/tasks"
)

// TaskName is the name of Task.
const TaskName = "watch_sign_on_provider"

// Task returns the task that fails while the provider does. Anybody can make a login fail, so most failures only have
// the provider probed.
func (s *Service) Task() tasks.Task { return s.watch.Task() }

func (s *Service) settings(ctx context.Context) string {
	p, _ := s.cfg.Load(ctx) // it fails only on a node that has never read them, and so has had no login
	return fmt.Sprint(p.Issuer, p.ClientID, p.SealedSecret)
}

// probe redeems a code that does not exist. A provider that works, and knows the client, refuses only the code.
func (s *Service) probe(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(s.cfg.WithClient(ctx), timeout)
	defer cancel()
	p, err := s.configured(ctx)
	if err != nil {
		return nil // there is nothing to probe
	}
	c := connection{Provider: p}
	if err := s.reach(ctx, &c); err != nil {
		return err
	}
	_, err = c.oauth.Exchange(ctx, rand.Text(), oauth2.VerifierOption(oauth2.GenerateVerifier()))
	refusal, hasAnswered := errors.AsType[*oauth2.RetrieveError](err)
	if hasAnswered && refusal.Response.StatusCode < 500 && !refusesClient(err) {
		return nil
	}
	return err
}

// refusesClient reports whether the provider has rejected the client's ID or secret (RFC 6749, 5.2).
func refusesClient(err error) bool {
	refusal, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok {
		return false
	}
	isUnexplained401 := refusal.ErrorCode == "" && refusal.Response.StatusCode == 401
	return refusal.ErrorCode == "invalid_client" || refusal.ErrorCode == "unauthorized_client" || isUnexplained401
}
