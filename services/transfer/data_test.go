package transfer_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// A float64 would change each number.
const (
	runData   = `{"run":9223372036854775807,"km":5.20,"note":"<3"}`
	otherData = `{"run":18446744073709551615}`
)

func postsOf(s *simcluster.Simulation, ref string) []social.Post {
	s.Converge()
	return testenv.Must(s.As("bob", 0).UserPosts(s.T.Context(), ref, client.PageRequest{})).Items
}

func TestAnArchiveBringsTheDataOfTheProfileAndOfEveryVersionAndScheduledPost(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(s *simcluster.Simulation) {
		ctx, ada, bob := s.T.Context(), s.As("ada", 0), s.As("bob", 0)
		// The archive escapes each of its characters.
		largest := client.Data(`{"a":"` + strings.Repeat("<", social.MaxDataBytes-len(`{"a":""}`)) + `"}`)
		s.Succeeds(ada.UpdateUser(ctx, client.Me, client.UserPatch{Data: &largest}))
		id := testenv.Must(ada.Post(ctx, client.NewPost{Text: "a run", Data: runData})).ID
		s.Succeeds(ada.EditPost(ctx, id, client.PostPatch{Data: new(client.Data(otherData))}))
		s.Succeeds(ada.SchedulePost(ctx, client.NewPost{Text: "later", Data: runData}, time.Now().Add(time.Hour)))
		var archive bytes.Buffer
		s.Succeeds(ada.Export(ctx, client.Me, "", &archive))

		s.Equal("[]", testenv.Must(bob.Import(ctx, client.Me, "", &archive)).Skipped)
		s.Equal(string(largest), testenv.Must(bob.Account(ctx, client.Me)).Data)
		versions := testenv.Must(bob.PostHistory(ctx, postsOf(s, "@bob")[0].ID, client.PageRequest{})).Items
		s.Equal(otherData+" "+runData, versions[0].Data, versions[1].Data)
		s.SkipTime(time.Hour)
		s.Eventually("the scheduled post is published with its data", func() error {
			if latest := postsOf(s, "@bob")[0]; latest.Data != runData {
				return fmt.Errorf("the latest post is %+v", latest)
			}
			return nil
		})
	})
}

func TestAnImportSkipsInvalidDataAndKeepsThatOfTheProfile(t *testing.T) {
	simcluster.WithCommunity(t, 1, func(s *simcluster.Simulation) {
		ctx, bob := s.T.Context(), s.As("bob", 0)
		s.Succeeds(bob.UpdateUser(ctx, client.Me, client.UserPatch{Data: new(client.Data(runData))}))
		at := time.Now().Add(-time.Hour)
		valid, invalid := social.NewID(1, at), social.NewID(2, at)
		archive := fmt.Sprintf(`{"type":"grapevine-export","version":1}
{"type":"profile","bio":"without data"}
{"type":"profile","data":[1]}
{"type":"post","id":%q,"text":"a run","visibility":"public"}
{"type":"post","id":%q,"text":"a run","visibility":"public","data":{"a":"\u0000"}}
{"type":"edit","post":%[1]q,"at":%[3]q,"text":"a run","replaced":{"data":{"a":1,"a":2}}}
`, valid, invalid, time.Now().Format(time.RFC3339))
		var skipped []string
		for _, skip := range testenv.Must(bob.Import(ctx, client.Me, "", strings.NewReader(archive))).Skipped {
			skipped = append(skipped, skip.Type+" "+skip.Reason)
		}
		s.Equal("[profile invalid post invalid edit invalid]", skipped)
		s.Equal("1 "+runData, len(postsOf(s, "@bob")), testenv.Must(bob.Account(ctx, client.Me)).Data)
	})
}

func TestABulkFileHasDataAsAnObjectOrAsTheTextOfOne(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(s *simcluster.Simulation) {
		file := fmt.Sprintf(`{"type":"user","id":1,"username":"grace","data":%s}
{"type":"post","id":1,"author":1,"text":"a run","data":%s}
{"type":"user","id":2,"username":"alan","data":"none"}
{"type":"post","id":2,"author":1,"text":"a run","data":{"a":1,"a":2}}
`, otherData, testenv.Must(json.Marshal(runData)))
		var refused []string
		options := client.BulkOptions{Source: "old"}
		s.Succeeds(s.Operator().Bulk(s.T.Context(), strings.NewReader(file), options, func(l social.BulkLine) {
			refused = append(refused, fmt.Sprint(l.Line, " ", l.Field))
		}))
		s.Equal("[3 data 4 data]", refused)
		s.Equal(runData, postsOf(s, "@grace")[0].Data)
		s.Equal(otherData, testenv.Must(s.As("bob", 0).Account(s.T.Context(), "@grace")).Data)
	})
}
