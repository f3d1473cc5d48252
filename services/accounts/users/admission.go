package users

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// admission applies the decision on a sign-up to its user. It returns the fields of its row, and what is written with that.
func admission(u *social.User, reason string, a social.Admission) (fields []store.FieldValue, ms []store.Mutation) {
	if a.Role != "" {
		u.Role, fields = a.Role, append(fields, schema.Text(schema.FieldRole, string(a.Role)))
		ms = append(ms, store.Mutation{Key: schema.Role(u.ID), Op: store.Put})
	}
	if a.NeedsApproval {
		u.Standing, fields = social.Pending, append(fields, schema.Flag(schema.FieldPending, true))
		ms = append(ms, schema.FileReport(social.Report{
			ID: u.ID, Kind: social.ReportSignUp, State: social.ReportOpen, CreatedAt: u.CreatedAt, User: u.ID, Username: u.Username, Reason: reason, Comment: u.Bio, Summary: a.Why,
			Data: u.Data,
		})...)
		ms = append(ms, schema.Timer{At: u.CreatedAt, Kind: schema.ReportFiled, Subject: u.ID}.Put())
	}
	if a.NeedsConfirmation {
		u.Standing, u.Unconfirmed, fields = social.Pending, true, append(fields, schema.Flag(schema.FieldUnconfirmed, true))
		ms = append(ms, schema.Timer{At: u.CreatedAt.AddDate(0, 0, social.UnconfirmedDays), Kind: schema.ConfirmationEnds, Subject: u.ID}.Put())
	}
	return fields, ms
}

// DeleteUnconfirmed handles schema.ConfirmationEnds, so that the username is free again. It waits for all owners, since any may have the confirmation.
func (s *Service) DeleteUnconfirmed(ctx context.Context, t schema.Timer) error {
	rows, err := consistency.FromAll(ctx, func(ctx context.Context) ([]crdt.Row, error) {
		return s.rows.GetMany(ctx, []store.Key{schema.User(t.Subject)})
	})
	if err != nil || !schema.IsSet(rows[0], schema.FieldUnconfirmed) {
		return err
	}
	return txn.RunSerial(ctx, t.Subject, func(tx context.Context) error {
		a, err := s.latest(tx, t.Subject)
		if err != nil || !a.user.Unconfirmed {
			return err
		}
		return s.revokeTokens(tx, t.Subject, store.Write{Mutations: schema.MemberRemoval(a.user, rows[0])})
	})
}

// admitAddress applies the rules for sign-ups to an account's new address, which is empty for none. If that needs
// approval, an unconfirmed account enters the queue, unless it is or was there.
func (s *Service) admitAddress(ctx context.Context, u social.User, address string) error {
	if s.policy == nil {
		return nil
	}
	admitted, err := s.policy.CheckAddress(ctx, address)
	if err != nil || !admitted.NeedsApproval || !u.Unconfirmed {
		return err
	}
	fields, ms := admission(&u, "", social.Admission{NeedsApproval: true, Why: admitted.Why})
	_, err = s.rows.Write(ctx, store.Write{Serial: true, Mutations: append(schema.SetStanding(u.ID, fields...), ms...)})
	if errors.Is(err, store.ErrExists) {
		return nil
	}
	return err
}

// usedIP returns the mutation that records the client's address, if the community keeps those.
func (s *Service) usedIP(ctx context.Context, user string) []store.Mutation {
	ip := ratelimit.Client(ctx)
	if ip == "" || s.policy == nil {
		return nil
	}
	if days, _ := s.policy.IPDays(ctx); days == 0 {
		return nil
	}
	return []store.Mutation{{Key: schema.UsedIP(user, ip), Op: store.Put, Value: schema.Document(social.UsedIP{IP: ip, UsedAt: s.now().UTC().Truncate(time.Second)})}}
}

func (s *Service) recordIP(ctx context.Context, user string) {
	if ms := s.usedIP(ctx, user); ms != nil {
		ctx, cancel := context.WithTimeout(ctx, recordTimeout)
		defer cancel()
		_, _ = s.rows.Write(ctx, store.Write{Mutations: ms}) // the login matters more
	}
}

// spendWork uses up the proof of work of a sign-up, if it needed one. An interrupted sign-up may repeat that.
func (s *Service) spendWork(ctx context.Context, a social.Admission, user string) error {
	if a.Work == "" {
		return nil
	}
	w, _ := s.useOnce(ctx, social.Operators, a.WorkExpires, a.Work) // pruning can wait
	spender := sha256.Sum256([]byte(a.Work + user))
	w.Mutations[0].Value = spender[:]
	if _, err := s.rows.Write(ctx, w); !errors.Is(err, store.ErrExists) {
		return err
	}
	rows, err := consistency.GetConfirmed(ctx, s.rows, w.Mutations[0].Key)
	if err != nil {
		return err
	}
	if first, _ := rows[0].First(); !bytes.Equal(first.Value, spender[:]) {
		return &social.Error{
			Kind: social.Forbidden, Code: social.CodeProofInvalid, Field: "proof",
			Detail: "was used before; solve a new challenge",
		}
	}
	return nil
}
