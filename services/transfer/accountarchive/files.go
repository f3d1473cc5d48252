package accountarchive

import (
	"context"
	"encoding/json"
	"errors"
	"io"

	"grapevine/services/social"
)

// filePiece is the number of file bytes per line.
const filePiece = 96 << 10

// fileLine holds a piece of an image, video or audio file, and precedes the line that uses the
// file. More is false for the last piece.
type fileLine struct {
	Type        string `json:"type"`
	ID          string `json:"id"`
	Description string `json:"description,omitempty"`
	Data        []byte `json:"data"` // in base64
	More        bool   `json:"more,omitempty"`

	Focus     *social.Focus `json:"focus,omitempty"`
	Thumbnail string        `json:"thumbnail,omitempty"` // the id of an earlier file
}

// exportFile writes the lines of a file and its thumbnail. One that was deleted meanwhile is left out.
func (s *Service) exportFile(ctx context.Context, out *writer, m social.Media) error {
	var thumbnail string
	if m.Thumbnail != nil {
		thumbnail = m.Thumbnail.ID
		if err := s.exportFile(ctx, out, social.Media{ID: thumbnail}); err != nil {
			return err
		}
	}
	piece := make([]byte, 0, filePiece)
	err := s.Media.Copy(ctx, m.ID, writerFunc(func(b []byte) (int, error) {
		for rest := b; len(rest) > 0; {
			if len(piece) == filePiece {
				if err := out.line(fileLine{typeFile, m.ID, m.Description, piece, true, m.Focus, thumbnail}); err != nil {
					return 0, err
				}
				piece = piece[:0]
			}
			n := min(len(rest), filePiece-len(piece))
			piece, rest = append(piece, rest[:n]...), rest[n:]
		}
		return len(b), nil
	}))
	if social.KindOf(err) == social.NotFound {
		return nil
	}
	if err != nil {
		return err
	}
	return out.line(fileLine{typeFile, m.ID, m.Description, piece, false, m.Focus, thumbnail})
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }

// fileImport is a file that is being imported.
type fileImport struct {
	id   string
	line int // its first line
	to   *io.PipeWriter
	done chan error   // receives the result of the upload
	made social.Media // valid once done has received
}

var errCutOff = errors.New("the rest of the file is missing")

// file imports a part of a file.
func (im *importer) file(ctx context.Context, b []byte) error {
	var l fileLine
	if err := json.Unmarshal(b, &l); err != nil {
		im.skip(typeFile, social.SkipMalformed, "", im.line)
		return nil
	}
	if _, over := im.files[l.ID]; over {
		return nil
	}
	if im.currentFile != nil && im.currentFile.id != l.ID {
		if err := im.endFile(errCutOff); err != nil {
			return err
		}
	}
	if im.currentFile == nil {
		from, to := io.Pipe()
		t := &fileImport{id: l.ID, line: im.line, to: to, done: make(chan error, 1)}
		im.currentFile = t
		change := social.MediaChange{Focus: l.Focus, Thumbnail: im.files[l.Thumbnail].ID}
		go func() {
			var err error
			t.made, err = im.Media.Upload(ctx, im.who, from, l.Description)
			from.CloseWithError(io.ErrClosedPipe) // unblock the writer of the remaining data
			if err == nil && change != (social.MediaChange{}) {
				t.made, err = im.Media.Update(ctx, im.who, t.made.ID, change)
			}
			t.done <- err
		}()
	}
	if _, err := im.currentFile.to.Write(l.Data); err != nil || !l.More {
		return im.endFile(nil)
	}
	return nil
}

// endFile waits for the current file's upload, if there is one. failed, if not nil, is the reason
// why the file is incomplete. A rejected file is reported as skipped; other errors end the import.
func (im *importer) endFile(failed error) error {
	t := im.currentFile
	if t == nil {
		return nil
	}
	im.currentFile = nil
	t.to.CloseWithError(failed) // nil means EOF
	err := <-t.done
	im.files[t.id] = t.made
	switch kind := social.KindOf(err); {
	case err == nil:
		im.done.Files++
	case errors.Is(err, errCutOff):
		im.skip(typeFile, social.SkipMalformed, errCutOff.Error(), t.line)
	case kind == social.Invalid || kind == social.TooLarge:
		im.skip(typeFile, social.SkipInvalid, err.Error(), t.line)
	default:
		return err
	}
	return nil
}

// importedMedia returns the local copies of a post's media.
func (im *importer) importedMedia(all []social.Media) (here []social.Media) {
	for _, m := range all {
		if m, isRead := im.files[m.ID]; m.ID != "" {
			here = append(here, m)
		} else if !isRead { // otherwise it is reported as a file
			im.skip("media", social.SkipMalformed, "the archive lacks a file of the post", im.line)
		}
	}
	return here
}

// pictures sets the imported images on a profile.
func (im *importer) pictures(ctx context.Context, archived social.User) error {
	for place, url := range map[string]string{"avatar": archived.Avatar, "header": archived.Header} {
		m := im.files[social.MediaOf(url)]
		if m.ID == "" {
			continue
		}
		now, err := im.Users.Get(ctx, im.who.User)
		if err == nil {
			err = im.Media.SetPictureFrom(ctx, im.who, now, place, m.ID)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
