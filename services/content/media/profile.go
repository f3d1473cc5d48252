package media

import (
	"bufio"
	"context"
	"fmt"
	"io"

	"grapevine/services/content/media/pictures"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Place is a position for an image in a profile.
type Place struct {
	Name  string
	field uint8 // of the user row
	side  int   // the maximum width and height, in pixels
	url   func(*social.User) *string
}

// The positions of a profile's images.
var (
	Avatar = Place{"avatar", schema.FieldAvatar, 400, func(u *social.User) *string { return &u.Avatar }}
	Header = Place{"header", schema.FieldHeader, 1500, func(u *social.User) *string { return &u.Header }}
)

// SetPicture sets a profile image to the content of r, and returns the profile. user is the current
// state of the authenticated account. The previous image is deleted if it was an upload.
func (s *Service) SetPicture(ctx context.Context, who social.Identity, user social.User, place Place, r io.Reader) (social.User, error) {
	if err := owns(who, user); err != nil {
		return user, err
	}
	m, err := s.uploadPicture(ctx, who.User, r, place.side)
	if err != nil {
		return user, err
	}
	return s.setURL(ctx, user, place, m.URL, schema.UseMedia(schema.ProfilePicture(user.ID, m.ID)))
}

// UploadCommunityImage stores an image that belongs to no account.
// Like any upload, it is deleted after a day unless something uses it.
func (s *Service) UploadCommunityImage(ctx context.Context, which social.CommunityImage, r io.Reader) (social.Media, error) {
	switch which {
	case social.CommunityLogo:
		return s.uploadPicture(ctx, social.Operators, r, Avatar.side)
	case social.CommunityIcon:
		return s.uploadPicture(ctx, social.Operators, r, social.IconSide, s.processor.Square)
	}
	return s.uploadPicture(ctx, social.Operators, r, Header.side)
}

// uploadPicture stores an image, scaled down to at most side pixels each way.
func (s *Service) uploadPicture(ctx context.Context, owner string, r io.Reader, side int, steps ...func(context.Context, pictures.Picture, int) (pictures.Picture, error)) (social.Media, error) {
	if err := s.cfg.Files.CheckWritable(ctx); err != nil {
		return social.Media{}, err
	}
	r, add := s.screened(r, s.add)
	body := bufio.NewReaderSize(r, headBytes)
	kind, err := detectPicture(body)
	if err != nil {
		return social.Media{}, err
	}
	p, err := s.picture(ctx, kind, body, side)
	for _, step := range steps {
		if err == nil {
			p, err = step(ctx, p, side)
		}
	}
	if err != nil {
		return social.Media{}, err
	}
	return storePicture(ctx, schema.Medium{Owner: owner}, p, nil, add)
}

// SetPictureFrom is like SetPicture, but uses the content of an upload. place is the name of a
// Place.
func (s *Service) SetPictureFrom(ctx context.Context, who social.Identity, user social.User, place, id string) error {
	c, err := s.Open(ctx, id, false)
	if err != nil {
		return err
	}
	defer c.Close()
	at := Avatar
	if place == Header.Name {
		at = Header
	}
	_, err = s.SetPicture(ctx, who, user, at, c)
	return err
}

// RemovePicture removes an image from a profile. user is the current state of the authenticated
// account.
func (s *Service) RemovePicture(ctx context.Context, who social.Identity, user social.User, place Place) error {
	if err := owns(who, user); err != nil {
		return err
	}
	_, err := s.setURL(ctx, user, place, "", nil)
	return err
}

func owns(who social.Identity, user social.User) error {
	if who.User != user.ID {
		return social.Errorf(social.Forbidden, "you can change only your own profile")
	}
	return nil
}

// setURL writes an image's URL to the profile, together with further mutations, and deletes the
// previous image.
func (s *Service) setURL(ctx context.Context, user social.User, place Place, url string, further []store.Mutation) (social.User, error) {
	*place.url(&user) = url
	err := txn.Run(ctx, user.ID, func(tx context.Context) error {
		row, err := s.cfg.Rows.Get(tx, schema.User(user.ID))
		if err != nil {
			return err
		}
		ms := append(schema.EndPicture(user.ID, schema.TextOf(row, place.field)), schema.Set(schema.User(user.ID), schema.Text(place.field, url)))
		_, err = s.cfg.Rows.Write(tx, store.Write{Mutations: append(ms, further...)})
		return err
	})
	if err != nil {
		return user, fmt.Errorf("change the %s of %s: %w", place.Name, user.ID, err)
	}
	return user, nil
}
