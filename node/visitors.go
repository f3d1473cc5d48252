package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"slices"
	"sync"

	"grapevine/node/atomicfile"
	"grapevine/p2p"
	"grapevine/services/content/media"
	"grapevine/services/moderation/policy"
	"grapevine/store"
)

const (
	// accessTopic carries changes of the members-only setting, each a policy.Access in JSON.
	accessTopic = "members-only"
	// protoAccess asks a node for the policy.Access that it knows. The reply is empty if it knows none.
	protoAccess = "node/members-only/5"
	// accessPeers is how many nodes are asked at once.
	accessPeers = 8
)

// Policy returns the rules of the community.
func (n *Node) Policy() *policy.Service { return n.policy }

// newSigner returns the signer of media URLs. It needs n.policy.
func (n *Node) newSigner() *media.Signer {
	return &media.Signer{Secrets: n.secrets, Now: n.deps.Now, Required: n.policy.MembersOnly}
}

// accessSharing implements policy.AccessSharing with a file and the other nodes.
type accessSharing struct {
	*Node
	topic p2p.Topic
}

// shareAccess lets n.policy remember the members-only setting, and exchange it with other nodes. It needs n.live.
func (n *Node) shareAccess() (err error) {
	n.recallAccess()
	s := &accessSharing{Node: n}
	n.policy.Sharing = s
	s.topic, err = s.deps.Broadcaster.Join(accessTopic, func(_ p2p.NodeID, message []byte) {
		var a policy.Access
		if json.Unmarshal(message, &a) == nil {
			s.policy.LearnAccess(a)
		}
	})
	if err != nil {
		return fmt.Errorf("members-only topic: %w", err)
	}
	s.parts.add("the members-only topic", s.topic.Close)
	s.deps.Transport.Handle(protoAccess, func(context.Context, p2p.NodeID, []byte) ([]byte, error) {
		if a, known := s.policy.KnownAccess(); known {
			return json.Marshal(a)
		}
		return nil, nil
	})
	return nil
}

// recallAccess loads the setting that the node knew when it stopped.
func (n *Node) recallAccess() {
	if n.deps.AccessFile == "" {
		return
	}
	var a policy.Access
	saved, err := os.ReadFile(n.deps.AccessFile)
	if err == nil {
		err = json.Unmarshal(saved, &a)
	}
	if err == nil {
		n.policy.LearnAccess(a)
	} else if !errors.Is(err, fs.ErrNotExist) {
		n.log.Warn("could not load the members-only setting; visitors are refused until it is read from the cluster", "error", err)
	}
}

// Changed implements policy.AccessSharing.
func (s *accessSharing) Changed(a policy.Access) {
	if a.MembersOnly {
		s.live.RecheckVisitors()
	}
	if s.deps.AccessFile == "" {
		return
	}
	saved, _ := json.Marshal(a) // a flag and a number always encode
	if err := atomicfile.Write(s.deps.AccessFile, saved); err != nil {
		_ = os.Remove(s.deps.AccessFile) // an outdated value is worse than none
		s.log.Warn("could not save the members-only setting", "error", err)
	}
}

// Announce implements policy.AccessSharing.
func (s *accessSharing) Announce(ctx context.Context, a policy.Access) {
	message, _ := json.Marshal(a) // a flag and a number always encode
	if err := s.topic.Publish(ctx, message); err != nil {
		s.log.Debug("could not announce the members-only setting to other nodes", "error", err)
	}
}

// Ask implements policy.AccessSharing.
func (s *accessSharing) Ask(ctx context.Context) []policy.Access {
	var peers []p2p.NodeID
	for _, m := range s.deps.Members.Members() {
		if m.Alive && m.ID != s.ID() {
			peers = append(peers, m.ID)
		}
	}
	rand.Shuffle(len(peers), func(i, j int) { peers[i], peers[j] = peers[j], peers[i] })
	return s.ask(ctx, peers[:min(len(peers), accessPeers)])
}

// AskOwners implements policy.AccessSharing.
func (s *accessSharing) AskOwners(ctx context.Context, slot store.Slot) ([]policy.Access, bool) {
	r := s.store.Ring()
	owners := r.Owners(r.PartitionOf(slot))
	answers := s.ask(ctx, owners)
	if slices.Contains(owners, s.ID()) {
		return nil, len(answers) == len(owners)
	}
	return answers, len(answers) == len(owners)
}

func (s *accessSharing) ask(ctx context.Context, peers []p2p.NodeID) (answers []policy.Access) {
	var mu sync.Mutex
	var calls sync.WaitGroup
	for _, id := range peers {
		calls.Go(func() {
			var a policy.Access
			if reply, err := s.deps.Transport.Call(ctx, id, protoAccess, nil); err == nil && json.Unmarshal(reply, &a) == nil {
				mu.Lock()
				defer mu.Unlock()
				answers = append(answers, a)
			}
		})
	}
	calls.Wait()
	return answers
}
