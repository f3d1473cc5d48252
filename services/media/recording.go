package media

import (
	"context"
	"errors"
	"io"

	"grapevine/services/media/recordings"
	"grapevine/services/platform/files"
	"grapevine/services/social"
	"grapevine/store"
)

// recording keeps a video or sound, freed of what it tells besides. One that has more tracks than
// pictures and sound is written again without them.
func (s *Service) recording(ctx context.Context, owner, kind string, r io.Reader) (files.File, error) {
	f, err := s.cfg.Files.Create(ctx, owner, recordings.Clean(kind, r), s.cfg.MaxBytes)
	if errors.Is(err, files.ErrTooLarge) {
		return f, tooLarge(s.cfg.MaxBytes)
	}
	if err != nil {
		return f, err
	}
	whole, err := s.cfg.Files.Open(ctx, f.ID)
	if err != nil {
		return f, err
	}
	defer whole.Close()
	besides, err := recordings.Besides(kind, whole)
	if err == nil && len(besides) == 0 {
		return f, nil
	}
	// Should this fail, the file goes after a day, and nobody knows its id.
	defer func() { _, _ = s.cfg.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{files.Remove(f.ID)}}) }()
	if errors.Is(err, recordings.ErrUnclear) {
		return f, social.InvalidField("file", "has a track that is neither pictures nor sound, and may tell places; it cannot be taken out: save the video anew with an editor, as MP4")
	}
	if err == nil {
		_, err = whole.Seek(0, io.SeekStart)
	}
	if err != nil {
		return f, err
	}
	return s.cfg.Files.Create(ctx, owner, recordings.Blank(whole, besides), s.cfg.MaxBytes)
}
