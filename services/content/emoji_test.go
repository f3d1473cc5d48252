package content_test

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
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestAdminsManageEmojiWhoseImagesAreDeletedWithThem(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, admin, moving := w.T.Context(), w.As(simcluster.Operator, 0), testenv.Must(os.ReadFile("media/pictures/testdata/moving.webp"))
		put := func(c *client.Client, shortcode string, image []byte) int {
			_, err := c.PutEmoji(ctx, shortcode, bytes.NewReader(image))
			return client.StatusOf(err)
		}
		w.Equal("403", put(w.As("mia", 1), "tea", moving))
		w.Equal("422", put(admin, "té", moving))
		w.Equal("422", put(admin, "tea", []byte("<svg/>")))
		w.Equal("413", put(admin, "tea", append(bytes.Clone(moving), make([]byte, social.MaxEmojiBytes)...)))

		first := testenv.Must(admin.PutEmoji(ctx, "tea", strings.NewReader(simcluster.OnePixelGIF)))
		w.Succeeds(admin.UpdateEmoji(ctx, "tea", client.EmojiPatch{Category: new(" Drinks "), Hidden: new(true)}))
		e := testenv.Must(admin.PutEmoji(ctx, "tea", bytes.NewReader(moving)))
		w.Equal("tea Drinks true", e.Shortcode, e.Category, e.Hidden)
		visitor := w.As("", 2)
		w.Equal("true", testenv.Must(visitor.Emoji(ctx)).Items[0] == e)
		w.Equal("404", client.StatusOf(visitor.LoadMedia(ctx, first.URL, io.Discard)))

		picture := strings.NewReader(simcluster.OnePixelGIF) // which has the same owner
		w.Succeeds(admin.SetCommunityImage(ctx, client.CommunityPicture, picture))
		var image, still bytes.Buffer
		w.Succeeds(visitor.LoadMedia(ctx, e.URL, &image))
		w.Succeeds(visitor.LoadMedia(ctx, e.StaticURL, &still))
		if frame := []byte("ANMF"); !bytes.Contains(image.Bytes(), frame) || bytes.Contains(still.Bytes(), frame) {
			w.T.Error("the image is not animated, or its static version is")
		}

		w.Succeeds(admin.RemoveEmoji(ctx, "tea"))
		w.Equal("0", len(testenv.Must(visitor.Emoji(ctx)).Items))
		w.Equal("404", client.StatusOf(visitor.LoadMedia(ctx, e.URL, io.Discard)))
		w.Equal("404", client.StatusOf(admin.RemoveEmoji(ctx, "tea")))
		latest := testenv.Must(admin.AuditLog(ctx, social.PageRequest{})).Items[0]
		w.Equal("remove_emoji :tea:", latest.Action, latest.Reason)
	})
}

func TestNodeThatMissedAnEmojiCatchesUp(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, reader := w.T.Context(), w.SignUp(1, "eve")
		post := testenv.Must(w.As("ada", 1).Post(ctx, client.NewPost{Text: "time for :tea:"}))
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
		w.Succeeds(w.As(simcluster.Operator, 1).PutEmoji(ctx, "tea", strings.NewReader(simcluster.OnePixelGIF)))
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
	operatorOf := func(s *simcluster.Simulation) *client.Client {
		return client.New("http://node", client.WithToken(config.Secret{1}.OperatorToken()), client.WithHTTPClient(&http.Client{Transport: s.Nodes[0]}))
	}
	v := simcluster.NewBackupDir(t)
	var want client.Emoji
	simcluster.SimulateBackedUp(t, 1, simcluster.LAN, v.Of, func(s *simcluster.Simulation) {
		want = testenv.Must(operatorOf(s).PutEmoji(s.T.Context(), "tea", strings.NewReader(simcluster.OnePixelGIF)))
		time.Sleep(simcluster.BackupEvery + time.Minute)
	})
	made := testenv.Must(filepath.Glob(filepath.Join(v.Dir, "*.gvb")))
	backup := testenv.Must(os.Open(made[len(made)-1]))
	defer backup.Close()
	simcluster.Simulate(t, 1, simcluster.LAN, func(s *simcluster.Simulation) {
		ctx, c := s.T.Context(), operatorOf(s)
		testenv.Must(c.With(client.WithSecrets(config.Secret{1})).RestoreAll(ctx, backup, false, nil))
		if got := testenv.Must(c.Emoji(ctx)).Items; len(got) != 1 || got[0] != want {
			t.Fatalf("the emoji are %+v, want %+v", got, want)
		}
		s.Eventually("the image is served", func() error { return c.LoadMedia(ctx, want.URL, io.Discard) })
	})
}
