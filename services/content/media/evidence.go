package media

import (
	"context"
	"errors"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Preserve copies a file of an account as evidence for a report, and returns the id of the copy. The copy is kept
// while the report is open, whatever happens to the original. A file that is not media needs its size, and can then be downloaded like media.
func (s *Service) Preserve(ctx context.Context, owner string, file social.Media, report string) (string, error) {
	m, err := s.confirmed(ctx, file.ID)
	if social.KindOf(err) == social.NotFound && file.Type == schema.OpaqueType {
		m, err = schema.Medium{Media: file, Owner: owner}, nil
	}
	if err != nil {
		return "", err
	}
	fields := []store.FieldValue{schema.Text(schema.FieldReport, report)}
	if m.Source != "" {
		return s.preserveRemote(ctx, m, fields)
	}
	copied, err := s.cfg.Files.Copy(ctx, m.ID, append(schema.EncodeMedium(m), fields...)...)
	if errors.Is(err, store.ErrNotFound) {
		err = none(file.ID)
	}
	return copied, err
}

// evidenceTimeout is how long a report waits for a file of another server.
const evidenceTimeout = 4 * time.Second

func (s *Service) preserveRemote(ctx context.Context, m schema.Medium, fields []store.FieldValue) (string, error) {
	waiting, cancel := context.WithTimeout(ctx, evidenceTimeout)
	defer cancel()
	copied, err := s.openCopy(waiting, m)
	if err != nil {
		return "", none(m.ID) // the report must not depend on the reported server
	}
	defer copied.Close()
	fields = append(fields, schema.Text(schema.FieldCopy, m.Copy)) // for a purge
	f, err := s.cfg.Files.Create(ctx, m.Owner, copied, contentSize(copied.Medium), append(schema.EncodeMedium(copied.Medium), fields...)...)
	if err != nil {
		return "", none(m.ID)
	}
	return f.ID, nil
}

// Reinstate turns evidence into a new upload of its owner.
func (s *Service) Reinstate(ctx context.Context, id string) (social.Media, error) {
	m, err := s.confirmed(ctx, id)
	if err != nil {
		return social.Media{}, err
	}
	fields := schema.EncodeMedium(m)
	if m.Type == schema.OpaqueType {
		fields = nil // or anybody could load it as media
	}
	copied, err := s.cfg.Files.Copy(ctx, id, fields...)
	return schema.Shown(copied, m), err
}
