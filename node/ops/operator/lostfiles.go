package operator

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"grapevine/node/apitypes"
	"grapevine/p2p"
)

// protoLostFiles asks a node for its lost files. The request is empty, and the reply a list of apitypes.LostFile in JSON.
const protoLostFiles = "node/lost-files"

func (s *Service) answerLostFiles(ctx context.Context, _ p2p.NodeID, _ []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout/2) // the rest go without a description
	defer cancel()
	files, err := s.cfg.LostFiles(ctx)
	if err != nil {
		return nil, err
	}
	return json.Marshal(files)
}

// LostFiles returns the lost files that the reachable nodes know of.
func (s *Service) LostFiles(ctx context.Context) apitypes.LostFiles {
	byID := map[string]apitypes.LostFile{}
	for _, a := range askAll[[]apitypes.LostFile](ctx, s, protoLostFiles, nil) {
		for _, f := range a.value {
			f.Blocks = slices.Compact(slices.Sorted(slices.Values(append(f.Blocks, byID[f.ID].Blocks...))))
			byID[f.ID] = f
		}
	}
	out := apitypes.LostFiles{Items: []apitypes.LostFile{}}
	for _, id := range slices.Sorted(maps.Keys(byID)) {
		out.Items = append(out.Items, byID[id])
	}
	return out
}
