package transfer_test

import (
	"bytes"
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestACommunityWithoutAPublicURLKnowsItsOwnCSVFilesFromOthers(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(s *simcluster.Simulation) {
		ctx, ada, bob := s.T.Context(), s.As("ada", 0), s.As("bob", 1)
		s.Join("eve")
		s.Equal("1", testenv.Must(ada.Import(ctx, client.Me, "blocks", strings.NewReader("eve\n"))).Blocks)
		var file bytes.Buffer
		s.Succeeds(ada.Export(ctx, client.Me, "blocks", &file))
		ofAnother := strings.Replace(file.String(), "@", "@0", 1)
		s.Equal("1", testenv.Must(bob.Import(ctx, client.Me, "blocks", strings.NewReader(ofAnother))).FailedRows)
		s.Equal("1", testenv.Must(bob.Import(ctx, client.Me, "blocks", &file)).Blocks)
	})
}
