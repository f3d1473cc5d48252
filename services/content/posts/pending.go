package posts

import (
	"cmp"
	"context"
	"slices"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// A post is accepted although a name in it is unreachable. A row records the name until it can be looked up. Fan-out does
// not wait for that, because a change that it postpones holds its cursor back.

const pendingInterval = 2 * time.Second

// pendingMentions returns the rows for the names in a post's text that resolveNames has left out of users.
func pendingMentions(id, t string, hosts []string, users map[string]string) (ms []store.Mutation) {
	if users == nil {
		return nil
	}
	found := text.Entities(t, hosts...)
	for _, name := range text.NamesOf(found) {
		if _, isResolved := users[name]; !isResolved {
			ms = append(ms, schema.PutPendingMention(id, name, text.HostsOf(t, found)))
		}
	}
	return ms
}

// CompleteMentions returns the task that adds pending mentions to their posts.
func (s *Service) CompleteMentions() tasks.Task {
	run := func(ctx context.Context, pass *tasks.Pass) error {
		failed := map[string]bool{}
		return pass.Each(ctx, schema.FamilyPendingMention, func(e store.Entry) (err error) {
			if name := schema.Other(e.Key); !failed[name] {
				err = s.resolveMention(store.WithRequest(ctx, new(store.Request)), e) // a request waits for no dead owner
				failed[name] = err != nil
			}
			return err
		})
	}
	return tasks.Task{
		Name: "complete_mentions", Scope: tasks.Partition, Period: pendingInterval, Retry: pendingInterval, Run: run,
	}
}

func (s *Service) resolveMention(ctx context.Context, pending store.Entry) error {
	id, name, _ := schema.Split(pending.Key)
	users, err := s.holders(ctx, []string{name}, nil)
	if err != nil {
		return err
	}
	return txn.Run(ctx, id, func(tx context.Context) error {
		user, done := users[name], store.Mutation{Key: pending.Key, Op: store.Remove}
		p, err := s.Inspect(tx, id)
		if err == nil {
			p.Mentions = union(p.Mentions, []string{user})
			err = s.vet(ctx, p, false)
		}
		isRefused := slices.Contains([]social.Kind{social.NotFound, social.Forbidden, social.Invalid}, social.KindOf(err))
		isMerged := err == nil && p.ID != id // that post has its own pending mentions
		if user == "" || isRefused || isMerged {
			return s.mark(tx, done)
		}
		if err != nil {
			return err
		}
		listed := schema.AuthorPost(p.Author, id)
		rows, err := s.rows.GetMany(tx, []store.Key{schema.Post(id), listed})
		if err != nil || schema.Undecided(rows[1]) != "" { // fan-out decides first
			return err
		}
		links, err := schema.DecodeLinks(rows[1])
		if err != nil || p.Visibility == social.Direct { // recipients never change
			return cmp.Or(err, s.mark(tx, done))
		}
		// Fan-out lists the post again, under those of these users whom its text still names.
		mentions := store.FieldValue{ID: schema.FieldMentions, Value: schema.EncodeTexts(union(links.Mentions, []string{user}))}
		return s.mark(tx, done, schema.AddLateNames(id, rows[0], schema.ResolvedMention(pending, user)), schema.Set(listed, mentions))
	})
}
