package federation_test

import (
	"bytes"
	"context"
	"fmt"
	"image"
	"image/color"
	"image/gif"
	"image/jpeg"
	"image/png"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/fediverse"
)

func TestFilesAreShownOrCanBeOpenedAtTheirSource(t *testing.T) {
	inboundCases(t, sharded,
		(*inboundWorld).remoteFilesComeOutAsUploadsDo,
		(*inboundWorld).lateFindingsCorrectThePost,
		(*inboundWorld).filesThatCannotBeShownHaveALink,
		(*inboundWorld).whatIsLeftOutLeadsToThePage,
		(*inboundWorld).whatIsSentFitsMastodon,
	)
}

// silentVideo returns an MP4 of 32 × 16 without sound, as Mastodon makes of a GIF. frameRate is 10 or 250.
func silentVideo(frameRate int) []byte {
	return mustValue(os.ReadFile(fmt.Sprintf("../content/media/testdata/silent-%d.mp4", frameRate)))
}

func animatedGIF(width, height int) []byte {
	frame := image.NewPaletted(image.Rect(0, 0, width, height), color.Palette{color.Black, color.White})
	var file bytes.Buffer
	_ = gif.EncodeAll(&file, &gif.GIF{Image: []*image.Paletted{frame, frame}, Delay: []int{10, 10}})
	return file.Bytes()
}

// attached returns an attachment whose file an account's server has.
func attached(a *fediverse.Account, name string, file []byte, claims ...any) inboundDoc {
	url := a.NewID() + "/" + name
	a.Handle(url, fediverse.Content("application/octet-stream", file))
	return inboundWith(inboundDoc{"type": "Document", "url": url}, claims...)
}

// appFile is an attachment as an app gets it.
type appFile struct {
	Type, URL string
	Preview   string `json:"preview_url"`
	Remote    string `json:"remote_url"`
	BlurHash  string
	Meta      map[string]any
}

func (w *inboundWorld) appFiles(post string) []appFile {
	var status struct {
		Files []appFile `json:"media_attachments"`
	}
	w.app("/api/v1/statuses/"+post, &status)
	return status.Files
}

// load returns the content at a URL of the community.
func (w *inboundWorld) load(url string) []byte {
	w.T.Helper()
	reply := w.response(delivery.Request{URL: url})
	if reply.Code != http.StatusOK {
		w.T.Errorf("%s: %d %s", url, reply.Code, reply.Body)
	}
	return reply.Body.Bytes()
}

// uploaded returns the id and the URI of ada's new post with a file.
func (w *inboundWorld) uploaded(file []byte) (id, uri string) {
	return w.write(client.NewPost{Media: []string{mustValue(w.ada.Upload(w.ctx, bytes.NewReader(file), "")).ID}})
}

func (w *inboundWorld) remoteFilesComeOutAsUploadsDo() {
	far, video := w.known("far"), silentVideo(10)
	for _, c := range []struct {
		want, name string
		file       []byte
		claims     []any
	}{
		{"gifv", "a.mp4", video, []any{"mediaType", "video/mp4", "width", 32, "height", 16}},
		{"gifv", "a.mp4", video, []any{"mediaType", "image/jpeg", "width", 1, "height", 1}},
		{"gifv", "a", video, nil},
		{"image", "a.gif", animatedGIF(20, 10), []any{"mediaType", "image/gif", "width", 20, "height", 10}},
		{"image", "a.png", noisyPicture(8), []any{"mediaType", "image/png"}},
		{"image", "a.png", noisyPicture(8), []any{"mediaType", "application/octet-stream"}},
		{"image", "a", noisyPicture(8), []any{"mediaType", "audio/mpeg"}},
	} {
		a := attached(far, c.name, c.file, c.claims...)
		note := inboundWith(far.Note("look"), "attachment", a)
		w.replies(http.StatusAccepted, "", far.Sign(inboundInbox, fediverse.JSON(far.Activity("Create", note))))
		for end := time.Now().Add(time.Second); w.idOf(note) == "" && time.Now().Before(end); {
			time.Sleep(time.Millisecond)
		}
		theirs := w.appFiles(w.idOf(note))[0]
		own, _ := w.uploaded(c.file)
		ours := w.appFiles(own)[0]
		w.Equal(fmt.Sprint(c.want, " ", ours.Meta, " ", ours.BlurHash, " ", a["url"]), theirs.Type, theirs.Meta, theirs.BlurHash, theirs.Remote)
		w.Equal("true true 1", bytes.Equal(w.load(theirs.URL), w.load(ours.URL)), bytes.Equal(w.load(theirs.Preview), w.load(ours.Preview)), inboundFetches(far, a["url"]))
	}
}

func (w *inboundWorld) lateFindingsCorrectThePost() {
	far, video := w.known("far"), silentVideo(10)
	slow := attached(far, "slow.mp4", nil)
	far.Handle(slow["url"].(string), func(rw http.ResponseWriter, _ *http.Request) {
		time.Sleep(5 * time.Second)
		rw.Write(video)
	})
	disguised := attached(far, "a.png", video, "mediaType", "image/png", "width", 32, "height", 16)
	note := inboundWith(far.Note("look"), "attachment", []inboundDoc{slow, disguised})
	p := w.create(far, note)
	types := func() (all []string) {
		for _, f := range w.appFiles(p.ID) {
			all = append(all, f.Type)
		}
		return all
	}
	w.Equal("[video image] 0", types(), inboundFetches(far, disguised["url"]))
	w.load(inboundBase + p.Media[1].URL)
	time.Sleep(20 * time.Second)
	w.Equal("[gifv gifv]", types())

	w.send(far, far.Activity("Update", inboundWith(note, "updated", inboundTime(0), "attachment", []inboundDoc{disguised, attached(far, "b.mp4", video), slow})))
	time.Sleep(5 * time.Second)
	w.Equal("[gifv gifv gifv] 1", types(), inboundFetches(far, slow["url"]))
}

func (w *inboundWorld) filesThatCannotBeShownHaveALink() {
	far := w.known("far")
	bitmap, huge := attached(far, "a.bmp", append([]byte("BM"), make([]byte, 60)...), "mediaType", "image/bmp"), attached(far, "a.mp4", nil, "mediaType", "video/mp4")
	w.fedi.streams.Store(huge["url"], func(context.Context) io.Reader {
		return io.MultiReader(bytes.NewReader(silentVideo(10)), io.LimitReader(rand.NewChaCha8([32]byte{}), 120e6))
	})
	p := w.create(far, inboundWith(far.Note("look"), "attachment", []inboundDoc{bitmap, huge}))
	page := string(w.load(inboundBase + "/@" + far.Address + "/" + p.ID))
	for i, a := range []inboundDoc{bitmap, huge} {
		source, f := a["url"].(string), w.appFiles(p.ID)[i]
		w.Equal(fmt.Sprintf("unknown %s  true %[1]s", source), f.Type, f.Remote, f.Preview, p.Media[i].Unavailable, p.Media[i].RemoteURL)
		w.replies(http.StatusNotFound, source, delivery.Request{URL: f.URL})
		w.has(page, `class="elsewhere" href="`+source+`"`)
		w.Equal("false", strings.Contains(page, p.Media[i].ID))
	}

	// Earlier builds did not write the source into the post.
	note, _ := pictured(far, noisyPicture(8))
	old := w.create(far, note)
	mustValue(w.Nodes[0].Store().Write(w.ctx, store.Write{Mutations: []store.Mutation{schema.Set(schema.Post(old.ID), schema.Text(schema.FieldMediaDetails, "{}"))}}))
	w.rest()
	w.Equal(old.Origin.URL, w.appFiles(old.ID)[0].Remote)
}

func (w *inboundWorld) whatIsLeftOutLeadsToThePage() {
	far := w.known("far")
	page := far.NewID()
	var many []inboundDoc
	for range 20 {
		many = append(many, inboundDoc{"type": "Image", "url": far.NewID()})
	}
	for _, attachments := range [][]inboundDoc{many, many[:9], {{"type": "Document", "mediaType": "image/png", "url": "ipfs://a"}}} {
		w.Equal("true", strings.HasSuffix(w.create(far, inboundWith(far.Note("look"), "url", page, "attachment", attachments)).Text, "\n"+page))
	}
	markup := strings.Repeat("<span></span>", 6000) + "the end"
	w.Equal(page, w.create(far, inboundWith(far.Note(markup), "url", page)).Text)
	for want, url := range map[string]any{
		page:                        []inboundDoc{{"mimeType": "video/mp4", "href": far.NewID()}, {"href": far.NewID()}, {"mediaType": "text/html; charset=utf-8", "href": page}},
		"https://bridged.example/1": inboundDoc{"type": "Link", "href": "https://bridged.example/1"},
	} {
		p := w.create(far, inboundWith(far.Note("look"), "url", url))
		w.Equal(want, p.Origin.URL)
		w.has(string(w.load(inboundBase+"/@"+far.Address+"/"+p.ID)), "View the original on "+activitypub.Host(want))
	}
}

func (w *inboundWorld) whatIsSentFitsMastodon() {
	sent := func(uri string) *activitypub.Object {
		return mustValue(activitypub.Parse(w.response(inboundGet(uri)).Body.Bytes()))
	}
	measured := func(url string) string {
		file := w.load(url)
		size, kind, err := image.DecodeConfig(bytes.NewReader(file))
		return fmt.Sprint("image/", kind, " ", size.Width, " ", size.Height, " ", err == nil && len(file) < 16<<20)
	}
	var photo bytes.Buffer
	w.Succeeds((&png.Encoder{CompressionLevel: png.BestSpeed}).Encode(&photo, image.NewGray(image.Rect(0, 0, 7700, 4400))))
	for _, c := range []struct {
		file     []byte
		want     string
		isLinked bool
	}{
		{noisyPicture(8), "image/png 8 8 true", false},
		{photo.Bytes(), "image/jpeg 3809 2177 true", false},
		{noisyPicture(2050), "image/jpeg 2050 2050 true", false},
		{animatedGIF(1000, 1000), "image/jpeg 1000 1000 true", true},
		{silentVideo(250), "none", true},
	} {
		id, uri := w.uploaded(c.file)
		note, got := sent(uri), "none"
		for _, a := range note.Attachments {
			got = measured(a.URL)
			w.Equal(got, a.MediaType, a.Width, a.Height, true)
		}
		w.Equal(fmt.Sprint(c.want, " ", c.isLinked), got, strings.Contains(note.Content, `href="`+inboundBase+w.view(id).Media[0].URL+`"`))
	}

	// Earlier builds did not measure the frame rate.
	id, uri := w.uploaded(silentVideo(250))
	mustValue(w.Nodes[0].Store().Write(w.ctx, store.Write{Mutations: []store.Mutation{schema.Set(schema.Post(id), schema.Text(schema.FieldMediaDetails, "{}"))}}))
	w.rest()
	w.Equal("0 0", w.view(id).Media[0].FrameRate, len(sent(uri).Attachments))

	var emoji bytes.Buffer
	w.Succeeds(jpeg.Encode(&emoji, image.NewGray(image.Rect(0, 0, 400, 200)), nil))
	mustValue(w.Operator().PutEmoji(w.ctx, "cork", &emoji))
	w.rest()
	_, uri = w.write(client.NewPost{Text: ":cork:", Visibility: social.Public})
	w.Equal("image/png 200 100 true", measured(sent(uri).Tags[0].Href))
}
