package live_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/p2p"
	"grapevine/services/live"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// slowNodes makes requests take a second, and limits replies to the size allowed between real
// nodes.
type slowNodes struct{ live.Nodes }

func (d slowNodes) Ask(ctx context.Context, to string, request []byte) ([]byte, error) {
	select {
	case <-time.After(time.Second):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	reply, err := d.Nodes.Ask(ctx, to, request)
	if len(reply) > p2p.MaxMessage {
		return nil, p2p.ErrTooLarge
	}
	return reply, err
}

func TestDeletionsOfPostsWithTheLongestHashtagsReachStreamsOnOtherNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 2, func(cfg *live.Config) { cfg.Nodes = slowNodes{cfg.Nodes} })
		defer w.close()
		var tags, posts []string
		for n := range social.MaxTags {
			tags = append(tags, fmt.Sprintf("%s%02d", strings.Repeat("𠀀", social.MaxTag-2), n))
		}
		for range 150 {
			p := social.Post{ID: social.NewID(7, time.Now()), Author: ann, Tags: tags, Visibility: social.Public}
			w.write(schema.NewAuthorPost(p, ""))
			posts = append(posts, p.ID)
		}
		last := w.post() // the only one that the stream shows
		s, err := w.nodes[1].Open(t.Context(), bob, []string{"tag:t"}, "", "post.deleted")
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		next(t, s)
		time.Sleep(10 * time.Second)
		for _, post := range append(posts, last) {
			w.write(schema.PostRemoval(ann, post)...)
			synctest.Wait()
		}
		if got := describe(next(t, s)); len(got) != 1 || got[0] != `tag:t post.deleted {"id":"`+last+`"}` {
			t.Errorf("told %q", got)
		}
	})
}
