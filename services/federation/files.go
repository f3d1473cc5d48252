package federation

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"grapevine/services/content/posts"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

const (
	maxFiles       = 8    // of a remote post
	maxDescription = 6000 // bytes, of each
	// filesWait is how long a new post waits for its files.
	filesWait = time.Second
)

// Media is what the service needs of services/content/media.
type Media interface {
	Examine(ctx context.Context, owner string, files []*schema.RemoteFile)
	ExamineStored(ctx context.Context, id string) error
	FrameRate(ctx context.Context, id string) float64
}

// filesOf returns the images, video and audio of a post, and links to its other attachments. If those are too
// many, or one has no usable URL, the links include the post's page.
func filesOf(o *activitypub.Object, author string) (files []schema.RemoteFile, links []string) {
	attachments, isIncomplete := o.Attachments, false
	if picture := cmp.Or(o.Image.URL, o.Icon.URL); !o.IsNote() && picture != "" && !slices.ContainsFunc(attachments, isFile) {
		attachments = append([]activitypub.Attachment{{Type: "Image", URL: picture}}, attachments...)
	}
	for _, a := range attachments {
		switch {
		case a.URL == "":
			isIncomplete = isIncomplete || isFile(a) || a.Type == "Document" || a.Type == "Link"
		case slices.ContainsFunc(files, func(f schema.RemoteFile) bool { return f.RemoteURL == a.URL }):
		case !isFile(a):
			links = append(links, a.URL)
		case len(files) < maxFiles:
			files = append(files, schema.NewRemoteFile(author, o.ID, a.URL, claimsOf(a)))
		case o.IsNote(): // anything else has a link to its page anyway
			links, isIncomplete = append(links, a.URL), true
		}
	}
	if isIncomplete {
		links = append(links, originOf(o).URL)
	}
	return files, links
}

// claimsOf returns what an attachment says about its file.
func claimsOf(a activitypub.Attachment) social.Media {
	m := social.Media{Type: mediaTypeOf(a), Width: a.Width, Height: a.Height, Description: shorten(activitypub.Line(a.Name), maxDescription)}
	if len(a.BlurHash) >= 6 && !strings.ContainsFunc(a.BlurHash, func(r rune) bool { return r <= '"' || r > '~' }) {
		m.BlurHash = a.BlurHash
	}
	if len(a.Focus) == 2 && (social.Focus{X: a.Focus[0], Y: a.Focus[1]}).Check() == nil {
		m.Focus = &social.Focus{X: a.Focus[0], Y: a.Focus[1]}
	}
	return m
}

func isFile(a activitypub.Attachment) bool { return mediaTypeOf(a) != "" }

// anyPicture is the type of a file that does not say what it is. Most such files are pictures.
const anyPicture = "image/*"

// mediaTypeOf returns what an attachment claims to be, or "" unless that may be an image, video or audio. Its
// content is checked when it is fetched.
func mediaTypeOf(a activitypub.Attachment) string {
	claimed, _, _ := strings.Cut(strings.ToLower(a.MediaType), ";")
	kind, subtype, _ := strings.Cut(strings.TrimSpace(claimed), "/")
	fallback := map[string]string{"image": anyPicture, "video": "video/mp4", "audio": "audio/mpeg"}
	switch {
	case strings.HasPrefix(subtype, "svg"):
		return ""
	case fallback[kind] != "" && shortcode.MatchString(subtype):
		return kind + "/" + subtype
	case a.Type == "Document" && (kind == "" || subtype == "octet-stream" || subtype == "ogg" || subtype == "mp4"):
		return fallback[kindByName(a.URL)]
	}
	return cmp.Or(fallback[kind], fallback[strings.ToLower(a.Type)])
}

// kindByName guesses from its URL whether a file is an image, video or audio. It returns "" for other files.
func kindByName(source string) string {
	switch extensionOf(source) {
	case "", ".bin", ".blob", ".php", ".jpg", ".jpeg", ".jfif", ".png", ".apng", ".gif", ".webp", ".heic", ".heif", ".avif":
		return "image"
	case ".mp4", ".m4v", ".mov", ".webm", ".mkv", ".ogv", ".3gp":
		return "video"
	case ".mp3", ".m4a", ".aac", ".ogg", ".oga", ".opus", ".flac", ".wav":
		return "audio"
	}
	return ""
}

func extensionOf(source string) string {
	u, err := url.Parse(source)
	if err != nil {
		return ""
	}
	return strings.ToLower(path.Ext(u.Path))
}

// isUnclear reports whether only its content can tell how to show a file. An ordinary picture is fetched when
// somebody looks at it.
func isUnclear(m social.Media) bool {
	isOrdinary := slices.Contains([]string{"image/jpeg", "image/png", "image/webp"}, m.Type) && m.Width > 0 && m.Height > 0 &&
		slices.Contains([]string{"", ".jpg", ".jpeg", ".png", ".webp"}, extensionOf(m.RemoteURL))
	return !isOrdinary && !schema.IsExamined(m)
}

// receiveWithFiles stores or updates a post. A new one waits briefly for its unclear files, so that apps get
// it right the first time. A job examines those that take longer, and those that an edit adds.
func (c remotePosts) receiveWithFiles(ctx context.Context, r posts.RemotePost) (social.Post, error) {
	var unclear []*schema.RemoteFile
	for i, f := range r.Files {
		if isUnclear(f.Media) {
			unclear = append(unclear, &r.Files[i])
		}
	}
	if len(unclear) > 0 {
		if !c.fetcher.mayFetch() {
			return r.Post, errQueue
		}
		c.examineBriefly(ctx, r, unclear)
	}
	p, err := c.posts.Receive(ctx, r)
	isPending := slices.ContainsFunc(unclear, func(f *schema.RemoteFile) bool {
		return !slices.ContainsFunc(p.Media, func(m social.Media) bool { return m.RemoteURL == f.RemoteURL && !isUnclear(m) })
	})
	if err != nil || !isPending {
		return p, err
	}
	return p, c.queue(ctx, job{Actor: p.Author, Kind: schema.FetchMedia, Subject: p.ID})
}

// examineBriefly examines the files of a post that is not stored yet, unless its server has lately been slow to send some.
func (c remotePosts) examineBriefly(ctx context.Context, r posts.RemotePost, files []*schema.RemoteFile) {
	wait := time.Until(c.fetcher.briefly(ctx, filesWait).fetchUntil)
	if wait <= 0 || c.slowFiles.expiry(r.Origin.Domain).After(c.cfg.Now()) {
		return
	}
	if _, err := c.posts.ByURI(ctx, r.Origin.URI); social.KindOf(err) != social.NotFound || errors.Is(err, posts.ErrDeleted) {
		return
	}
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	if c.media.Examine(waiting, r.Author, files); waiting.Err() != nil {
		c.slowFiles.add(r.Origin.Domain, c.cfg.Now(), slowAge)
	}
}

// examineFiles examines the unclear files of a stored post. It is retried while some are being downloaded, so it
// never holds up the account's other fetches.
func (c remotePosts) examineFiles(ctx context.Context, id string) (again error) {
	p, err := c.posts.Inspect(ctx, id)
	if err != nil {
		return err
	}
	for _, m := range p.Media {
		if !isUnclear(m) {
			continue
		}
		if err := unlessRefused(c.media.ExamineStored(ctx, m.ID)); err != nil {
			again = unreachable(err.Error(), 0)
		}
	}
	return again
}
