package objects

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/issuers"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// An access key is its account's id plus a random suffix, so that any node can find its row. The
// secret is derived from it with a cluster key, and is never stored on disk or in a backup.
const (
	idLength     = 26
	suffixLength = 10
	secretLength = 40
)

// secretOf returns the secret of an access key.
func secretOf(cluster secrets.Secret, accessKey string) string {
	mac := hmac.New(sha256.New, cluster.Key("access keys"))
	mac.Write([]byte(accessKey))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))[:secretLength]
}

// own checks that ref names the authenticated user.
func (s *Service) own(ctx context.Context, who social.Identity, ref string) error {
	if who.Anonymous() {
		return social.Errorf(social.Unauthenticated, "log in to manage access keys")
	}
	if ref == who.User {
		return nil
	}
	id, err := s.cfg.Users.Resolve(ctx, ref)
	if err == nil && id != who.User {
		err = social.Errorf(social.Forbidden, "you can manage only your own access keys")
	}
	return err
}

// NewKey creates an access key for the authenticated user, whom ref must name, or returns the one
// created by an earlier request with the same Idempotency-Key. Only this result contains the
// secret. It fails with Conflict if the user has social.MaxAccessKeys keys.
func (s *Service) NewKey(ctx context.Context, who social.Identity, ref, description, once string) (social.AccessKey, error) {
	if err := s.own(ctx, who, ref); err != nil {
		return social.AccessKey{}, err
	}
	if !utf8.ValidString(description) || strings.ContainsFunc(description, unicode.IsControl) || utf8.RuneCountInString(description) > social.MaxKeyDescription {
		return social.AccessKey{}, social.InvalidField("description", "must have at most %d characters, and no control characters", social.MaxKeyDescription)
	}
	known := txn.Once{Rows: s.cfg.Rows, Now: s.cfg.Now, User: who.User, Scope: "access key", Key: once}
	return txn.Perform(ctx, known, func(ctx context.Context, id string) (social.AccessKey, error) {
		return s.key(ctx, ctx, who.User, id)
	}, func(remember txn.Remember) (social.AccessKey, error) {
		return s.newKey(ctx, who, description, remember)
	})
}

func (s *Service) newKey(ctx context.Context, who social.Identity, description string, remember txn.Remember) (social.AccessKey, error) {
	return txn.Result(ctx, who.User, func(tx context.Context) (social.AccessKey, error) {
		n, err := s.cfg.Rows.Count(tx, schema.Of(schema.FamilyAccessKey, who.User, "", false, social.MaxAccessKeys))
		if err != nil {
			return social.AccessKey{}, fmt.Errorf("count access keys: %w", err)
		}
		if n >= social.MaxAccessKeys {
			return social.AccessKey{}, social.Errorf(social.Conflict,
				"the account has reached the limit of %d access keys; revoke one first", n).WithCode(social.CodeLimitReached)
		}
		issued, err := s.issuers().Fields(tx, who)
		if err != nil {
			return social.AccessKey{}, err
		}
		id, cluster := rand.Text()[:suffixLength], s.cfg.Secrets.Load().Current()
		k := social.AccessKey{AccessKey: who.User + id, Description: description, CreatedAt: s.cfg.Now().UTC().Truncate(time.Millisecond)}
		w := store.Write{Mutations: []store.Mutation{
			{
				Key: schema.AccessKey(who.User, id), Op: store.Put, If: store.IfAbsent, Value: schema.EncodeAccessKey(k),
				Fields: append(issued, schema.Text(schema.FieldSecretID, cluster.ID())),
			},
		}}
		if err := remember(&w, id); err != nil {
			return k, err
		}
		if _, err := s.cfg.Rows.Write(tx, w); err != nil {
			return k, fmt.Errorf("write access key: %w", err)
		}
		k.SecretKey = secretOf(cluster, k.AccessKey)
		return k, nil
	})
}

func (s *Service) issuers() issuers.Service {
	return issuers.Service{Rows: s.cfg.Rows, Secrets: s.cfg.Secrets}
}

// key returns an access key with its secret, or NotFound. It reads the account with one context, and with the other
// the revocations of the issuer, which are cached as they are for a login.
func (s *Service) key(ctx, revocations context.Context, user, id string) (social.AccessKey, error) {
	noKey := social.Errorf(social.NotFound, "there is no access key %.40q", user+id)
	rows, err := consistency.Confirm(ctx, func(ctx context.Context) ([]crdt.Row, error) {
		rows, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.AccessKey(user, id), schema.User(user), schema.Credential(user)})
		if err != nil {
			return nil, fmt.Errorf("read access key: %w", err)
		}
		if !rows[0].Exists() || !rows[1].Exists() || schema.IsLockedOut(rows[1]) {
			return nil, noKey
		}
		return rows, nil
	})
	if err != nil {
		return social.AccessKey{}, err
	}
	row := store.Entry{Key: schema.AccessKey(user, id), Row: rows[0]}
	if ended, err := s.issuers().Ended(revocations, social.AccessS3Key, rows[2], row); err != nil || ended != "" {
		return social.AccessKey{}, cmp.Or(err, error(noKey))
	}
	k, err := schema.DecodeAccessKey(user+id, rows[0])
	cluster := s.cfg.Secrets.Load().Named(schema.TextOf(rows[0], schema.FieldSecretID), secrets.APIKeys)
	k.SecretKey = secretOf(cluster, user+id)
	return k, err
}

// Keys lists the user's access keys, without their secrets.
func (s *Service) Keys(ctx context.Context, who social.Identity, ref string) (social.Page[social.AccessKey], error) {
	page := social.Page[social.AccessKey]{Items: []social.AccessKey{}}
	if err := s.own(ctx, who, ref); err != nil {
		return page, err
	}
	entries, err := s.cfg.Rows.Scan(ctx, schema.Of(schema.FamilyAccessKey, who.User, "", false, 2*social.MaxAccessKeys))
	if err != nil {
		return page, fmt.Errorf("read access keys: %w", err)
	}
	credential, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.Credential(who.User)})
	if err != nil {
		return page, fmt.Errorf("read the credential of %s: %w", who.User, err)
	}
	ended, err := s.issuers().EndedEach(ctx, social.AccessS3Key, credential[0], entries)
	if err != nil {
		return page, err
	}
	for i, e := range entries {
		k, err := schema.DecodeAccessKey(who.User+schema.Other(e.Key), e.Row)
		if err != nil {
			return page, err
		}
		k.Disabled = ended[i] != ""
		page.Items = append(page.Items, k)
	}
	return page, nil
}

// RevokeKey revokes one of the user's access keys. When it returns, no reachable node accepts the
// key. It does nothing if the key does not exist, since the request may be a retry.
func (s *Service) RevokeKey(ctx context.Context, who social.Identity, ref, accessKey string) error {
	if err := s.own(ctx, who, ref); err != nil {
		return err
	}
	id, ok := strings.CutPrefix(accessKey, who.User)
	if !ok || len(id) != suffixLength {
		return social.Errorf(social.NotFound, "you have no access key %.40q", accessKey)
	}
	_, err := s.cfg.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{
		{Key: schema.AccessKey(who.User, id), Op: store.Remove},
	}})
	return err
}

// Authenticate returns the account and the signing secret of an access key, or NotFound.
func (s *Service) Authenticate(ctx context.Context, accessKey string) (user, secret string, err error) {
	if len(accessKey) != idLength+suffixLength {
		return "", "", social.Errorf(social.NotFound, "there is no access key %.40q", accessKey)
	}
	user = accessKey[:idLength]
	k, err := s.key(strong(ctx), consistency.Brief(ctx), user, accessKey[idLength:])
	if err != nil {
		return "", "", err
	}
	return user, k.SecretKey, nil
}
