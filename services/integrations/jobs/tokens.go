package jobs

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/issuers"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// A worker token contains its account, its id and its queue, and is signed with a cluster key. It
// is valid while its row exists; the row holds no secret. It shares nothing with login tokens, so
// no other code can mistake it for one.

var errBadToken = social.Errorf(social.Unauthenticated,
	"the worker token is not valid, was revoked, or has ended with the login that created it; "+
		"create another with `grapevine jobs tokens create QUEUE`").WithCode(social.CodeTokenInvalid)

var errNoToken = social.Errorf(social.NotFound, "the queue has no such token")

func (s *Service) issuers() issuers.Service {
	return issuers.Service{Rows: s.cfg.Rows, Secrets: s.cfg.Secrets}
}

// tokenText returns the text of a worker token. The queue comes last because it may contain periods.
func tokenText(cluster secrets.Secret, user, queue, id string) string {
	mac := hmac.New(sha256.New, cluster.Key("worker tokens"))
	mac.Write([]byte(schema.WorkerToken(user, queue, id).Sort))
	return social.WorkerTokenPrefix + strings.Join([]string{user, id, base64.RawURLEncoding.EncodeToString(mac.Sum(nil)), queue}, ".")
}

// Authenticate returns the identity of a worker token, whose Queue is set. It fails with
// Unauthenticated if the token was revoked, its queue deleted, its account deleted or suspended, or if it has ended
// with its issuer.
func (s *Service) Authenticate(ctx context.Context, token string) (social.Identity, error) {
	parts := strings.SplitN(strings.TrimPrefix(token, social.WorkerTokenPrefix), ".", 4)
	if len(parts) != 4 || s.cfg.Secrets == nil {
		return social.Identity{}, errBadToken
	}
	who := social.Identity{User: parts[0], TokenID: parts[1], Queue: parts[3]}
	if !slices.ContainsFunc(s.cfg.Secrets.Load().Kept(secrets.APIKeys), func(cluster secrets.Secret) bool {
		return hmac.Equal([]byte(token), []byte(tokenText(cluster, who.User, who.Queue, who.TokenID)))
	}) {
		return social.Identity{}, errBadToken
	}
	if err := s.checkToken(ctx, who); err != nil {
		return social.Identity{}, err
	}
	return who, nil
}

// checkToken checks that the worker token of who is still valid.
func (s *Service) checkToken(ctx context.Context, who social.Identity) error {
	_, err := s.readToken(ctx, who.User, who.Queue, who.TokenID)
	if social.KindOf(err) == social.NotFound {
		return errBadToken
	}
	return err
}

// readToken returns a valid token without its secret, or NotFound.
func (s *Service) readToken(ctx context.Context, user, queue, id string) (social.WorkerToken, error) {
	return consistency.Confirm(ctx, func(ctx context.Context) (social.WorkerToken, error) {
		rows, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.WorkerToken(user, queue, id), schema.Queue(user, queue), schema.User(user), schema.Credential(user)})
		if err != nil {
			return social.WorkerToken{}, fmt.Errorf("read a worker token: %w", err)
		}
		if !rows[0].Exists() || !rows[1].Exists() || !rows[2].Exists() || schema.IsLockedOut(rows[2]) {
			return social.WorkerToken{}, errNoToken
		}
		row := store.Entry{Key: schema.WorkerToken(user, queue, id), Row: rows[0]}
		if ended, err := s.issuers().Ended(ctx, social.AccessWorkerToken, rows[3], row); err != nil || ended != "" {
			return social.WorkerToken{}, cmp.Or(err, error(errNoToken))
		}
		return schema.DecodeDocument[social.WorkerToken](rows[0])
	})
}

// NewToken creates a worker token for one of who's queues, creating the queue if needed. If an
// earlier request had the same Idempotency-Key (once), it returns that request's token. Only this
// method returns the secret. It fails with Conflict if the queue has social.MaxWorkerTokens.
func (s *Service) NewToken(ctx context.Context, who social.Identity, queue, description, once string) (social.WorkerToken, error) {
	var none social.WorkerToken
	if err := checkUserQueue(who, queue); err != nil {
		return none, err
	}
	if strings.ContainsFunc(description, unicode.IsControl) || utf8.RuneCountInString(description) > social.MaxKeyDescription {
		return none, social.InvalidField("description", "must have at most %d characters, and no control characters", social.MaxKeyDescription)
	}
	key := txn.Once{Rows: s.cfg.Rows, Now: s.cfg.Now, User: who.User, Scope: "worker token of " + queue, Key: once}
	t, err := txn.Perform(ctx, key, func(ctx context.Context, id string) (social.WorkerToken, error) {
		return s.readToken(ctx, who.User, queue, id)
	}, func(remember txn.Remember) (social.WorkerToken, error) {
		issued, err := s.issuers().Fields(ctx, who)
		if err != nil {
			return none, err
		}
		slot, _ := social.SlotOf(who.User)
		id := social.OrderedID(slot, s.cfg.Now())
		t := social.WorkerToken{ID: id, Queue: queue, Description: description, CreatedAt: social.TimeOf(id)}
		w := store.Write{Mutations: []store.Mutation{
			present(who.User, queue),
			{Key: schema.WorkerToken(who.User, queue, id), Op: store.Put, Value: schema.Document(t), Fields: issued},
		}}
		if err := remember(&w, id); err != nil {
			return none, err
		}
		return t, txn.RunSerial(ctx, who.User, func(tx context.Context) error {
			switch n, err := s.cfg.Rows.Count(tx, tokensOf(who.User, queue)); {
			case err != nil:
				return fmt.Errorf("count the tokens of %s: %w", queue, err)
			case n >= social.MaxWorkerTokens:
				return social.Errorf(social.Conflict, "the queue has reached the limit of %d tokens; revoke one first", n).
					WithCode(social.CodeLimitReached)
			}
			return s.inQueue(tx, who.User, queue, w)
		})
	})
	if err != nil {
		return none, err
	}
	t.Token = tokenText(s.cfg.Secrets.Load().Current(), who.User, queue, t.ID)
	return t, nil
}

func tokensOf(user, queue string) store.Range {
	return schema.Below(schema.Queue(user, queue), schema.FamilyWorkerToken, "", 2*social.MaxWorkerTokens)
}

// Tokens lists the worker tokens of a queue of who, oldest first and without their secrets.
func (s *Service) Tokens(ctx context.Context, who social.Identity, queue string) ([]social.WorkerToken, error) {
	if err := checkQueue(who, queue); err != nil {
		return nil, err
	}
	rows, err := s.cfg.Rows.Scan(ctx, tokensOf(who.User, queue))
	if err != nil {
		return nil, fmt.Errorf("read the tokens of %s: %w", queue, err)
	}
	credential, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.Credential(who.User)})
	if err != nil {
		return nil, fmt.Errorf("read the credential of %s: %w", who.User, err)
	}
	ended, err := s.issuers().EndedEach(ctx, social.AccessWorkerToken, credential[0], rows)
	if err != nil {
		return nil, err
	}
	tokens := make([]social.WorkerToken, len(rows))
	for i, e := range rows {
		if tokens[i], err = schema.DecodeDocument[social.WorkerToken](e.Row); err != nil {
			return nil, err
		}
		tokens[i].Disabled = ended[i] != ""
	}
	return tokens, nil
}

// RevokeToken revokes a worker token of one of who's queues: when it returns, no reachable node
// accepts the token. It fails with NotFound if there is none, so that a mistyped id is not mistaken
// for a revocation.
func (s *Service) RevokeToken(ctx context.Context, who social.Identity, queue, id string) error {
	if err := checkQueue(who, queue); err != nil {
		return err
	}
	err := store.ErrNotFound
	if _, ok := social.SlotOf(id); ok {
		_, err = s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{
			{Key: schema.WorkerToken(who.User, queue, id), Op: store.Remove, If: store.IfExists},
		}})
	}
	if errors.Is(err, store.ErrNotFound) {
		return social.Errorf(social.NotFound, "the queue %s has no token with the id %.40q", queue, id)
	}
	return err
}
