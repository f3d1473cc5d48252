package schema

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// Medium is the metadata in the row of an image, video or audio file. If an image or video has a
// separate preview, it follows the original in the same file. The video of an animated GIF comes last.
type Medium struct {
	social.Media
	Owner       string // the account that uploaded it
	PreviewType string
	PreviewSize int64
	VideoSize   int64
	Source      string // the URL of a file on another server
	Copy        string // the name of that file in the cache
	// Hashes has the IDs that the first blocks of the upload and of the original would have and, if either has more
	// blocks, the sum of the upload. Spaces separate them.
	Hashes string `json:",omitempty"`
	// Conversion is the id of the file that is served in place of a video that browsers cannot play, or Converting.
	Conversion string `json:",omitempty"`
	UsedBy     string // the post that it is attached to, the account if it is a profile image, or the file if it is a thumbnail
	IsEvidence bool   `json:"-"` // a copy that only moderators may load
}

// Converting is the Medium.Conversion of a video that waits for it.
const Converting = "pending"

// mediumVersion is the version of both records below.
const mediumVersion = 1

// mediumRecord is the value of FieldMedium.
type mediumRecord struct {
	_             struct{} `cbor:",toarray"`
	Version       uint8
	Owner         string
	Type          string
	Size          int64
	Width, Height int
	BlurHash      string
	PreviewType   string
	PreviewSize   int64
}

// postMediaRecord is an element of a post's FieldMedia.
type postMediaRecord struct {
	_             struct{} `cbor:",toarray"`
	Version       uint8
	ID            string
	Type          string
	Size          int64
	Width, Height int
	BlurHash      string
	HasPreview    bool
	Description   string
}

// playback is the Document in FieldPlayback.
type playback struct {
	Silent    bool    `json:"silent,omitzero"`
	VideoSize int64   `json:"video_size,omitzero"`
	FrameRate float64 `json:"frame_rate,omitzero"`
}

// thumbnail is the Document in FieldThumbnail: the image, and the preview that it gives.
type thumbnail struct {
	social.Thumbnail
	PreviewURL string `json:"preview_url"`
	BlurHash   string `json:"blurhash"`
}

func thumbnailOf(m social.Media) *thumbnail {
	if m.Thumbnail == nil {
		return nil
	}
	return &thumbnail{*m.Thumbnail, m.PreviewURL, m.BlurHash}
}

// showIn makes t, unless it is nil, the preview of m.
func (t *thumbnail) showIn(m *social.Media) {
	if t != nil {
		m.Thumbnail, m.PreviewURL, m.BlurHash = &t.Thumbnail, t.PreviewURL, t.BlurHash
	}
}

// mediaDetails is an element of a post's FieldMediaDetails, a Document that maps the ids of files
// to them. Older builds leave that field unchanged when they replace the media.
type mediaDetails struct {
	Focus     *social.Focus `json:"focus,omitzero"`
	Thumbnail *thumbnail    `json:"thumbnail,omitzero"`
	Silent    bool          `json:"silent,omitzero"`
	Animation float64       `json:"animation,omitzero"` // the duration of a GIF's video, in seconds
	FrameRate float64       `json:"frame_rate,omitzero"`
	Source    string        `json:"source,omitzero"`
}

// Thumbnail is the key that attaches an image or a conversion to video or audio. That is deleted with this row.
func Thumbnail(file, image string) store.Key { return pair(FamilyThumbnail, file, image) }

// FocusField returns the field of a file's row with its focal point.
func FocusField(focus social.Focus) store.FieldValue {
	return store.FieldValue{ID: FieldFocus, Value: Document(focus)}
}

// ThumbnailField returns the field of a file's row with the thumbnail and the preview of m.
func ThumbnailField(m social.Media) store.FieldValue {
	return store.FieldValue{ID: FieldThumbnail, Value: Document(thumbnailOf(m))}
}

// decodeOptional reads the Document in a field into v, if the row has that field.
func decodeOptional(row crdt.Row, field uint8, v any) error {
	if f, ok := row.Field(field); ok {
		return decodeDocument(f.Value, v)
	}
	return nil
}

// PostMedia is the key that attaches a file to a post. The file is deleted with this row.
func PostMedia(post, file string) store.Key { return pair(FamilyPostMedia, post, file) }

// ProfilePicture is the key that attaches a file to a profile. The file is deleted with this row.
func ProfilePicture(user, file string) store.Key { return pair(FamilyProfilePicture, user, file) }

// EncodeMedium returns the fields that mark a file as media. They leave out its thumbnail, which
// belongs to one file only.
func EncodeMedium(m Medium) []store.FieldValue {
	fields := []store.FieldValue{
		{ID: FieldMedium, Value: encode(mediumRecord{
			Version: mediumVersion, Owner: m.Owner, Type: m.Type, Size: m.Size, Width: m.Width, Height: m.Height,
			BlurHash: m.BlurHash, PreviewType: m.PreviewType, PreviewSize: m.PreviewSize,
		})},
		{ID: FieldDescription, Value: []byte(m.Description)},
	}
	if m.Hashes != "" {
		fields = append(fields, Text(FieldHashes, m.Hashes))
	}
	if m.Duration > 0 {
		fields = append(fields, Text(FieldDuration, formatSeconds(m.Duration)))
	}
	if m.Focus != nil {
		fields = append(fields, FocusField(*m.Focus))
	}
	if p := (playback{m.Silent, m.VideoSize, m.FrameRate}); p != (playback{}) {
		fields = append(fields, store.FieldValue{ID: FieldPlayback, Value: Document(p)})
	}
	return fields
}

// formatSeconds and parseSeconds convert a duration, which is stored as a number of milliseconds.
func formatSeconds(seconds float64) string { return strconv.FormatFloat(seconds*1000, 'f', 0, 64) }

func parseSeconds(text string) float64 {
	milliseconds, _ := strconv.ParseUint(text, 10, 64) // 0 if there is none
	return float64(milliseconds) / 1000
}

// DecodeMedium reads the row of a file. Ok is false if the file is not media.
func DecodeMedium(file string, row crdt.Row) (m Medium, ok bool, err error) {
	f, ok := row.Field(FieldMedium)
	if !ok {
		return m, false, nil
	}
	var rec mediumRecord
	var play playback
	var focus *social.Focus
	var custom *thumbnail
	err = errors.Join(decode(f.Value, &rec, &rec.Version, mediumVersion),
		decodeOptional(row, FieldPlayback, &play), decodeOptional(row, FieldFocus, &focus), decodeOptional(row, FieldThumbnail, &custom))
	if err != nil {
		return m, false, fmt.Errorf("media %s: %w", file, err)
	}
	m = Medium{
		Media: social.Media{
			Type: rec.Type, Size: rec.Size, Width: rec.Width, Height: rec.Height, BlurHash: rec.BlurHash, Description: TextOf(row, FieldDescription),
			Duration: parseSeconds(TextOf(row, FieldDuration)), Focus: focus, Silent: play.Silent, FrameRate: play.FrameRate,
		},
		Owner: rec.Owner, PreviewType: rec.PreviewType, PreviewSize: rec.PreviewSize, VideoSize: play.VideoSize, UsedBy: TextOf(row, FieldUsedBy), Source: TextOf(row, FieldSource),
		Hashes: TextOf(row, FieldHashes), Conversion: TextOf(row, FieldConversion),
		IsEvidence: IsSet(row, FieldReport),
	}
	if m.Media, m.Copy = Shown(file, m), TextOf(row, FieldCopy); m.Source != "" {
		m.Copy = cmp.Or(m.Copy, file)
	}
	custom.showIn(&m.Media)
	return m, true, nil
}

// Shown returns m as the API shows it.
func Shown(file string, m Medium) social.Media {
	if m.ID = file; m.VideoSize > 0 {
		m.VideoURL = social.VideoURL(file)
	}
	return shownMedia(m.Media, m.PreviewSize > 0)
}

// shownMedia adds the URLs to m.
func shownMedia(m social.Media, hasPreview bool) social.Media {
	m.URL = social.MediaURL(m.ID, false)
	if m.IsPicture() || hasPreview {
		m.PreviewURL = social.MediaURL(m.ID, hasPreview)
	}
	return m
}

// MediaFields returns the fields of a post with these media. The duration of its video or audio is
// in a separate field, since older builds reject longer records. That field names the file, because
// those builds leave it unchanged when they replace the media.
func MediaFields(all []social.Media) []store.FieldValue {
	records := make([]postMediaRecord, len(all))
	details := map[string]mediaDetails{}
	for i, m := range all {
		d := mediaDetails{Focus: m.Focus, Thumbnail: thumbnailOf(m), Silent: m.Silent, FrameRate: m.FrameRate, Source: m.RemoteURL}
		if m.VideoURL != "" {
			d.Animation = m.Duration
		}
		if d != (mediaDetails{}) {
			details[m.ID] = d
		}
		records[i] = postMediaRecord{
			Version: mediumVersion, ID: m.ID, Type: m.Type, Size: m.Size, Width: m.Width, Height: m.Height,
			BlurHash: m.BlurHash, HasPreview: m.PreviewURL == social.MediaURL(m.ID, true), Description: m.Description,
		}
	}
	fields := []store.FieldValue{{ID: FieldMedia, Value: encode(records)}}
	if len(all) == 1 && all[0].Duration > 0 {
		fields = append(fields, Text(FieldMediaDuration, all[0].ID+" "+formatSeconds(all[0].Duration)))
	}
	if len(details) > 0 {
		fields = append(fields, store.FieldValue{ID: FieldMediaDetails, Value: Document(details)})
	}
	return fields
}

// OnlyMediaFields is like MediaFields, but also overwrites what a post's row says about any other file.
func OnlyMediaFields(p social.Post, all []social.Media) []store.FieldValue {
	fields, documents := MediaFields(all), []uint8{FieldMediaDetails}
	if p.Origin != nil {
		fields, documents = append(fields, FindingFields(all)...), append(documents, FieldFindings)
	}
	for _, id := range documents {
		if !slices.ContainsFunc(fields, func(f store.FieldValue) bool { return f.ID == id }) {
			fields = append(fields, store.FieldValue{ID: id, Value: Document(struct{}{})})
		}
	}
	return fields
}

// decodeMedia reads the media of a post, given the value of its FieldMedia. origin is nil for a member's post.
func decodeMedia(value []byte, post crdt.Row, origin *social.Origin) ([]social.Media, error) {
	var details map[string]mediaDetails
	var findings map[string]Finding
	if err := errors.Join(decodeOptional(post, FieldMediaDetails, &details), decodeOptional(post, FieldFindings, &findings)); err != nil {
		return nil, err
	}
	var records []postMediaRecord
	if err := decoding.Unmarshal(value, &records); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	var all []social.Media
	for _, r := range records {
		if r.Version != mediumVersion {
			return nil, fmt.Errorf("%w: version %d of media", ErrMalformed, r.Version)
		}
		d := details[r.ID]
		m := shownMedia(social.Media{
			ID: r.ID, Type: r.Type, Size: r.Size, Width: r.Width, Height: r.Height, BlurHash: r.BlurHash, Description: r.Description,
			Duration: parseSeconds(strings.TrimPrefix(TextOf(post, FieldMediaDuration), r.ID+" ")), Focus: d.Focus, Silent: d.Silent, FrameRate: d.FrameRate,
		}, r.HasPreview)
		if d.Animation > 0 {
			m.VideoURL, m.Duration = social.VideoURL(r.ID), d.Animation
		}
		d.Thumbnail.showIn(&m)
		if origin != nil {
			m.RemoteURL = cmp.Or(d.Source, origin.URL) // earlier builds wrote no source here
		}
		if f, ok := findings[r.ID]; ok {
			m = f.Show(m)
		}
		all = append(all, m)
	}
	return all, nil
}

// UseMedia returns the mutations that permanently attach a file to a post, a profile or another
// file. use is a PostMedia, ProfilePicture or Thumbnail key.
func UseMedia(use store.Key) []store.Mutation {
	by, file, _ := Split(use)
	return []store.Mutation{{Key: use, Op: store.Put}, keepMedia(file, by)}
}

func keepMedia(file, usedBy string) store.Mutation {
	keep := KeepFile(file)
	keep.Fields = append(keep.Fields, Text(FieldUsedBy, usedBy))
	return keep
}

// EndMedia returns the mutations that undo UseMedia, and remove the file.
func EndMedia(use store.Key) []store.Mutation {
	_, file, _ := Split(use)
	return []store.Mutation{{Key: use, Op: store.Remove}, {Key: File(file), Op: store.Remove}}
}

// EndPicture returns the mutations that delete a replaced profile image, given its URL. It returns
// none if the image was not uploaded.
func EndPicture(user, url string) []store.Mutation {
	if file := social.MediaOf(url); file != "" {
		return EndMedia(ProfilePicture(user, file))
	}
	return nil
}
