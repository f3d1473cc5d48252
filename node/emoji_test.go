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
		ctx, admin, moving := w.T.Context(), w.As(operator, 0), mustValue(os.ReadFile("../services/content/media/pictures/testdata/moving.webp"))
		put := func(c *client.Client, shortcode string, image []byte) int {
			_, err := c.PutEmoji(ctx, shortcode, bytes.NewReader(image))
			return client.StatusOf(err)
		}
		w.Equal("403", put(w.As("mia", 1), "tea", moving))
		w.Equal("422", put(admin, "té", moving))
		w.Equal("422", put(admin, "tea", []byte("<svg/>")))
		w.Equal("413", put(admin, "tea", append(bytes.Clone(moving), make([]byte, social.MaxEmojiBytes)...)))

		first := mustValue(admin.PutEmoji(ctx, "tea", strings.NewReader(onePixelGIF)))
		w.Succeeds(admin.UpdateEmoji(ctx, "tea", client.EmojiPatch{Category: new(" Drinks "), Hidden: new(true)}))
		e := mustValue(admin.PutEmoji(ctx, "tea", bytes.NewReader(moving)))
		w.Equal("tea Drinks true", e.Shortcode, e.Category, e.Hidden)
		visitor := w.As("", 2)
		w.Equal("true", mustValue(visitor.Emoji(ctx)).Items[0] == e)
		w.Equal("404", client.StatusOf(visitor.LoadMedia(ctx, first.URL, io.Discard)))

		w.Succeeds(admin.SetCommunityPicture(ctx, strings.NewReader(onePixelGIF))) // which has the same owner
		var image, still bytes.Buffer
		w.Succeeds(visitor.LoadMedia(ctx, e.URL, &image))
		w.Succeeds(visitor.LoadMedia(ctx, e.StaticURL, &still))
		if frame := []byte("ANMF"); !bytes.Contains(image.Bytes(), frame) || bytes.Contains(still.Bytes(), frame) {
			w.T.Error("the image is not animated, or its static version is")
		}

		w.Succeeds(admin.RemoveEmoji(ctx, "tea"))
		w.Equal("0", len(mustValue(visitor.Emoji(ctx)).Items))
		w.Equal("404", client.StatusOf(visitor.LoadMedia(ctx, e.URL, io.Discard)))
		w.Equal("404", client.StatusOf(admin.RemoveEmoji(ctx, "tea")))
		latest := mustValue(admin.AuditLog(ctx, firstPage)).Items[0]
		w.Equal("remove_emoji :tea:", latest.Action, latest.Reason)
	})
}

func TestNodeThatMissedAnEmojiCatchesUp(t *testing.T) {
	scattered.withCommunity(t, func(w *community) {
		ctx, reader := w.T.Context(), w.SignUp(1, "eve")
		post := mustValue(w.As("ada", 1).Post(ctx, client.NewPost{Text: "time for :tea:"}))
		w.Settle()
		shows := func(node int) bool {
			return strings.Contains(w.Send(node, reader, "GET", "/api/v1/accounts/"+post.Author+"/statuses", "").Body.String(), `"shortcode":"tea"`)
		}
		w.Equal("false", shows(0))
		var others []p2p.NodeID
		for _, n := range w.Nodes[1:] {
			others = append(others, n.ID())
		}
		w.Net.Partition([]p2p.NodeID{w.Nodes[0].ID()}, others)
		w.Succeeds(w.As(operator, 1).PutEmoji(ctx, "tea", strings.NewReader(onePixelGIF)))
		time.Sleep(time.Second)
		for node := 1; node < len(w.Nodes); node++ {
			w.Equal("true", shows(node))
		}
		w.Net.Heal()
		time.Sleep(time.Minute)
		w.Equal("true", shows(0))
	})
}

func TestBackupRestoresEmoji(t *testing.T) {
	t.Parallel()
	operatorOf := func(s *simulation) *client.Client {
		return client.New("http://node", client.WithToken(config.Secret{1}.OperatorToken()), client.WithHTTPClient(&http.Client{Transport: s.Nodes[0]}))
	}
	v := newBackupDir(t)
	var want client.Emoji
	simulateBackedUp(t, 1, lan, v.of, func(s *simulation) {
		want = mustValue(operatorOf(s).PutEmoji(s.T.Context(), "tea", strings.NewReader(onePixelGIF)))
		time.Sleep(backupEvery + time.Minute)
	})
	made := mustValue(filepath.Glob(filepath.Join(v.dir, "*.gvb")))
	backup := mustValue(os.Open(made[len(made)-1]))
	defer backup.Close()
	simulate(t, 1, lan, func(s *simulation) {
		ctx, c := s.T.Context(), operatorOf(s)
		mustValue(c.RestoreAll(ctx, backup, false, nil))
		if got := mustValue(c.Emoji(ctx)).Items; len(got) != 1 || got[0] != want {
			t.Fatalf("the emoji are %+v, want %+v", got, want)
		}
		s.Eventually("the image is served", func() error { return c.LoadMedia(ctx, want.URL, io.Discard) })
	})
}
