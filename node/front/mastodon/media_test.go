package mastodon_test

import (
	"bytes"
	"image/gif"
	"mime/multipart"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/testnet/testenv"
)

const (
	mediaData   = "../../../services/content/media/"
	movingGIF   = mediaData + "pictures/testdata/moving.gif" // 32 × 16
	silentVideo = mediaData + "testdata/red.m4v"             // 64 × 48
	sound       = mediaData + "testdata/voice.mp3"
	stillImage  = mediaData + "pictures/testdata/progressive.jpg"
)

// sendForm sends name, value pairs as a multipart form. The values of file and thumbnail are paths.
func (a *app) sendForm(method, path string, parts ...string) reply {
	a.t.Helper()
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	for pair := range slices.Chunk(parts, 2) {
		if name := pair[0]; name == "file" || name == "thumbnail" {
			must(must(form.CreateFormFile(name, "upload")).Write(must(os.ReadFile(pair[1]))))
		} else {
			form.WriteField(name, pair[1])
		}
	}
	form.Close()
	return a.try(method, path, body.Bytes(), "Content-Type", form.FormDataContentType())
}

func TestAnimatedGIFIsGifvWithFFmpeg(t *testing.T) {
	t.Parallel()
	ffmpeg := testenv.Program(t, "ffmpeg")
	c := startCluster(t, 1, func(cfg *config.Config, _ *node.Deps) { cfg.FFmpeg = ffmpeg })
	t.Cleanup(c.close)
	ada := c.signUp(t, "ada")
	upload := func(file string) string { return ada.sendForm("POST", "/api/v2/media", "file", file).is(200).at("id") }
	made := ada.post(statuses, object{"media_ids": []string{upload(movingGIF), upload(stillImage)}})
	shown := ada.get(statuses+"/"+made.at("id")).has("media_attachments.*.type", "gifv image", "media_attachments.0.meta.original.size", "32x16")
	if shown.at("media_attachments.0.meta.original.duration") == "<nil>" {
		t.Error("the animation has no duration, by which apps decide to loop it")
	}
	if video := visitor(t).get(shown.at("media_attachments.0.url")); video.header.Get("Content-Type") != "video/mp4" || string(video.body[4:8]) != "ftyp" {
		t.Errorf("a video player gets %s", video.header.Get("Content-Type"))
	}
	visitor(t).get(shown.at("media_attachments.0.preview_url"))
	if m := must(ada.v1().Media(t.Context(), shown.at("media_attachments.0.id"))); m.Type != "image/gif" {
		t.Errorf("/v1 shows %+v, want the GIF", m)
	}
}

func TestWithoutFFmpegAGIFIsAnImageAndOnlyASilentVideoIsGifv(t *testing.T) {
	t.Parallel()
	ada := signUp(t, "ada")
	upload := func(file string) string { return ada.sendForm("POST", "/api/v2/media", "file", file).is(200).at("id") }
	made := ada.post(statuses, object{"media_ids": []string{upload(movingGIF)}})
	shown := ada.get(statuses+"/"+made.at("id")).has("media_attachments.0.type", "image")
	file := ada.get(shown.at("media_attachments.0.url")).body
	if len(must(gif.DecodeAll(bytes.NewReader(file))).Image) < 2 {
		t.Error("the GIF has lost its animation")
	}
	made = ada.post(statuses, object{"media_ids": []string{upload(silentVideo)}})
	ada.get(statuses+"/"+made.at("id")).has("media_attachments.0.type", "gifv")
	ada.sendForm("POST", "/api/v2/media", "file", mediaData+"recordings/testdata/film.mp4").is(200).has("type", "video")
}

func TestFocalPointIsSetChangedAndRedrafted(t *testing.T) {
	t.Parallel()
	ada := signUp(t, "ada")
	id := ada.sendForm("POST", "/api/v1/media", "file", stillImage, "focus", "-0.5,1.0E-1", "description", "tea").is(200).
		has("meta.focus.x", -0.5, "meta.focus.y", 0.1, "description", "tea").at("id")
	ada.do("PUT", "/api/v1/media/"+id, url.Values{"focus": {"0,0"}}).has("meta.focus.x", 0, "description", "tea")
	for _, focus := range []string{"1", "a,b", "2,0", "0,NaN"} {
		if says := ada.try("PUT", "/api/v1/media/"+id, object{"focus": focus}).is(422).at("error"); !strings.HasPrefix(says, "focus: ") {
			t.Errorf("%s: %s", focus, says)
		}
	}
	post := statuses + "/" + ada.post(statuses, object{"media_ids": []string{id}}).has("media_attachments.0.meta.focus.y", 0).at("id")
	ada.do("PUT", post, object{"media_ids": []string{id}, "media_attributes": []object{{"id": id, "focus": "1,-1"}}}).
		has("media_attachments.0.meta.focus.y", -1, "media_attachments.0.description", "tea")
	ada.try("DELETE", "/api/v1/media/"+id, nil).is(422)
	copied := "/api/v1/media/" + ada.do("DELETE", post, nil).has("media_attachments.0.meta.focus.x", 1).at("media_attachments.0.id")
	ada.do("DELETE", copied, nil)
	ada.try("GET", copied, nil).is(404)
}

func TestThumbnailIsThePreviewAndIsDeletedWithItsFile(t *testing.T) {
	t.Parallel()
	ada := signUp(t, "ada")
	for _, parts := range [][]string{{"file", stillImage, "thumbnail", stillImage}, {"file", sound, "thumbnail", sound}, {"file", sound, "thumbnail", "media.go"}} {
		if says := ada.sendForm("POST", "/api/v2/media", parts...).is(422).at("error"); !strings.HasPrefix(says, "thumbnail: ") {
			t.Errorf("%s: %s", parts, says)
		}
	}
	isGone := func(address string) {
		t.Helper()
		eventually(t, address+" is deleted", func() bool { return visitor(t).try("GET", address, nil).status == 404 })
	}
	first := ada.sendForm("POST", "/api/v2/media", "thumbnail", stillImage, "file", sound).is(200).has("type", "audio")
	visitor(t).get(first.at("preview_url"))
	id := first.at("id")
	ada.try("PUT", "/api/v1/media/"+id, object{"thumbnail": "not a file"}).is(422)
	ada.sendForm("PUT", "/api/v1/media/"+id, "thumbnail", movingGIF).is(200).has("meta.small.size", "32x16")
	isGone(first.at("preview_url"))

	post := statuses + "/" + ada.post(statuses, object{"media_ids": []string{id}}).at("id")
	posted := ada.get(post).has("media_attachments.0.meta.small.size", "32x16").at("media_attachments.0.preview_url")
	visitor(t).get(posted)
	redraft := ada.do("DELETE", post, nil).has("media_attachments.0.meta.small.size", "32x16")
	isGone(posted)
	visitor(t).get(redraft.at("media_attachments.0.preview_url"))
}

func TestAVideoInHEVCIsConvertedOrElseStaysAsItIs(t *testing.T) {
	t.Parallel()
	ffmpeg := testenv.Program(t, "ffmpeg")
	for program, codec := range map[string]string{ffmpeg: "avc1", ffmpeg + "-that-was-removed": "hvc1"} {
		c := startCluster(t, 2, func(cfg *config.Config, _ *node.Deps) { cfg.FFmpeg = program })
		t.Cleanup(c.close)
		ada := c.signUp(t, "ada")
		id := ada.sendForm("POST", "/api/v2/media", "file", mediaData+"testdata/hevc.mov").is(202).has("url", "<nil>").at("id")
		made := ada.post(statuses, object{"media_ids": []string{id}}) // not every app waits
		eventually(t, "the video is processed", func() bool { return ada.try("GET", "/api/v1/media/"+id, nil).status == 200 })
		eventually(t, "the video is in "+codec, func() bool { return bytes.Contains(ada.get(made.at("media_attachments.0.url")).body, []byte(codec)) })
	}
}
