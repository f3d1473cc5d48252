package accountarchive

import (
	"context"
	"fmt"
	"time"

	"grapevine/services/platform/issuers"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Jobs is what the service needs of services/integrations/jobs.
type Jobs interface {
	List(ctx context.Context, who social.Identity, queue string, state social.JobState, pageReq social.PageRequest) (social.Page[social.Job], error)
	Order(ctx context.Context, who social.Identity, in social.NewJob, files []string) (social.Job, error)
}

// scheduledLine is a post that is not published yet.
type scheduledLine struct {
	Type string `json:"type"`
	ID   string `json:"id"`
	// PublishAt is nil for a post that has failed, that a password reset has disabled, or that awaits a moderator.
	PublishAt *time.Time `json:"publish_at,omitempty"`
	social.NewPost
	Mentioned   map[string]string `json:"names,omitempty"`
	PollSeconds int64             `json:"poll_seconds,omitempty"` // from its publication
}

// eachJob visits the jobs of a queue that are in a state, each with its post.
func (s *Service) eachJob(ctx context.Context, who social.Identity, queue string, state social.JobState, visit func(social.Job, social.NewPost) error) error {
	return eachPage(ctx, func(ctx context.Context, pageReq social.PageRequest) (social.Page[social.Job], error) {
		return s.Jobs.List(ctx, who, queue, state, pageReq)
	}, func(jobs []social.Job) error {
		for _, job := range jobs {
			n, err := schema.DecodePendingPost(job.ID, job.Payload)
			if err == nil {
				err = visit(job, n)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// exportScheduled writes the posts that are not published yet, each after its files.
func (s *Service) exportScheduled(ctx context.Context, out *writer, who social.Identity) error {
	write := func(job social.Job, n social.NewPost) error { return s.exportJob(ctx, out, who, job, n) }
	for _, state := range []social.JobState{social.JobWaiting, social.JobLeased, social.JobDead} {
		if err := s.eachJob(ctx, who, social.PostsQueue, state, write); err != nil {
			return err
		}
	}
	return s.eachJob(ctx, who, social.HeldQueue, social.JobWaiting, write)
}

func (s *Service) exportJob(ctx context.Context, out *writer, who social.Identity, job social.Job, n social.NewPost) error {
	keys := []store.Key{schema.Job(who.User, job.ID), schema.Credential(who.User)}
	for _, id := range n.Media {
		keys = append(keys, schema.File(id))
	}
	rows, err := s.Rows.GetMany(ctx, keys)
	if err != nil {
		return fmt.Errorf("read scheduled post %s: %w", job.ID, err)
	}
	var exported []string // a purged file is gone
	for i, id := range n.Media {
		m, exists, err := schema.DecodeMedium(id, rows[2+i])
		if exists {
			exported = append(exported, id)
			err = s.exportFile(ctx, out, m.Media)
		}
		if err != nil {
			return err
		}
	}
	n.Media = exported
	l := scheduledLine{Type: typeScheduled, ID: job.ID, NewPost: n, Mentioned: n.Names}
	check := issuers.Service{Rows: s.Rows, Secrets: s.Secrets}
	ended, err := check.Ended(ctx, social.AccessScheduledPost, rows[1], store.Entry{Key: keys[0], Row: rows[0]})
	if err != nil {
		return err
	}
	if job.Queue == social.PostsQueue && ended == "" {
		l.PublishAt = job.RunAt
	}
	if n.Poll != nil {
		l.PollSeconds = int64(n.Poll.Duration / time.Second)
	}
	return out.line(l)
}

// scheduled schedules a post, unless it may have been published or cancelled.
func (im *importer) scheduled(ctx context.Context, l scheduledLine) error {
	if _, isID := social.SlotOf(l.ID); !isID {
		return social.InvalidField("id", "must be the id of a scheduled post")
	}
	// Like an Idempotency-Key, this row expires after the time of the id in it, which is later than any post can be due.
	mark := store.Mutation{Key: schema.Idempotency(im.who.User, typeScheduled+"\x00"+l.ID), Op: store.Put}
	mark.Value = []byte(social.NewID(uint16(mark.Key.Slot), im.Now().Add(social.MaxJobDelay)))
	rows, err := im.Rows.GetMany(ctx, []store.Key{mark.Key, schema.Job(im.who.User, l.ID)})
	if err == nil && im.alreadyScheduled == nil {
		im.alreadyScheduled = map[string]bool{}
		err = im.eachJob(ctx, im.who, social.PostsQueue, social.JobWaiting, func(job social.Job, n social.NewPost) error {
			im.alreadyScheduled[fingerprint(job.RunAt, n)] = n.Text != ""
			return nil
		})
	}
	switch {
	case err != nil:
		return fmt.Errorf("look for a scheduled post: %w", err)
	case rows[0].Exists(), rows[1].Exists(), im.alreadyScheduled[fingerprint(l.PublishAt, l.NewPost)]:
		im.skip(typeScheduled, social.SkipExists, "", im.line)
		return nil
	case l.PublishAt == nil, !l.PublishAt.After(im.Now()), im.exporter == im.who.User:
		im.skip(typeScheduled, social.SkipNotImportable, "it is overdue or was no longer scheduled, and may have been published or cancelled; its text is in the file", im.line)
		return nil
	}
	if err := im.schedule(ctx, l); err != nil {
		return err
	}
	im.done.Scheduled++
	if _, err := im.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{mark}}); err != nil {
		return fmt.Errorf("record the import of a scheduled post: %w", err)
	}
	return nil
}

// fingerprint identifies a scheduled post whose id has changed, because it has been through another account.
func fingerprint(at *time.Time, n social.NewPost) string {
	parts := []any{at, n.Text, n.Visibility, n.To, n.ReplyTo, n.Data}
	return social.DerivedID(0, time.UnixMilli(0), string(schema.Document(parts)))
}

func (im *importer) schedule(ctx context.Context, l scheduledLine) error {
	for i, id := range l.Media {
		if l.Media[i] = im.files[id].ID; l.Media[i] == "" {
			return social.InvalidField("media", "one of its files could not be imported; schedule it again")
		}
	}
	if l.Names = l.Mentioned; l.Poll != nil {
		l.Poll.Duration = time.Duration(l.PollSeconds) * time.Second
	}
	n, err := im.Posts.CheckArchived(ctx, im.who, l.NewPost, *l.PublishAt)
	if err != nil {
		return err
	}
	if im.Limit.Take(im.Now(), im.who.User) != nil { // unlike other imported posts, it will notify people
		return social.Errorf(social.Conflict, "your account is posting too fast; repeat the import in a minute")
	}
	job := social.NewJob{Queue: social.PostsQueue, RunAt: *l.PublishAt, Once: "\x00" + l.ID} // no client can send this key
	if job.Payload, err = social.JSON(schema.PendingPost(n)); err == nil {
		_, err = im.Jobs.Order(ctx, im.who, job, n.Media)
	}
	return err
}

// withGeneration gives the identity of a background job, which has no login, the generation that scheduling a post needs.
// A password reset during the import then stops it from scheduling more, as it does for a request.
func (s *Service) withGeneration(ctx context.Context, who social.Identity) (social.Identity, error) {
	if who.TokenID != "" {
		return who, nil
	}
	rows, err := s.Rows.GetMany(ctx, []store.Key{schema.Credential(who.User)})
	if err != nil {
		return who, fmt.Errorf("read the credential of %s: %w", who.User, err)
	}
	who.Generation = schema.Generation(rows[0])
	return who, nil
}
