package rotation

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"grapevine/node/apitypes"
	"grapevine/node/ops/finding"
	"grapevine/p2p"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/store"
)

// maxSecrets is the maximum length of the history, all of which is tried on a token that is not valid.
const maxSecrets = 500

// Rotate begins to change the cluster secret. Repeating it adds the nodes that have joined since.
// It ends what the operator token has created, apart from the IDs in spare.
func (k *Keeper) Rotate(
	_ context.Context, secret secrets.Secret, replace []secrets.Group, spare ...string,
) (apitypes.Secret, error) {
	view := k.cluster.View()
	if view == nil {
		return apitypes.Secret{}, store.ErrUnavailable
	}
	storing := k.storing()
	if !slices.Contains(storing, k.cluster.Transport.Self()) { // see state.isAfter
		return apitypes.Secret{}, social.Errorf(social.Conflict, "this node stores no data; begin the rotation on one that does")
	}
	peers := k.peers()
	_, err := k.update(func(s state) (state, error) {
		down := slices.IndexFunc(storing, func(id p2p.NodeID) bool { return !k.cluster.Members.Alive(id) })
		switch at := s.index(secret); {
		case at > 0 && slices.ContainsFunc(replace, func(g secrets.Group) bool { return !slices.Contains(s.History[at].Replaces, g) }):
			return s, social.Errorf(social.Conflict, "the rotation to this secret was begun without replacing all of that; once it has finished, rotate to another secret")
		case at > 0 && slices.ContainsFunc(spare, func(id string) bool { return !slices.Contains(s.History[at].Spares, id) }):
			return s, social.Errorf(social.Conflict, "the rotation to this secret was begun without keeping all of that")
		case at == len(s.History)-1 && s.Phase == announced:
			return s.with(listed, peers...), nil
		case at == len(s.History)-1 && at > 0:
			return s, nil
		case at >= 0 || secret == secrets.Secret{}:
			return s, social.InvalidField("secret", "is not new; generate one with `openssl rand -hex 32`")
		case s.Phase != done:
			return s, social.Errorf(social.Conflict, "the secret is already being changed to %s; `grapevine secret` shows what that waits for", s.latest().Secret.ID())
		case down >= 0: // it may be the stolen one
			return s, social.Errorf(social.Conflict, "node %[1]s is down; start it or, if it will never return, run `grapevine forget %[1]s --revoke --secret-file FILE`", storing[down].Short())
		case len(s.History) >= maxSecrets:
			return s, social.Errorf(social.Conflict, "the cluster has reached the limit of %d secrets", maxSecrets)
		}
		next := secrets.Generation{Secret: secret, Since: k.cluster.Now().UTC(), Spares: spare}
		next.Replaces = append(slices.Clip(replace), secrets.OfOperator)
		return state{History: append(slices.Clip(s.History), next), Phase: announced, Revoked: s.Revoked}.with(listed, append(storing, peers...)...), nil
	})
	return k.Status(), err
}

// Revoke bars another node for good. It returns when the reachable members know.
func (k *Keeper) Revoke(ctx context.Context, id p2p.NodeID) error {
	_, _ = k.update(func(s state) (state, error) {
		barred := s
		barred.Revoked = []p2p.NodeID{id}
		return merge(s, barred), nil
	})
	k.Spread(ctx)
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.unsaved != nil {
		return fmt.Errorf("saving the revocation: %w", k.unsaved)
	}
	return nil
}

// Spread returns when the reachable members have this node's state. Run tells the others later.
func (k *Keeper) Spread(ctx context.Context) { k.spread(ctx, map[p2p.NodeID]state{}) }

// Status describes the secrets, without revealing any.
func (k *Keeper) Status() apitypes.Secret {
	s := *k.state.Load()
	set := s.set()
	current := set.History[len(set.History)-1]
	out := apitypes.Secret{ID: current.Secret.ID(), Earlier: []string{}, Revoked: texts(s.Revoked)}
	for _, g := range set.History[:len(set.History)-1] {
		out.Earlier, out.Since = append(out.Earlier, g.Secret.ID()), &current.Since
	}
	for _, id := range s.Revoked {
		if s.Nodes[id] > listed {
			out.ExposedTo = append(out.ExposedTo, string(id))
		}
	}
	if awaited := k.awaited(s); s.Phase != done || len(awaited) > 0 {
		isAlways := func(g secrets.Group) bool { return g == secrets.OfOperator }
		chosen := texts(slices.DeleteFunc(slices.Clone(s.latest().Replaces), isAlways))
		out.Rotation = &apitypes.Rotation{
			To: s.latest().Secret.ID(), Phase: s.Phase.String(), Replaces: chosen,
			Nodes: texts(slices.Sorted(maps.Keys(s.Nodes))), Waiting: texts(awaited),
		}
	}
	return out
}

func texts[T ~string](values []T) []string {
	out := make([]string, len(values))
	for i, v := range values {
		out[i] = string(v)
	}
	return out
}

// Problems returns what the operator must do about the secrets.
func (k *Keeper) Problems() (problems []apitypes.HealthProblem) {
	add := func(f finding.Finding) { problems = append(problems, f.OfNode()) }
	if s := *k.state.Load(); s.Phase != done {
		for _, id := range k.awaited(s) {
			if _, takesPart := s.Nodes[id]; !takesPart {
				add(finding.RotationAwaitsNewNode.Found(
					"the rotation of the secret waits for node %s, which joined after it began", id.Short(),
				).With("NODE", id.Short()))
			} else if !k.cluster.Members.Alive(id) {
				add(finding.RotationAwaitsDownNode.Found(
					"the rotation of the secret waits for node %s, which is down", id.Short(),
				).With("NODE", id.Short()))
			}
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.unsaved != nil {
		add(finding.SecretsUnsaved.Found("the node cannot save the cluster's secrets: %v", k.unsaved))
	}
	if k.outdated != nil {
		add(finding.SecretFileOutdated.Found("the node's secret file still has the old secret: %v", k.outdated))
	}
	return problems
}
