package torture

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/people"
)

// storeTime is how long a node gets to store writes before it is killed. It is too short for the node to notice that
// nothing reaches its peers, after which it would refuse them.
const storeTime = 500 * time.Millisecond

// crashUnconfirmed makes a node store writes that it cannot confirm, and kills it. Their authors then repeat them on
// the other nodes, and most undo them. What the node holds when it returns must change none of that.
func (r *rig) crashUnconfirmed(ctx context.Context, index int) error {
	r.load.pause.Lock() // a person makes one request at a time
	defer r.load.pause.Unlock()
	victim, others := loadgen.Connect(requestTimeout), loadgen.Connect(requestTimeout)
	for _, n := range r.load.nodes.All() {
		if n.Index == index {
			victim.Set(n.Index, n.Client)
		} else {
			others.Set(n.Index, n.Client)
		}
	}
	// The writes stay inside the process. Paused peers would find them in their sockets, and a cut is noticed at once.
	r.referee.set(restarting(index), true)
	if err := r.limitUplink(ctx, index, 1); err != nil {
		return err
	}
	var acting sync.WaitGroup
	defer acting.Wait()
	all, nonce := r.load.Everybody(), time.Now().UnixMilli()
	for i, p := range all {
		switch liked := r.load.newest.Load(); {
		case i%2 == 0:
			text := fmt.Sprintf("unconfirmed post %d of %s", nonce, p.Name)
			acting.Go(func() { r.load.postTwice(ctx, victim, others, p, text, i%4 == 0) })
		case i%4 == 1 && liked != nil:
			acting.Go(func() { r.load.likeAndUndo(ctx, victim, others, p, *liked) })
		default:
			acting.Go(func() { r.load.followAndUndo(ctx, victim, others, p, all[i-1].ID) })
		}
	}
	return errors.Join(loadgen.Pause(ctx, storeTime), r.kill(index))
}

// postTwice sends a post to the first nodes and then, unless they confirm it, with the same key to the second.
func (l *crowd) postTwice(ctx context.Context, first, second *loadgen.Nodes, p *people.Person, text string, undo bool) {
	before := slices.Clone(p.Posts)
	for _, via := range []*loadgen.Nodes{first, second} {
		if l.Post(ctx, via, p, text); !slices.Equal(p.Posts, before) {
			if undo {
				l.Delete(ctx, second, p, p.Posts[len(p.Posts)-1])
			}
			return
		}
	}
}

// followAndUndo follows or unfollows on the first nodes, repeats that on the second, and undoes it there.
func (l *crowd) followAndUndo(ctx context.Context, first, second *loadgen.Nodes, p *people.Person, other string) {
	follow := !p.Follows[other]
	l.Follow(ctx, first, p, other, follow)
	l.Follow(ctx, second, p, other, follow)
	l.Follow(ctx, second, p, other, !follow)
}

// likeAndUndo likes a post on the first nodes, repeats that on the second, and undoes it there.
func (l *crowd) likeAndUndo(ctx context.Context, first, second *loadgen.Nodes, p *people.Person, post string) {
	l.Like(ctx, first, p, post)
	l.Like(ctx, second, p, post)
	l.Unlike(ctx, second, p)
}
