package transfer_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func exportOf(s *simcluster.Simulation, name string) string {
	s.T.Helper()
	s.Converge()
	var archive bytes.Buffer
	s.Succeeds(s.As(name, 0).Export(s.T.Context(), client.Me, "", &archive))
	return archive.String()
}

// valuesIn returns some members of each line of a type, sorted.
func valuesIn(s *simcluster.Simulation, archive, kind string, members ...string) (all []string) {
	for line := range strings.Lines(archive) {
		var l map[string]any
		s.Succeeds(json.Unmarshal([]byte(line), &l))
		if l["type"] != kind {
			continue
		}
		var values []string
		for _, member := range members {
			if value, ok := l[member]; ok {
				values = append(values, fmt.Sprint(value))
			}
		}
		all = append(all, strings.Join(values, ": "))
	}
	slices.Sort(all)
	return all
}

func TestAnExportHasTheReportsThatTheMemberWroteAndNothingOfOthers(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(s *simcluster.Simulation) {
		ctx, ada, bob, mia := s.T.Context(), s.As("ada", 0), s.As("bob", 0), s.As("mia", 0)
		report := func(reason, comment string) string {
			post := s.PostText("bob", 0, "SECRET evidence")
			s.Converge()
			return testenv.Must(ada.Report(ctx, social.NewReport{Post: post, Reason: reason, Comment: comment})).ID
		}
		act := func(action social.Act, report, reason string) {
			s.Converge()
			s.Succeeds(mia.Moderate(ctx, social.NewAction{Action: action, Report: report, Reason: reason}))
		}
		act(social.ActAssign, report("spam", "open"), "")
		act(social.ActDismiss, report("rude", "resolved"), "SECRET outcome")
		act(social.ActClassify, report("loud", "classified"), "SECRET class")
		twice := report("my words", "classified twice")
		act(social.ActClassify, twice, "SECRET first class")
		act(social.ActDismiss, twice, "")
		act(social.ActReopen, twice, "")
		act(social.ActClassify, twice, "SECRET second class")
		act(social.ActDismiss, twice, "")
		decided := report("spam", "classified and resolved")
		act(social.ActClassify, decided, "SECRET class")
		act(social.ActDismiss, decided, "")
		s.Succeeds(bob.Report(ctx, social.NewReport{User: "@ada", Reason: "SECRET reason", Comment: "SECRET comment"}))
		warning := s.Moderate(0, social.NewAction{Action: social.ActWarn, User: "@ada"})
		s.Succeeds(ada.Appeal(ctx, client.Appeal{Action: warning.ID, Text: "it was a joke"}))

		archive := exportOf(s, "ada")
		s.Equal("[bob: loud: classified bob: my words: classified twice bob: rude: resolved "+
			"bob: spam: classified and resolved bob: spam: open]",
			valuesIn(s, archive, "report", "username", "reason", "comment"))
		s.Equal("["+warning.ID+": it was a joke]", valuesIn(s, archive, "appeal", "action", "text"))
		for _, hidden := range []string{"SECRET", "mia", testenv.Must(mia.Account(ctx, client.Me)).ID} {
			if strings.Contains(archive, hidden) {
				s.T.Errorf("the export reveals %q:\n%s", hidden, archive)
			}
		}
		done := testenv.Must(mia.Import(ctx, client.Me, "", strings.NewReader(archive)))
		s.Equal("true 2", done.Complete, len(done.Skipped))
		for _, skip := range done.Skipped {
			s.Equal(social.SkipNotImportable, skip.Reason)
		}
	})
}

func TestAnExportHasTheMembersOwnMessagesAndChannelsExceptRemovedOnes(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(s *simcluster.Simulation) {
		ctx, ada, bob := s.T.Context(), s.As("ada", 0), s.As("bob", 0)
		private := testenv.Must(ada.CreateChannel(ctx, client.NewChannel{Title: "The cellar"})).Name
		s.Succeeds(ada.Publish(ctx, client.NewMessage{Channel: private, Message: "psst"}))
		s.Succeeds(ada.Publish(ctx, client.NewMessage{Channel: "news", Message: "frost"}))
		s.Succeeds(bob.Publish(ctx, client.NewMessage{Channel: "news", Message: "not ada's"}))
		rude := testenv.Must(ada.Publish(ctx, client.NewMessage{Channel: "news", Message: "rude"}))
		s.Converge()
		s.Moderate(0, social.NewAction{Action: social.ActRemove, Item: social.Item{Message: rude.ID}})

		archive := exportOf(s, "ada")
		s.Equal("[news: frost "+private+": psst]", valuesIn(s, archive, "channel-message", "channel", "message"))
		s.Equal("["+private+": The cellar]", valuesIn(s, archive, "channel", "name", "title"))
		s.Equal("true", testenv.Must(bob.Import(ctx, client.Me, "", strings.NewReader(archive))).Complete)
		s.Equal("[news: not ada's]", valuesIn(s, exportOf(s, "bob"), "channel-message", "channel", "message"))
	})
}

func TestAnExportFailsWhileThePartitionOfAReportIsUnreachable(t *testing.T) {
	simcluster.Layout{Nodes: 4, Copies: 1}.WithCommunity(t, func(s *simcluster.Simulation) {
		ctx, home, reported := s.T.Context(), s.OwnersOf("ada")[0], "bob"
		for i := 0; s.OwnersOf(reported)[0] == home; i++ {
			reported = fmt.Sprint("guest", i)
			s.Join(reported)
		}
		ada, far := s.As("ada", home), s.OwnersOf(reported)[0]
		s.Succeeds(ada.Report(ctx, social.NewReport{User: "@" + reported, Reason: "spam"}))
		s.Equal("[spam]", valuesIn(s, exportOf(s, "ada"), "report", "reason"))
		s.Crash(far)
		time.Sleep(time.Minute)
		var archive bytes.Buffer
		err := ada.Export(ctx, client.Me, "", &archive)
		if client.StatusOf(err) != http.StatusServiceUnavailable || !strings.Contains(err.Error(), "reports") {
			s.T.Errorf("the export ends with %v, after %s", err, &archive)
		}
	})
}
