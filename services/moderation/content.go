package moderation

import (
	"cmp"
	"context"
	"strings"

	"grapevine/services/content/posts"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// content is a post or a social.Item as it is now. The zero value stands for none, or for a deleted one.
type content schema.Publishable

// findItem loads an item. user is the owner of a profile. An object must be public unless it was reported.
func (s *Service) findItem(ctx context.Context, item social.Item, user string, isReported bool) (content, error) {
	switch item {
	case social.Item{}:
		return content{}, nil
	case social.Item{Message: item.Message}:
		m, err := s.Inbox.InspectMessage(ctx, item.Message)
		return content{Message: &m}, err
	case social.Item{Channel: item.Channel}:
		c, err := s.Inbox.InspectChannel(ctx, item.Channel)
		return content{Channel: &c}, err
	case social.Item{Object: item.Object}:
		bucket, key, _ := strings.Cut(item.Object, "/")
		o, isPublic, err := s.Object(ctx, bucket, key)
		if social.KindOf(err) == social.NotFound || err == nil && !isPublic && !isReported {
			err = social.Errorf(social.NotFound, "there is no public file %.100q; name it as BUCKET/KEY", item.Object)
		}
		return content{Object: &o}, err
	case social.Item{Profile: true}:
		if user == "" {
			return content{}, social.InvalidField("user", "is required with profile")
		}
		u, _, err := s.Users.Inspect(ctx, user)
		return content{Profile: &u}, err
	}
	return content{}, errSeveralSubjects
}

var errSeveralSubjects = social.InvalidField("post", "excludes message, channel, object and profile, which also exclude each other; set only one")

// asPost returns the author, texts, data and files of the content.
func (c content) asPost() (p social.Post) {
	switch {
	case c.Post != nil:
		return *c.Post
	case c.Message != nil:
		return social.Post{Author: c.Message.Author, Text: c.Message.Message}
	case c.Channel != nil:
		return social.Post{Author: c.Channel.Owner, Text: c.Channel.Title}
	case c.Object != nil:
		file := social.Media{ID: c.Object.File, Type: schema.OpaqueType, Size: c.Object.Size}
		return social.Post{Author: c.Object.Owner, Text: c.Object.Bucket + "/" + c.Object.Key, Media: []social.Media{file}}
	case c.Profile == nil:
		return p
	}
	u := c.Profile
	p.Author, p.Text, p.Data = u.ID, strings.TrimSpace(u.DisplayName+"\n"+u.Bio), u.Data
	for _, f := range *cmp.Or(u.Fields, new([]social.ProfileField)) {
		p.Text += "\n" + f.Name + ": " + f.Value
	}
	for _, picture := range []string{u.Avatar, u.Header} {
		if id := social.MediaOf(picture); id != "" {
			p.Media = append(p.Media, social.Media{ID: id})
		} else if picture != "" {
			p.Text += "\n" + picture
		}
	}
	return p
}

func textOf(p social.Post) string { return strings.TrimSpace(strings.Join(p.Texts(), "\n")) }

// filesOf returns the media of a post, each followed by its thumbnail.
func filesOf(p social.Post) (files []social.Media) {
	for _, m := range p.Media {
		if files = append(files, m); m.Thumbnail != nil {
			files = append(files, social.Media{ID: m.Thumbnail.ID})
		}
	}
	return files
}

// removal returns the mutations that delete the content, in its author's slot.
func (c content) removal() []store.Mutation {
	switch {
	case c.Post != nil:
		return posts.Removal(*c.Post)
	case c.Message != nil:
		return []store.Mutation{schema.Gone(schema.Published(c.Message.Author, c.Message.ID))}
	case c.Channel != nil:
		return []store.Mutation{setTitle(*c.Channel, social.RemovedTitle)}
	case c.Object != nil:
		return []store.Mutation{{Key: schema.Object(c.Object.Owner, c.Object.Bucket, c.Object.Key), Op: store.Remove}, {Key: schema.File(c.Object.File), Op: store.Remove}}
	case c.Profile != nil:
		return setProfile(*c.Profile, social.User{})
	}
	return nil
}

func setTitle(c social.Channel, title string) store.Mutation {
	owner, id, _ := social.SplitChannel(c.Name)
	return store.Mutation{Key: schema.Channel(owner, id), Op: store.Put, If: store.IfExists, Value: []byte(title)}
}

// setProfile returns the mutations that replace the texts, data and pictures of a profile.
func setProfile(old, u social.User) []store.Mutation {
	ms := []store.Mutation{schema.Set(schema.User(old.ID),
		schema.Text(schema.FieldDisplayName, u.DisplayName), schema.Text(schema.FieldBio, u.Bio),
		schema.Text(schema.FieldData, string(u.Data)),
		schema.Text(schema.FieldAvatar, u.Avatar), schema.Text(schema.FieldHeader, u.Header),
		store.FieldValue{ID: schema.FieldProfile, Value: schema.EncodeProfile(*cmp.Or(u.Fields, new([]social.ProfileField)))},
	)}
	for _, picture := range [][2]string{{old.Avatar, u.Avatar}, {old.Header, u.Header}} {
		if picture[0] == picture[1] {
			continue
		}
		if ms = append(ms, schema.EndPicture(old.ID, picture[0])...); social.MediaOf(picture[1]) != "" {
			ms = append(ms, schema.UseMedia(schema.ProfilePicture(old.ID, social.MediaOf(picture[1])))...)
		}
	}
	return ms
}

// restoration returns the mutations that undo an action's removal. files has new uploads, by the IDs of those that were removed.
// They fail with store.ErrExists or store.ErrNotFound if its place is taken or gone.
func (c content) restoration(owner social.User, action string, files map[string]social.Media) (ms []store.Mutation) {
	switch {
	case c.Post != nil:
		p := *c.Post
		p.Media = nil
		for _, m := range c.Post.Media {
			p.Media = append(p.Media, files[m.ID])
		}
		return posts.Restoration(p, action)
	case c.Message != nil: // under a new ID, since fan-out may still be removing the old one
		slot, _ := social.SlotOf(owner.ID)
		id := social.DerivedID(slot, c.Message.CreatedAt, "restored", action)
		return []store.Mutation{{Key: schema.Published(owner.ID, id), Op: store.Put, Value: schema.EncodePublished(*c.Message)}}
	case c.Channel != nil:
		return []store.Mutation{setTitle(*c.Channel, c.Channel.Title)}
	case c.Object != nil:
		o := c.Object.Object
		o.File = files[o.File].ID
		put := store.Mutation{Key: schema.Object(owner.ID, c.Object.Bucket, o.Key), Op: store.Put, If: store.IfAbsent, Value: schema.EncodeObject(o), Fields: schema.ObjectFields(o)}
		return []store.Mutation{put, schema.KeepFile(o.File), schema.Set(schema.Bucket(owner.ID, c.Object.Bucket))}
	case c.Profile != nil: // what its owner has entered since then stays
		u, was := owner, c.Profile
		picture := func(url string) string {
			if id := social.MediaOf(url); id != "" {
				return files[id].URL
			}
			return url
		}
		if u.DisplayName == u.Username {
			u.DisplayName = was.DisplayName
		}
		u.Bio, u.Fields, u.Avatar, u.Header = cmp.Or(u.Bio, was.Bio), cmp.Or(u.Fields, was.Fields), cmp.Or(u.Avatar, picture(was.Avatar)), cmp.Or(u.Header, picture(was.Header))
		u.Data = cmp.Or(u.Data, was.Data)
		return setProfile(owner, u)
	}
	return nil
}
