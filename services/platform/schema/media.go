package schema

import (
	"fmt"
	"strconv"
	"strings"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// Medium is the metadata in the row of an image, video or audio file. If an image or video has a
// separate preview, it follows the original in the same file.
type Medium struct {
	social.Media
	Owner       string // the account that uploaded it
	PreviewType string
	PreviewSize int64
	UsedBy      string // the post that it is attached to, or the account if it is a profile image
}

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

// PostMedia is the key that attaches a file to a post. The file is deleted with this row.
func PostMedia(post, file string) store.Key { return pair(FamilyPostMedia, post, file) }

// ProfilePicture is the key that attaches a file to a profile. The file is deleted with this row.
func ProfilePicture(user, file string) store.Key { return pair(FamilyProfilePicture, user, file) }

// EncodeMedium returns the fields that mark a file as media.
func EncodeMedium(m Medium) []store.FieldValue {
	fields := []store.FieldValue{
		{ID: FieldMedium, Value: encode(mediumRecord{
			Version: mediumVersion, Owner: m.Owner, Type: m.Type, Size: m.Size, Width: m.Width, Height: m.Height,
			BlurHash: m.BlurHash, PreviewType: m.PreviewType, PreviewSize: m.PreviewSize,
		})},
		{ID: FieldDescription, Value: []byte(m.Description)},
	}
	if m.Duration > 0 {
		fields = append(fields, Text(FieldDuration, formatSeconds(m.Duration)))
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
	if err := decode(f.Value, &rec, &rec.Version, mediumVersion); err != nil {
		return m, false, fmt.Errorf("media %s: %w", file, err)
	}
	description, _ := row.Field(FieldDescription)
	usedBy, _ := row.Field(FieldUsedBy)
	return Medium{
		Media: shownMedia(social.Media{
			ID: file, Type: rec.Type, Size: rec.Size, Width: rec.Width, Height: rec.Height, BlurHash: rec.BlurHash, Description: string(description.Value),
			Duration: parseSeconds(TextOf(row, FieldDuration)),
		}, rec.PreviewSize > 0),
		Owner: rec.Owner, PreviewType: rec.PreviewType, PreviewSize: rec.PreviewSize, UsedBy: string(usedBy.Value),
	}, true, nil
}

// Shown returns m as the API shows it.
func Shown(file string, m Medium) social.Media {
	m.ID = file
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
	for i, m := range all {
		records[i] = postMediaRecord{
			Version: mediumVersion, ID: m.ID, Type: m.Type, Size: m.Size, Width: m.Width, Height: m.Height,
			BlurHash: m.BlurHash, HasPreview: m.PreviewURL != "" && m.PreviewURL != m.URL, Description: m.Description,
		}
	}
	fields := []store.FieldValue{{ID: FieldMedia, Value: encode(records)}}
	if len(all) == 1 && all[0].Duration > 0 {
		fields = append(fields, Text(FieldMediaDuration, all[0].ID+" "+formatSeconds(all[0].Duration)))
	}
	return fields
}

func decodeMedia(value []byte, duration string) ([]social.Media, error) {
	var records []postMediaRecord
	if err := decoding.Unmarshal(value, &records); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	var all []social.Media
	for _, r := range records {
		if r.Version != mediumVersion {
			return nil, fmt.Errorf("%w: version %d of media", ErrMalformed, r.Version)
		}
		all = append(all, shownMedia(social.Media{
			ID: r.ID, Type: r.Type, Size: r.Size, Width: r.Width, Height: r.Height, BlurHash: r.BlurHash, Description: r.Description,
			Duration: parseSeconds(strings.TrimPrefix(duration, r.ID+" ")),
		}, r.HasPreview))
	}
	return all, nil
}

// UseMedia returns the mutations that permanently attach a file to a post or a profile. use is a
// PostMedia or ProfilePicture key.
func UseMedia(use store.Key) []store.Mutation {
	by, file, _ := Split(use)
	keep := KeepFile(file)
	keep.Fields = append(keep.Fields, store.FieldValue{ID: FieldUsedBy, Value: []byte(by)})
	return []store.Mutation{{Key: use, Op: store.Put}, keep}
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
