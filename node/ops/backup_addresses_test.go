package ops_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store/archive"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// textOfRows returns the keys and values in a plain backup.
func textOfRows(t *testing.T, backup io.Reader) string {
	t.Helper()
	in := testenv.Must(archive.NewReader(backup))
	defer in.Close()
	var text strings.Builder
	for {
		block, err := in.Next()
		if errors.Is(err, io.EOF) {
			return text.String()
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range testenv.Must(archive.Rows(block.Frame)) {
			first, _ := e.Row.First()
			fmt.Fprintln(&text, e.Key.Sort, string(first.Value))
		}
	}
}

func TestABackupHasNoIPAddressOfAMember(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 1, simcluster.LAN, func(s *simcluster.Simulation) {
		ctx := s.T.Context()
		s.Succeeds(s.Operator().ChangeSettings(ctx, social.SettingsPatch{IPDays: new(2)}))
		s.Settle()
		s.SignUp(0, "ada")
		s.Settle()
		ip := testenv.Must(s.Operator().AccountLinks(ctx, "@ada")).IPs[0].IP

		var backup bytes.Buffer
		s.Succeeds(s.Operator().BackUp(ctx, &backup, client.BackupOptions{Unencrypted: true}, nil))
		rows := textOfRows(s.T, &backup)
		s.Equal("true", strings.Contains(rows, "ada"))
		s.Equal("false false", strings.Contains(rows, ip), strings.Contains(rows, schema.AddressID(ip)))
	})
}
