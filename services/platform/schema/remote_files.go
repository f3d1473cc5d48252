package schema

import (
	"cmp"
	"time"

	"grapevine/services/social"
	"grapevine/store"
)

// RemoteFile is a file on another server.
type RemoteFile struct {
	social.Media
	// Copy is its name in the cache. Unlike its id, that is known before its post has an id.
	Copy string
}

// NewRemoteFile returns the file at a URL as a post or an account of an owner shows it. scope is the
// URI of that post or account.
func NewRemoteFile(owner, scope, source string, m social.Media) RemoteFile {
	m.RemoteURL = source
	f := RemoteFile{Media: m}.In(owner, scope)
	f.Copy = f.ID
	return f
}

// In returns the file with the id and the URLs that it has in another scope.
func (f RemoteFile) In(owner, scope string) RemoteFile {
	f.ID = social.DerivedID(uint16(slot(owner)), time.UnixMilli(0), "remote file", scope, f.RemoteURL)
	if f.Media = shownMedia(f.Media, f.IsPicture() || f.PreviewURL != ""); IsExamined(f.Media) {
		f.Media = findingIn(f.Media).Show(f.Media)
	}
	return f
}

// Use returns the mutations that create the file's row, which has no content, and attach it. use is a
// PostMedia or ProfilePicture key.
func (f RemoteFile) Use(owner string, use store.Key) []store.Mutation {
	fields := append(EncodeMedium(Medium{Media: f.Media, Owner: owner}), keepMedia(f.ID, First(use)).Fields...)
	if fields = append(fields, Text(FieldSource, f.RemoteURL)); f.Copy != f.ID {
		fields = append(fields, Text(FieldCopy, f.Copy))
	}
	return []store.Mutation{{Key: File(f.ID), Op: store.Put, Fields: fields}, {Key: use, Op: store.Put}}
}

// Finding is what a file of another server has turned out to be. It overrides that server's claims. A post's
// FieldFindings is a Document that maps the ids of files to them. It is apart from FieldMedia, so that an edit and a
// finding cannot undo each other.
type Finding struct {
	Unavailable bool    `json:"unavailable,omitzero"` // the rest is then zero
	Type        string  `json:"type,omitzero"`
	Size        int64   `json:"size,omitzero"`
	Width       int     `json:"width,omitzero"`
	Height      int     `json:"height,omitzero"`
	Duration    float64 `json:"duration,omitzero"`
	FrameRate   float64 `json:"frame_rate,omitzero"`
	BlurHash    string  `json:"blurhash,omitzero"`
	Silent      bool    `json:"silent,omitzero"`
	HasPreview  bool    `json:"preview,omitzero"`
	HasVideo    bool    `json:"video,omitzero"`
}

// IsExamined reports whether the file of another server has a Finding.
func IsExamined(m social.Media) bool { return m.Size > 0 || m.Unavailable }

// FindingOf describes the copy of a file.
func FindingOf(copied Medium) Finding { return findingIn(Shown("", copied)) }

func findingIn(m social.Media) Finding {
	if m.Unavailable {
		return Finding{Unavailable: true}
	}
	return Finding{
		Type: m.Type, Size: m.Size, Width: m.Width, Height: m.Height, Duration: m.Duration, FrameRate: m.FrameRate, BlurHash: m.BlurHash,
		Silent: m.Silent, HasPreview: m.PreviewURL != "", HasVideo: m.VideoURL != "",
	}
}

// Show returns a file as it was found to be.
func (f Finding) Show(m social.Media) social.Media {
	m.Unavailable, m.Silent, m.PreviewURL, m.VideoURL = f.Unavailable, f.Silent, "", ""
	if f.Unavailable {
		return m
	}
	m.Type, m.Size, m.Width, m.Height, m.Duration, m.FrameRate = f.Type, f.Size, f.Width, f.Height, f.Duration, f.FrameRate
	if m.BlurHash = cmp.Or(f.BlurHash, m.BlurHash); f.HasVideo {
		m.VideoURL = social.VideoURL(m.ID)
	}
	return shownMedia(m, f.HasPreview)
}

// FindingFields returns the fields of a remote post with the findings in its media, if there are any.
func FindingFields(all []social.Media) []store.FieldValue {
	findings := map[string]Finding{}
	for _, m := range all {
		if IsExamined(m) {
			findings[m.ID] = findingIn(m)
		}
	}
	if len(findings) == 0 {
		return nil
	}
	return []store.FieldValue{{ID: FieldFindings, Value: Document(findings)}}
}
