package frommastodon

import (
	"slices"
	"strconv"
	"strings"

	"grapevine/services/content/posts"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// mediaColumn is an attachment, for the row m of media_attachments.
const mediaColumn = `row(m.id, m.created_at, m.type, m.file_file_name, m.file_content_type, m.file_file_size, m.file_storage_schema_version,
	m.thumbnail_file_name, m.remote_url, m.description, m.blurhash, m.file_meta)`

// Two of the types of attachment.
const typeImage, typeGIF, typeVideo = 0, 1, 2

type attachment struct {
	Number         int64  `json:"f1"`
	Created        stamp  `json:"f2"`
	Kind           int    `json:"f3"`
	Name           string `json:"f4"`
	Type           string `json:"f5"`
	Size           int64  `json:"f6"`
	StorageVersion int    `json:"f7"`
	Thumbnail      string `json:"f8"`
	RemoteURL      string `json:"f9"`
	Description    string `json:"f10"`
	BlurHash       string `json:"f11"`
	Meta           lenient[struct {
		Original struct {
			Width, Height, Duration loose
			FrameRate               loose `json:"frame_rate"`
		}
		Focus *struct{ X, Y loose }
	}] `json:"f12"`
}

// number returns a number or a fraction, and 0 for anything else.
func (l loose) number() float64 {
	above, below, isFraction := strings.Cut(string(l), "/")
	n, _ := strconv.ParseFloat(above, 64)
	if d, _ := strconv.ParseFloat(below, 64); isFraction && d > 0 {
		n /= d
	}
	if n > -1e12 && n < 1e12 { // false for NaN
		return n
	}
	return 0
}

// ordered returns the attachments that a post shows. Without an order, it shows all.
func ordered(all []attachment, order []int64) (shown []attachment) {
	if order == nil {
		return all
	}
	for at, number := range order {
		if i := slices.IndexFunc(all, func(a attachment) bool { return a.Number == number }); i >= 0 && slices.Index(order, number) == at {
			shown = append(shown, all[i])
		}
	}
	return shown
}

func (a attachment) media(owner string) social.Media {
	meta := a.Meta.Value.Original
	m := social.Media{
		ID: idWith(owner, a.Number, a.Created), Type: a.Type, Size: a.Size, Description: a.Description, BlurHash: a.BlurHash, Silent: a.Kind == typeGIF,
		Width: int(meta.Width.number()), Height: int(meta.Height.number()), Duration: meta.Duration.number(), FrameRate: meta.FrameRate.number(),
	}
	if f := a.Meta.Value.Focus; f != nil && (social.Focus{X: f.X.number(), Y: f.Y.number()}).Check() == nil {
		m.Focus = &social.Focus{X: f.X.number(), Y: f.Y.number()}
	}
	return m
}

// paths returns the paths of an attachment's file and of its preview, which may be empty.
func (a attachment) paths() (original, preview string) {
	folder := "media_attachments"
	if a.RemoteURL != "" {
		folder = cached(folder, a.StorageVersion)
	}
	switch original = pathOf(folder+"/files", a.Number, "original", a.Name); {
	case a.Thumbnail != "":
		preview = pathOf(folder+"/thumbnails", a.Number, "original", a.Thumbnail)
	case a.Kind == typeImage:
		preview = pathOf(folder+"/files", a.Number, "small", a.Name)
	case a.Kind == typeGIF || a.Kind == typeVideo:
		preview = pathOf(folder+"/files", a.Number, "small", asPNG(a.Name))
	}
	return original, preview
}

// document returns an attachment as its own server has described it.
func (a attachment) document() activitypub.Attachment {
	m := a.media(social.Operators)
	d := activitypub.Attachment{Type: "Document", MediaType: a.Type, URL: https(a.RemoteURL), Name: a.Description, Width: m.Width, Height: m.Height, BlurHash: a.BlurHash}
	if m.Focus != nil {
		d.Focus = []float64{m.Focus.X, m.Focus.Y}
	}
	return d
}

// addUpload adds a member's attachment. Unless usedBy is "", it is kept.
func (r *record) addUpload(owner, usedBy string, a attachment) social.Media {
	original, preview := a.paths()
	m := r.addFile(schema.Medium{Media: a.media(owner), Owner: owner}, usedBy, original, preview)
	r.add(schema.PutForeign(schema.ForeignMedia, strconv.FormatInt(a.Number, 10), schema.ForeignEntry{ID: m.ID}))
	return m
}

// addMedia gives a post its attachments. Those of other servers are fetched when somebody looks at them.
func (r *record) addMedia(p *posts.RemotePost, in post) {
	for i, f := range p.Files {
		a := in.Media[max(0, slices.IndexFunc(in.Media, func(a attachment) bool { return a.RemoteURL == f.RemoteURL }))]
		p.Files[i] = f.In(p.Author, p.ID) // with any other id, the post's next update would replace it
		r.add(schema.PutForeign(schema.ForeignNumber, p.Files[i].ID, schema.ForeignEntry{Number: a.Number}))
		p.Files[i].Silent = a.Kind == typeGIF
		if p.Media = append(p.Media, p.Files[i].Media); a.Name != "" { // apps know the URLs of Mastodon's copy
			original, preview := a.paths()
			r.nameFile(p.Files[i].ID, original, preview)
		}
	}
	for _, a := range in.Media {
		if p.Origin == nil && a.Name == "" {
			r.notes = append(r.notes, noteOnRows("left out: attachments without a file", a.Number))
		} else if p.Origin == nil {
			m := r.addUpload(p.Author, p.ID, a)
			// It may have been copied before its description changed, or before it was posted.
			keep := schema.UseMedia(schema.PostMedia(p.ID, m.ID))[1]
			if keep.Fields = append(keep.Fields, schema.Text(schema.FieldDescription, m.Description)); m.Focus != nil {
				keep.Fields = append(keep.Fields, schema.FocusField(*m.Focus))
			}
			p.Media, r.Rows = append(p.Media, m), append(r.Rows, keep)
		}
	}
	for _, m := range p.Media {
		r.undoWith(store.Mutation{Key: schema.File(m.ID), Op: store.Remove})
	}
}
