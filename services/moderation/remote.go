package moderation

import (
	"context"
	"errors"
	"fmt"
	"time"

	"grapevine/services/moderation/policy"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// What moderation needs of services/federation, it asks for by a job in the same write.

// forwarding returns the job that passes a report on to the server of a remote account.
func forwarding(r social.Report, p social.Post) store.Mutation {
	flag := schema.ForwardedReport{Comment: r.Comment}
	if category, _ := social.CategoryOf(r.Reason); category == "" { // it is in the reporter's own words
		flag.Comment = paragraphs(r.Reason, r.Comment)
	}
	if p.Origin != nil {
		flag.Post = p.Origin.URI
	}
	return schema.FederationJob{Actor: r.User, Kind: schema.SendReport, Subject: r.ID, Activity: schema.Document(flag)}.Put()
}

func paragraphs(first, second string) string {
	if second == "" {
		return first
	}
	return first + "\n\n" + second
}

// ReceiveReport files another server's report about a member or, unless p is the zero post, about that member's
// post. It does nothing while the same report is open.
func (s *Service) ReceiveReport(ctx context.Context, from, about social.User, p social.Post, comment string) error {
	r := social.Report{Kind: social.ReportComplaint, Reporter: from.ID, Server: from.Origin.Domain, Reason: "other", Comment: comment}
	_, err := s.complain(ctx, about, p, r, true)
	return err
}

// HoldRemote queues a remote post for review. why is the error of policy.Service.VetRemote, and object is
// what the job that releases the post gets. A post is held only once, and not if its author has too many held.
func (s *Service) HoldRemote(ctx context.Context, author social.User, p social.Post, why error, object []byte) error {
	return txn.Run(ctx, author.ID, func(tx context.Context) error {
		if waiting, err := s.open(tx, schema.ReportsOn(author.ID, social.ReportHeld, maxHeld)); err != nil || len(waiting) == maxHeld {
			return err
		}
		at := p.CreatedAt
		if now := s.Now(); at.After(now) || at.Unix() <= 0 {
			at = now.Truncate(24 * time.Hour)
		}
		slot, _ := social.SlotOf(author.ID)
		r := social.Report{ID: social.DerivedID(slot, at, "held", p.Origin.URI), Kind: social.ReportHeld, Reason: heldReason, Summary: policy.WhyHeld(why)}
		attachPost(&r, p)
		r.Media = nil // they are not stored yet
		if _, err := s.file(tx, author, r, []store.FieldValue{{ID: schema.FieldHeldPost, Value: object}}); !errors.Is(err, store.ErrExists) {
			return err
		}
		return nil
	})
}

// releasing returns the job that stores the remote post that a report holds.
func (s *Service) releasing(ctx context.Context, r social.Report) ([]store.Mutation, error) {
	row, err := s.first(ctx, schema.Report(social.ReportOpen, r.ID))
	if err != nil {
		return nil, fmt.Errorf("read a held post: %w", err)
	}
	object, _ := row.Field(schema.FieldHeldPost)
	return []store.Mutation{schema.FederationJob{Actor: r.User, Kind: schema.ReleasePost, Subject: r.ID, Activity: object.Value}.Put()}, nil
}
