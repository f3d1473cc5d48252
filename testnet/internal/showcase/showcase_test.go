package showcase

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/ops/loadgen"
	"grapevine/services/social"
	"grapevine/testnet/internal/check"
	"grapevine/testnet/internal/load"
	"grapevine/testnet/internal/nodetest"
	"grapevine/testnet/internal/sample"
	"grapevine/testnet/testenv"
)

type quiet struct{}

func (quiet) Add(int) {}
func (quiet) Done()   {}

// fill loads the village and the showcase, and returns the configuration of a check.
func fill(t *testing.T, dir string, nodes *loadgen.Nodes) check.Config {
	t.Helper()
	village, token := testenv.Must(sample.Load()), config.Secret{1}.OperatorToken()
	journal := testenv.Must(load.OpenJournal(dir, village))
	defer journal.Close()
	testenv.Must(load.Run(t.Context(), load.Config{
		Nodes: nodes, Journal: journal, Data: village, Workers: 4, Meter: func(string, int) load.Meter { return quiet{} },
	}))
	done, _, err := load.ReadJournal(dir, sample.Kind)
	if err == nil {
		err = Add(t.Context(), nodes, token, village, done)
	}
	if err != nil {
		t.Fatal(err)
	}
	isGuest := func(_, name string) bool { return name == sample.Visitor }
	return check.Config{
		Nodes: nodes, Data: testenv.Must(check.NewData([]check.Load{{Data: village, Done: done}}, isGuest)),
		Operator: token, Timeout: 10 * time.Second, Workers: 4,
		Meter: func(int) load.Meter { return quiet{} }, Waiting: func(int) {},
	}
}

func TestTheShowcaseIsOnTheFirstPagesAndPassesTheCheck(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		c := nodetest.New(t, 1)
		defer c.Close()
		ctx, nodes := t.Context(), c.Connect(2)
		if report := testenv.Must(check.Run(ctx, fill(t, dir, nodes))); !report.OK() {
			t.Errorf("the check fails: %+v", report)
		}
		time.Sleep(time.Minute) // in virtual time, for fan-out
		as := func(name string) *client.Client {
			return testenv.Must(load.LogIn(ctx, nodes, name, sample.Password(name))).As(nodes.All()[0].Client)
		}
		visitor, admin := as(sample.Visitor), as(Admin)
		want := func(what, want string, got ...any) {
			t.Helper()
			if fmt.Sprintln(got...) != want+"\n" {
				t.Errorf("%s: got %v, want %s", what, got, want)
			}
		}

		home := testenv.Must(visitor.Home(ctx, client.PageRequest{})).Items
		want("a thread", "true true", home[0].ReplyTo == home[1].ID, home[1].ReplyTo == home[2].ID)
		want("described pictures", "2 true", len(home[3].Media), home[3].Media[0].Description != "")
		want("an open poll", "4 true", home[4].Poll.Voters, home[4].Poll.EndsAt.After(time.Now()))
		var kinds []social.NotificationKind
		for _, n := range testenv.Must(visitor.Notifications(ctx, client.PageRequest{}, client.NotificationOptions{})).Items {
			kinds = append(kinds, n.Kind)
		}
		slices.Sort(kinds)
		want("notifications", "[follow mention]", kinds)
		for _, name := range []string{"magda", Admin} {
			want("the mark of "+name, "Sample data", (*testenv.Must(visitor.Account(ctx, "@"+name)).Fields)[0].Name)
		}

		want("the role", "admin", testenv.Must(admin.Account(ctx, client.Me)).Role)
		reports := testenv.Must(admin.Reports(ctx, social.ReportOpen, client.PageRequest{})).Items
		want("a report", "1 "+spammer, len(reports), reports[0].Username)
	})
}
