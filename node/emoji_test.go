package node_test

import (
	"bytes"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/services/social"
)

func TestAdminsManageEmojiWhoseImagesAreDeletedWithThem(t *testing.T) {
	sharded.withCommunity(t, func(w *community) {
		ctx, admin, moving := w.t.Context(), w.as(operator, 0), mustValue(os.ReadFile("../services/media/pictures/testdata/moving.webp"))
		put := func(c *client.Client, shortcode string, image []byte) int {
			_, err := c.PutEmoji(ctx, shortcode, bytes.NewReader(image))
			return client.StatusOf(err)
		}
		w.equal("403", put(w.as("mia", 1), "tea", moving))
		w.equal("422", put(admin, "té", moving))
		w.equal("422", put(admin, "tea", []byte("<svg/>")))
		w.equal("413", put(admin, "tea", append(bytes.Clone(moving), make([]byte, social.MaxEmojiBytes)...)))

		first := mustValue(admin.PutEmoji(ctx, "tea", strings.NewReader(onePixelGIF)))
		w.succeeds(admin.UpdateEmoji(ctx, "tea", client.EmojiPatch{Category: new(" Drinks "), Hidden: new(true)}))
		e := mustValue(admin.PutEmoji(ctx, "tea", bytes.NewReader(moving)))
		w.equal("tea Drinks true", e.Shortcode, e.Category, e.Hidden)
		visitor := w.as("", 2)
		w.equal("true", mustValue(visitor.Emoji(ctx)).Items[0] == e)
		w.equal("404", client.StatusOf(visitor.LoadMedia(ctx, first.URL, io.Discard)))

		w.succeeds(admin.SetCommunityPicture(ctx, strings.NewReader(onePixelGIF))) // which has the same owner
		var image, still bytes.Buffer
		w.succeeds(visitor.LoadMedia(ctx, e.URL, &image))
		w.succeeds(visitor.LoadMedia(ctx, e.StaticURL, &still))
		if frame := []byte("ANMF"); !bytes.Contains(image.Bytes(), frame) || bytes.Contains(still.Bytes(), frame) {
			w.t.Error("the image is not animated, or its static version is")
		}

		w.succeeds(admin.RemoveEmoji(ctx, "tea"))
		w.equal("0", len(mustValue(visitor.Emoji(ctx)).Items))
		w.equal("404", client.StatusOf(visitor.LoadMedia(ctx, e.URL, io.Discard)))
		w.equal("404", client.StatusOf(admin.RemoveEmoji(ctx, "tea")))
		latest := mustValue(admin.AuditLog(ctx, firstPage)).Items[0]
		w.equal("remove_emoji :tea:", latest.Action, latest.Reason)
	})
}

func TestNodeThatMissedAnEmojiCatchesUp(t *testing.T) {
	scattered.withCommunity(t, func(w *community) {
		ctx, reader := w.t.Context(), w.signUp(1, "eve")
		post := mustValue(w.as("ada", 1).Post(ctx, client.NewPost{Text: "time for :tea:"}))
		w.settle()
		shows := func(node int) bool {
			return strings.Contains(w.send(node, reader, "GET", "/api/v1/accounts/"+post.Author+"/statuses", "").Body.String(), `"shortcode":"tea"`)
		}
		w.equal("false", shows(0))
		var others []p2p.NodeID
		for _, n := range w.nodes[1:] {
			others = append(others, n.ID())
		}
		w.net.Partition([]p2p.NodeID{w.nodes[0].ID()}, others)
		w.succeeds(w.as(operator, 1).PutEmoji(ctx, "tea", strings.NewReader(onePixelGIF)))
		time.Sleep(time.Second)
		for node := 1; node < len(w.nodes); node++ {
			w.equal("true", shows(node))
		}
		w.net.Heal()
		time.Sleep(time.Minute)
		w.equal("true", shows(0))
	})
}

func TestBackupRestoresEmoji(t *testing.T) {
	t.Parallel()
	operatorOf := func(s *simulation) *client.Client {
		return client.New("http://node", client.WithToken(config.Secret{1}.OperatorToken()), client.WithHTTPClient(&http.Client{Transport: s.nodes[0]}))
	}
	v := newBackupDir(t)
	var want client.Emoji
	simulateBackedUp(t, 1, lan, v.of, func(s *simulation) {
		want = mustValue(operatorOf(s).PutEmoji(s.t.Context(), "tea", strings.NewReader(onePixelGIF)))
		time.Sleep(backupEvery + time.Minute)
	})
	made := mustValue(filepath.Glob(filepath.Join(v.dir, "*.gvb")))
	backup := mustValue(os.Open(made[len(made)-1]))
	defer backup.Close()
	simulate(t, 1, lan, func(s *simulation) {
		ctx, c := s.t.Context(), operatorOf(s)
		mustValue(c.RestoreAll(ctx, backup, false, nil))
		if got := mustValue(c.Emoji(ctx)).Items; len(got) != 1 || got[0] != want {
			t.Fatalf("the emoji are %+v, want %+v", got, want)
		}
		s.eventually("the image is served", func() error { return c.LoadMedia(ctx, want.URL, io.Discard) })
	})
}
