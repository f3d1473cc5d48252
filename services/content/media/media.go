// Package media stores the images, video and audio of posts and profiles, and serves them to anyone
// who has their URL. In a members-only community, that URL needs a signature (see Signer).
//
// Each upload is a file in services/platform/files, with its metadata in the file's row. An image,
// its preview and the video of an animated GIF are one file, so they are deleted together. A file
// that nothing uses is deleted after a day.
package media

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/semaphore"

	"grapevine/services/content/media/pictures"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Config holds the dependencies and limits of a Service. Rows and Files are required.
type Config struct {
	Rows  store.Rows
	Files *files.Service
	// Dir holds uploads while they are processed; "" means the system's temporary directory.
	Dir string
	// MaxBytes is the maximum size of an upload; 0 means 100 MiB. Images are limited to 40 MiB.
	MaxBytes int64
	// MaxPixels is the maximum number of pixels in an image; 0 means 50 million.
	MaxPixels int
	// Purges is shared with Files. Nil means a copy of its own.
	Purges *Purges
	// Converter is the command for HEIC and AVIF: see pictures.New.
	Converter []string
	// FFmpeg is the path of ffmpeg. Without it, videos get no preview, and neither they nor GIFs are converted.
	FFmpeg string
	// Screen rejects texts that the community does not allow. Nil allows all.
	Screen func(ctx context.Context, field string, texts ...string) error
	// HasFederated reports whether other servers may have the community's posts. Nil means that they do not.
	HasFederated func(context.Context) bool
	// Now is the wall clock. Nil means time.Now.
	Now func() time.Time
	// Log may be nil.
	Log *slog.Logger
	// Remote may be zero if there are no files of other servers.
	Remote RemoteConfig
}

const (
	maxPictureBytes = 40 << 20
	// maxWait is how long an upload waits for its turn to be processed.
	maxWait = 20 * time.Second
)

// Service stores media. It is safe for concurrent use.
type Service struct {
	cfg       Config
	processor *pictures.Processor
	ffmpeg    *semaphore.Weighted // one runs at a time
	downloads downloads
	cache     diskCache
	*Purges
	// These watch the converters.
	videos, images *tasks.Watch
}

// New returns the service.
func New(cfg Config) *Service {
	if cfg.MaxBytes == 0 {
		cfg.MaxBytes = 100 << 20
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.MaxPixels == 0 {
		cfg.MaxPixels = 50_000_000
	}
	if cfg.Purges == nil {
		cfg.Purges = NewPurges(cfg.Rows, cfg.HasFederated, cfg.Now)
	}
	discardLeftovers(cfg.Dir)
	s := &Service{
		Purges: cfg.Purges,
		cfg:    cfg, processor: pictures.New(cfg.MaxPixels, cfg.Converter...), ffmpeg: semaphore.NewWeighted(1),
		cache: diskCache{dir: cfg.Remote.Dir, limit: cfg.Remote.CacheBytes},
	}
	s.videos = tasks.NewWatch(tasks.WatchConfig{Name: VideoTaskName, Probe: s.probeFFmpeg, Memory: time.Hour})
	s.images = tasks.NewWatch(tasks.WatchConfig{Name: ImageTaskName, Probe: s.processor.Probe, Memory: time.Hour})
	s.processor.ConversionFailed = s.images.Suspect
	return s
}

// MaxBytes returns the maximum size of an upload.
func (s *Service) MaxBytes() int64 { return s.cfg.MaxBytes }

// MaxPicture returns the maximum size of an image, in bytes and in pixels.
func (s *Service) MaxPicture() (size int64, pixels int) {
	return min(s.cfg.MaxBytes, maxPictureBytes), s.cfg.MaxPixels
}

// Types returns the media types that Upload accepts.
func (s *Service) Types() []string {
	types := []string{pictures.JPEG, pictures.PNG, pictures.GIF, pictures.WebP}
	if len(s.cfg.Converter) > 0 {
		types = append(types, pictures.HEIC, pictures.AVIF)
	}
	return append(types, slices.DeleteFunc(slices.Sorted(maps.Keys(playableTypes)), func(kind string) bool { return kind == matroska })...)
}

// Get returns one of the user's uploads.
func (s *Service) Get(ctx context.Context, who social.Identity, id string) (social.Media, error) {
	m, err := s.own(ctx, who, id)
	m.Processing = m.Conversion == schema.Converting && s.cfg.Now().Sub(social.TimeOf(id)) < processingShown
	return m.Media, err
}

// confirmed is like find, but confirms NotFound with a quorum.
func (s *Service) confirmed(ctx context.Context, id string) (schema.Medium, error) {
	return consistency.Confirm(ctx, func(ctx context.Context) (schema.Medium, error) { return s.find(ctx, id) })
}

// own returns one of the user's uploads.
func (s *Service) own(ctx context.Context, who social.Identity, id string) (schema.Medium, error) {
	m, err := s.confirmed(ctx, id)
	if err == nil && m.Owner != who.User {
		err = none(id)
	}
	return m, err
}

func none(id string) error {
	return social.Errorf(social.NotFound,
		"there is no media %.40q; uploads that are not attached to a post expire after a day", id).
		WithCode(social.CodeUploadUnusable)
}

func (s *Service) find(ctx context.Context, id string) (schema.Medium, error) {
	if _, ok := social.SlotOf(id); !ok {
		return schema.Medium{}, none(id)
	}
	row, err := s.cfg.Rows.Get(ctx, schema.File(id))
	if errors.Is(err, store.ErrNotFound) {
		return schema.Medium{}, none(id)
	}
	if err != nil {
		return schema.Medium{}, fmt.Errorf("read media %s: %w", id, err)
	}
	m, ok, err := schema.DecodeMedium(id, row)
	if err == nil && (!ok || s.isPurgedFile(id, m)) {
		err = none(id) // not ok means another kind of file
	}
	return m, err
}

// Delete deletes one of the user's uploads that is not in use.
func (s *Service) Delete(ctx context.Context, who social.Identity, id string) error {
	return txn.Run(ctx, id, func(tx context.Context) error {
		m, err := s.own(tx, who, id)
		if err != nil {
			return err
		}
		if m.UsedBy != "" {
			return social.Errorf(social.Conflict, "the file is used by a post or profile; remove it there to delete it")
		}
		if err := consistency.WriteEverywhere(tx, s.cfg.Rows, store.Write{Mutations: []store.Mutation{files.Remove(id)}}); err != nil {
			return fmt.Errorf("delete media %s: %w", id, err)
		}
		return nil
	})
}

// version is one of the parts of a file, in the order in which they are stored.
type version int

const (
	original version = iota
	preview
	video
	fitted // the original, or its rendition; not stored
)

// within returns the place and the type of a version in the content of a file.
func (v version) within(m schema.Medium) (from, size int64, kind string) {
	switch v {
	case preview:
		return m.Size, m.PreviewSize, m.PreviewType
	case video:
		return m.Size + m.PreviewSize, m.VideoSize, "video/mp4"
	}
	return 0, m.Size, m.Type
}

func previewIf(wanted bool) version {
	if wanted {
		return preview
	}
	return original
}

// Content is an opened original, preview or video.
type Content struct {
	io.ReadSeekCloser
	ID, Type string
	Size     int64
	// Public is set if an anonymous visitor can find the content in a post or a profile.
	Public bool
	// WillChange is set while a video waits for its conversion.
	WillChange bool
}

// Open opens the original or the preview without an access check, because the id is disclosed only
// to users who may see it.
func (s *Service) Open(ctx context.Context, id string, preview bool) (Content, error) {
	return s.openShown(ctx, id, previewIf(preview))
}

// OpenVideo is like Open, for the video of an animated GIF.
func (s *Service) OpenVideo(ctx context.Context, id string) (Content, error) {
	return s.openShown(ctx, id, video)
}

func (s *Service) openShown(ctx context.Context, id string, v version) (Content, error) {
	m, err := s.confirmed(ctx, id)
	if err != nil {
		return Content{}, err
	}
	var c Content
	hidden, public, post := s.audience(ctx, m)
	if isOwnPicture := m.UsedBy == m.Owner; !hidden && post.ID == "" && !isOwnPicture {
		hidden, err = s.isOfHiddenPost(ctx, m.UsedBy)
	}
	switch {
	case err != nil:
	case hidden, m.IsEvidence:
		err = none(id)
	case isConverted(m) && v != preview && v != video:
		c, err = s.Inspect(ctx, m.Conversion, false)
	case v == fitted:
		c, err = s.openRendition(ctx, m)
	case m.Source != "":
		c, err = s.openRemote(ctx, m, v, post)
	default:
		c, err = s.open(ctx, m, v)
	}
	c.Public, c.WillChange = public, m.Conversion == schema.Converting
	return c, err
}

// audience reports whether m's owner is hidden, and whether m is public. Both are false if that
// cannot be read. It also returns the post that has m, or the zero post.
func (s *Service) audience(ctx context.Context, m schema.Medium) (hidden, public bool, p social.Post) {
	rows, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.User(m.Owner), schema.Post(cmp.Or(m.UsedBy, m.Owner))})
	if err != nil {
		return false, false, p
	}
	standing := schema.StandingOf(rows[0])
	if m.UsedBy == m.Owner || !rows[1].Exists() {
		return standing.Hidden(), m.UsedBy == m.Owner, p
	}
	p, err = schema.DecodePost(m.UsedBy, rows[1])
	return standing.Hidden(), err == nil && p.IsPublic() && standing == "", p
}

// isOfHiddenPost reports whether what uses a file is a post that a moderator has removed, or a video of one.
func (s *Service) isOfHiddenPost(ctx context.Context, usedBy string) (bool, error) {
	if _, isID := social.SlotOf(usedBy); !isID {
		return false, nil
	}
	rows, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.HiddenPost(usedBy), schema.File(usedBy)})
	if err == nil && rows[1].Exists() {
		post := cmp.Or(schema.TextOf(rows[1], schema.FieldUsedBy), usedBy)
		rows, err = s.cfg.Rows.GetMany(ctx, []store.Key{schema.HiddenPost(post)})
	}
	return err == nil && rows[0].Exists(), err
}

// Inspect is Open for moderators: it also opens the files of hidden accounts.
func (s *Service) Inspect(ctx context.Context, id string, preview bool) (Content, error) {
	m, err := s.confirmed(ctx, id)
	if err != nil {
		return Content{}, err
	}
	return s.open(ctx, m, previewIf(preview))
}

func (s *Service) open(ctx context.Context, m schema.Medium, v version) (Content, error) {
	if m.Source != "" {
		return s.openRemote(ctx, m, v, social.Post{})
	}
	from, size, kind := v.within(m)
	if size == 0 && v != original {
		return Content{}, social.Errorf(social.NotFound, "the media %.40q has no such version; use its url", m.ID).
			WithCode(social.CodeUploadUnusable)
	}
	f, err := s.cfg.Files.Open(ctx, m.ID)
	if errors.Is(err, store.ErrNotFound) {
		err = none(m.ID)
	}
	if err != nil {
		return Content{}, err
	}
	return Content{ReadSeekCloser: &part{f, from, size, 0}, ID: m.ID, Type: kind, Size: size}, nil
}

// Duplicate returns a new upload with the content of one of the user's uploads, so that it can be
// reused after its post is deleted. No blocks are copied.
func (s *Service) Duplicate(ctx context.Context, who social.Identity, id string) (social.Media, error) {
	m, err := s.own(ctx, who, id)
	if err != nil {
		return social.Media{}, err
	}
	copied, err := s.cfg.Files.Copy(ctx, id, schema.EncodeMedium(m)...)
	if err == nil {
		_, err = s.requestConversion(ctx, copied, m)
	}
	if err != nil {
		return social.Media{}, fmt.Errorf("duplicate media %s: %w", id, err)
	}
	if m.Thumbnail == nil {
		return s.Get(ctx, who, copied)
	}
	thumbnail, err := s.Duplicate(ctx, who, m.Thumbnail.ID)
	if err != nil {
		return social.Media{}, err
	}
	return s.Update(ctx, who, copied, social.MediaChange{Thumbnail: thumbnail.ID})
}

// Copy writes the original to w, even if its owner is suspended.
func (s *Service) Copy(ctx context.Context, id string, w io.Writer) error {
	c, err := s.Inspect(ctx, id, false)
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = io.Copy(w, c)
	return err
}

// part is a part of a file.
type part struct {
	*files.Reader
	from, size int64
	at         int64 // offset of the next byte within the part
}

func (p *part) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += p.at
	case io.SeekEnd:
		offset += p.size
	}
	if offset < 0 {
		return p.at, errors.New("media: negative seek position")
	}
	p.at = offset
	return offset, nil
}

func (p *part) Read(b []byte) (int, error) {
	if p.at >= p.size {
		return 0, io.EOF
	}
	if _, err := p.Reader.Seek(p.from+p.at, io.SeekStart); err != nil {
		return 0, err
	}
	n, err := p.Reader.Read(b[:min(int64(len(b)), p.size-p.at)])
	p.at += int64(n)
	return n, err
}

// Send writes the next n bytes to w. See files.Reader.
func (p *part) Send(w io.Writer, n int64) (int64, error) {
	if _, err := p.Reader.Seek(p.from+p.at, io.SeekStart); err != nil {
		return 0, err
	}
	sent, err := p.Reader.Send(w, min(n, max(p.size-p.at, 0)))
	p.at += sent
	return sent, err
}
