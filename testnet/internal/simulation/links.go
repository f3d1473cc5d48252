package simulation

import (
	"math/rand/v2"
	"time"

	"grapevine/p2p"
)

func (w *world) cut(a Action) {
	w.faulty = true
	w.net.Cut(w.id(a.Node), w.id(a.Peer))
}

func (w *world) cutOneWay(a Action) {
	w.faulty = true
	w.net.CutOneWay(w.id(a.Node), w.id(a.Peer))
}

// sever drops all traffic between two nodes silently. Both go on believing each other alive.
func (w *world) sever(a Action) {
	w.faulty = true
	w.net.Sever(w.id(a.Node), w.id(a.Peer))
}

// cutFrom cuts a node off from those whose bits are set in N. The other nodes reach both sides.
func (w *world) cutFrom(a Action) {
	w.faulty = true
	for n := 1; n <= maxNodes; n++ {
		if a.N>>(n-1)&1 == 1 {
			w.net.Cut(w.id(a.Node), w.id(n))
		}
	}
}

func (w *world) pause(a Action) {
	w.faulty = true
	w.net.Pause(w.id(a.Node))
	w.setPaused(a.Node, true)
}

func (w *world) resume(a Action) {
	w.net.Resume(w.id(a.Node))
	w.setPaused(a.Node, false)
}

func (w *world) setPaused(number int, paused bool) {
	if p := w.peer(number); p != nil && p.paused.Swap(paused) && !paused && w.audience != nil {
		w.audience.resumes = append(w.audience.resumes, time.Now())
	}
}

func (w *world) suspect(a Action) {
	w.faulty = true
	w.net.Suspect(w.id(a.Node), w.id(a.Peer), true)
}

// heal ends all faults of the network.
func (w *world) heal(Action) {
	w.net.ClearFaults()
	for number := 1; number <= maxNodes; number++ {
		w.setPaused(number, false)
	}
	if w.faulty && time.Now().After(w.disturbed) { // a heal does not end the penalty for garbage
		w.disturbed = time.Now()
	}
	w.faulty = false
}

// partition puts the nodes whose bits are set in N on one side, and the rest on
// the other.
func (w *world) partition(a Action) {
	w.faulty = true
	var sides [2][]p2p.NodeID
	for n := 1; n <= maxNodes; n++ {
		side := a.N >> (n - 1) & 1
		sides[side] = append(sides[side], w.id(n))
	}
	w.net.Partition(sides[0], sides[1])
}

func (w *world) slowLink(a Action) {
	w.faulty = true
	c := w.options.Conditions()
	c.MaxDelay += time.Duration(max(a.N, 0)) * time.Millisecond
	c.Bandwidth = 1 << 20
	w.net.SetLink(w.id(a.Node), w.id(a.Peer), c)
}

// slowUplink limits the rate of all that a node sends.
func (w *world) slowUplink(a Action) {
	w.faulty = true
	w.net.SetUplink(w.id(a.Node), max(a.N, 0)*1000/8)
}

func (w *world) lossyLink(a Action) {
	w.faulty = true
	c := w.options.Conditions()
	c.Loss = min(1, float64(max(a.N, 0))/100)
	c.ReplyLoss, c.Duplicate, c.Replay = c.Loss/2, c.Loss, c.Loss
	w.net.SetLink(w.id(a.Node), w.id(a.Peer), c)
}

// penalty is longer than nodes ignore a peer that has sent garbage.
const penalty = time.Minute

// garbage sends random bytes to a node, on all protocols and topics that it serves.
func (w *world) garbage(a Action) {
	w.disturbed = time.Now().Add(penalty) // nodes ignore the sender for a while
	rng := rand.New(rand.NewPCG(w.schedule.Seed, uint64(a.N)))
	noise := make([]byte, max(a.N, 1))
	for i := range noise {
		noise[i] = byte(rng.Uint32())
	}
	var cluster string
	if n, _ := w.peer(a.Peer).running(); n != nil && n.Store().Ring() != nil {
		cluster = n.Store().Ring().Cluster().ID
	}
	noise[0] = byte(a.N % 3) // the versions of formats are small
	for _, protocol := range []string{"push", "hold", "ring", "seen", "sync", "vecs", "fetch", "snapshot", "read", "write/5", "bundle/4", "renew/6", "fill/6", "deliver/6", "watermark"} {
		w.net.Inject(w.id(a.Node), w.id(a.Peer), p2p.InCluster("replica/"+protocol, cluster), noise)
	}
	w.net.Inject(w.id(a.Node), w.id(a.Peer), p2p.InCluster("node/progress", cluster), noise)
	for _, topic := range []string{"ring", "progress", p2p.FloodTopic("changes/6/" + string(w.id(a.Node)))} {
		w.net.InjectGossip(w.id(a.Node), p2p.InCluster(topic, cluster), noise)
	}
}
