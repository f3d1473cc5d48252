package frommastodon_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"
)

// home is Ada's timeline, newest first.
var home = []string{
	"111008000000000004", "111008000000000003", "111008000000000002", "111008000000000001", directPost, remoteReply, remotePost, pollPost, privatePost, teaPost,
}

// copied is what apps must be told about testdata/community.sql.
var copied = []exchange{
	{"ada", "GET /api/v1/accounts/verify_credentials", "id username source.note source.fields.name avatar url", ada + " Ada Likes tea. Site " + site + facePath + " " + site + "/@Ada"},
	{"ada", "GET /api/v1/accounts/" + ada, "followers_count following_count", "1 3"},
	{"ada", "GET /api/v1/accounts/relationships?id[]=" + bob, "id following showing_reblogs notifying note", bob + " true false true Met at tea."},
	{"ada", "GET /api/v1/blocks", "username", "sso"},
	{"ada", "GET /api/v1/mutes", "username", "keyed"},
	{"bob", "GET /api/v1/follow_requests", "id", "2"},
	{"ada", "GET /api/v1/statuses/" + teaPost, "id uri url favourites_count replies_count pinned", fmt.Sprintf("%s %s/users/Ada/statuses/%[1]s %[2]s/@Ada/%[1]s 2 1 true", teaPost, site)},
	{"ada", "GET /api/v1/statuses/" + teaPost, "media_attachments.id media_attachments.url", "111000900000000000 " + site + cupPath},
	{"ada", "GET /api/v1/statuses/" + teaPost + "/history", "created_at", "2023-09-03T11:34:04.726Z 2023-10-01T00:00:00.000Z"},
	{"ada", "GET /api/v1/statuses/" + teaPost + "/context", "descendants.id descendants.in_reply_to_id descendants.account.id", remoteReply + " " + teaPost + " " + eve},
	{"ada", "GET /api/v1/statuses/" + remotePost, "uri reblogged favourited reblogs_count", "https://far.example/posts/1 true true 1"},
	{"ada", "GET /api/v1/statuses/111009000000000000", "", "404"},
	{"bob", "GET /api/v1/polls/5", "id options.title options.votes_count own_votes expired", "5 Yes No 0 1 1 false"},
	{"ada", "GET /api/v1/timelines/tag/tea", "id", teaPost},
	{"ada", "GET /api/v1/favourites", "id", privatePost + " " + remotePost},
	{"ada", "GET /api/v1/favourites?max_id=4", "id", remotePost},
	{"ada", "GET /api/v1/bookmarks", "id", privatePost},
	{"ada", "GET /api/v1/notifications", "id type", "16 15 12 11 10 9 mention mention favourite follow update status"},
	{"ada", "GET /api/v1/notifications?max_id=14", "id", "12 11 10 9"},
	{"ada", "GET /api/v1/notifications?since_id=15", "id", "16"},
	{"ada", "GET /api/v1/markers?timeline[]=home&timeline[]=notifications", "home.last_read_id home.version notifications.last_read_id", pollPost + " 4 12"},
	{"ada", "GET /api/v1/conversations", "id unread accounts.id last_status.id", "8 true " + bob + " " + directPost},
	{"ada", "GET /api/v1/lists", "id title replies_policy", "4 Friends followed"},
	{"ada", "GET /api/v1/lists/4/accounts", "id", bob},
	{"ada", "GET /api/v2/filters/6", "id title filter_action keywords.id keywords.keyword", "6 Drinks hide 7 coffee"},
	{"ada", "GET /api/v1/followed_tags", "name", "tea"},
	{"ada", "GET /api/v1/scheduled_statuses/3", "id params.text", "3 Later"},
	{"ada", "GET /api/v1/push/subscription", "id alerts.mention alerts.favourite", "9 true false"},
	{"ada", "GET /api/v1/announcements", "id reactions.name reactions.me", "2 cup true"},
	{"ada", "GET /api/v1/featured_tags", "id name", "5 Tea"},
	{"ada", "GET /api/v1/statuses/" + privatePost, "muted", "true"},
	{"ada", "GET /api/v1/statuses/" + remotePost, "media_attachments.id media_attachments.url account.avatar", "111003900000000000 " + site + "/system/cache/media_attachments/files/111/003/900/000/000/000/original/far.png " +
		site + "/system/cache/accounts/avatars/110/000/000/000/000/100/original/eve.png"},
	{"bob", "GET /api/v1/notifications", "id type", "25 22 poll follow_request"},
	{"admin", "GET /api/v1/notifications", "id type report.id", "21 20 admin.sign_up admin.report <nil> 13"},
	{"admin", "GET /api/v1/admin/reports", "id comment category target_account.username", "13 Rude. spam keyed"},
	{"admin", "GET /api/v1/admin/domain_blocks", "id domain severity", "1 bad.example suspend"},
	{"admin", "GET /api/v1/admin/domain_blocks/1", "id domain", "1 bad.example"},
	{visitor, "GET /api/v2/instance", "title rules.text registrations.enabled", "Tea room Be kind. false"},
	{visitor, "GET /api/v1/custom_emojis", "shortcode url", "cup " + site + "/system/custom_emojis/images/000/000/001/original/cup.png"},
	{"ada", "GET /api/v1/accounts/lookup?acct=eve@far.example", "id", eve}, // last, since it fetches the profile anew
}

func TestAppsFindEverythingUnderItsOldID(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		f.takeOver()
		f.answers(copied)
		admin, _ := f.LogIn(0, "admin", password)
		if notes := f.Cluster.Send(0, admin, "GET", "/v1/moderation/users/@keyed/notes", "").Body.String(); !strings.Contains(notes, "Was asked to stop.") {
			t.Errorf("the moderators' notes: %s", notes)
		}
		f.Expect(200, 0, admin, "PATCH", "/v1/users/@admin", map[string]string{"username": "admin", "bio": "Ask me."}, nil) // a name that is reserved here
		f.Equal("7000", len(f.values("ada", "GET /api/v1/statuses/"+teaPost, "media_attachments.description")))
		for _, path := range []string{cupPath, strings.Replace(cupPath, "original", "small", 1), facePath} {
			f.Equal(path, f.ask(visitor, "GET "+path).Body)
		}
		if page := f.ask(visitor, "GET /@Ada/"+teaPost); page.Code != 200 || !strings.Contains(page.Body.String(), "Green") {
			t.Errorf("the post's old page: %d %s", page.Code, page.Body)
		}
		f.answers([]exchange{
			{"bob", `POST /api/v1/statuses {"status": "Yes", "in_reply_to_id": "` + teaPost + `"}`, "in_reply_to_id in_reply_to_account_id", teaPost + " " + ada},
			{"bob", "POST /api/v1/statuses/" + teaPost + "/unfavourite", "id favourited", teaPost + " false"},
			{"ada", `POST /api/v1/polls/5/votes {"choices": [0]}`, "id options.votes_count", "5 1 1"},
			{"ada", `PUT /api/v1/lists/4 {"title": "Kin"}`, "id title", "4 Kin"},
			{"bob", "POST /api/v1/follow_requests/2/authorize", "id followed_by", "2 true"},
		})
		time.Sleep(10 * time.Minute)
		f.answers([]exchange{{"ada", "GET /api/v1/accounts/" + ada + "/statuses?limit=1", "content visibility", "<p>Later</p> unlisted"}})
	})
}

var nextLink = regexp.MustCompile(`max_id=([\w.]+)[^>]*>; rel="next"`)

func TestAnOpenAppPagesAcrossTheSwitchWithoutAGapOrARepeat(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		f.exec("delete from statuses where id = " + repost) // a page has either it or its original
		f.takeOver()
		all := slices.Insert(slices.Clone(home), 0, f.values("admin", `POST /api/v1/statuses {"status": "New"}`, "id"))
		f.Settle()
		const timeline = "GET /api/v1/timelines/home?limit=2&"
		for i, id := range all {
			f.answers([]exchange{
				{"ada", timeline + "max_id=" + id, "id", strings.Join(all[i+1:min(i+3, len(all))], " ")},
				{"ada", timeline + "min_id=" + id, "id", strings.Join(all[max(0, i-2):i], " ")},
				{"ada", timeline + "since_id=" + id, "id", strings.Join(all[:min(i, 2)], " ")},
			})
		}
		f.answers([]exchange{{"ada", timeline + "min_id=111009000000000000", "id", all[0]}}) // a post that was deleted before
		next := nextLink.FindStringSubmatch(f.ask("ada", timeline).Header().Get("Link"))
		f.Equal(fmt.Sprint(all[1:2]), next[1:])
	})
}

func TestListsThatAreSortedDifferentlyHereGoOnInMastodonsOrder(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		// Each list gets c, a, d and b, in this order.
		const each = " from accounts where id between 101 and 104;"
		f.exec(`insert into accounts (id, username) values (101, 'a'), (102, 'b'), (103, 'c'), (104, 'd');
			insert into users (id, account_id, email) select id, id, username || '@mail.example'` + each + `
			create function place(id bigint) returns int return ('{130, 110, 140, 120}'::int[])[id - 100];
			insert into follows (id, account_id, target_account_id) select place(id), id, ` + ada + each + `
			insert into follow_requests (id, account_id, target_account_id) select place(id), id, ` + bob + each + `
			insert into blocks (id, account_id, target_account_id) select place(id), 2, id` + each + `
			insert into mutes (id, account_id, target_account_id) select place(id), 2, id` + each + `
			insert into favourites (id, account_id, status_id) select place(id), id, ` + pollPost + each + `
			insert into statuses (id, account_id, reblog_of_id) select place(id), id, ` + pollPost + each + `
			insert into tags (id, name) select id, username` + each + `
			insert into tag_follows (id, account_id, tag_id) select place(id), 2, id` + each + `
			insert into account_domain_blocks (id, account_id, domain) select place(id), 2, username || '.example'` + each + `
			insert into list_accounts (list_id, account_id) values (4, ` + eve + `), (4, 2)`)
		f.takeOver()
		for _, list := range []exchange{
			{"ada", "accounts/" + ada + "/followers", "username", "a d b eve"},
			{"ada", "accounts/" + ada + "/following", "username", "eve admin bob"},
			{"ada", "statuses/" + pollPost + "/favourited_by", "username", "a d b"},
			{"ada", "statuses/" + pollPost + "/reblogged_by", "username", "a d b"},
			{"bob", "follow_requests", "username", "a d b admin"},
			{"admin", "blocks", "username", "a d b"},
			{"admin", "mutes", "username", "a d b"},
			{"admin", "followed_tags", "name", "a d b"},
			{"admin", "domain_blocks", "name", "a.example d.example b.example"},
		} {
			var pages []string
			for next := []string{"", "140"}; next != nil; {
				request := "GET /api/v1/" + list.request + "?limit=2&max_id=" + next[1]
				pages, next = append(pages, f.values(list.who, request, list.paths)), nextLink.FindStringSubmatch(f.ask(list.who, request).Header().Get("Link"))
			}
			f.Equal(list.request+" "+list.want, list.request, strings.Join(pages, " "))
		}
		f.answers([]exchange{
			{"ada", "GET /api/v1/lists/4/accounts?max_id=" + eve, "username", "bob admin"},
			{"admin", "POST /api/v1/accounts/" + bob + "/block", "blocking", "true"},
			{"admin", "GET /api/v1/blocks?since_id=130", "username", "bob c"},
			{"admin", "GET /api/v1/blocks?min_id=110&limit=2", "username", "a d"},
		})
	})
}

func TestADeletedConversationStaysAwayUntilItGoesOn(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		f.takeOver(copyOnly)
		f.exec("delete from account_conversations")
		f.takeOver()
		f.answers([]exchange{{"ada", "GET /api/v1/conversations", "id", ""}, {"bob", "GET /api/v1/conversations", "id", ""}})
		again := f.values("bob", `POST /api/v1/statuses {"status": "@ada again", "visibility": "direct"}`, "id")
		f.Settle()
		f.answers([]exchange{{"ada", "GET /api/v1/conversations", "last_status.id", again}})
	})
}

func TestTheCountsOfOtherServersArriveAndMembersAddToThem(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		f.exec(`insert into account_stats (account_id, statuses_count, following_count, followers_count) values (` + eve + `, 700, 80, 90);
			insert into polls (id, status_id, options, cached_tallies, voters_count, expires_at) values (6, ` + remotePost + `, '{Yes,No}', '{5,3}', 8, now() + interval '1 day');
			insert into poll_votes (account_id, poll_id, choice) values (` + bob + `, 6, 1);
			update statuses set poll_id = 6 where id = ` + remotePost)
		f.takeOver()
		f.answers([]exchange{
			{"ada", "GET /api/v1/statuses/" + remotePost, "account.statuses_count account.following_count account.followers_count poll.options.votes_count", "700 80 90 5 3"},
			{"ada", `POST /api/v1/polls/6/votes {"choices": [0]}`, "options.votes_count", "6 3"},
		})
	})
}

func TestPostsAreFoundWhereMastodonHadThem(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		f.exec(`update statuses set text = '<a href="https://far.example/tags/tea" rel="tag">#Tea</a>' where id = ` + remotePost + `;
			insert into statuses_tags values (` + remotePost + `, 1);
			insert into status_pins (account_id, status_id, created_at) values (` + ada + `, ` + pollPost + `, '2022-01-01');
			insert into custom_filter_statuses (custom_filter_id, status_id) values (6, ` + privatePost + `);
			update custom_filters set action = 0;
			update statuses set reply = true, in_reply_to_account_id = ` + bob + ` where id in (111008000000000003, 111008000000000004)`) // whose parents are deleted
		f.takeOver()
		f.answers([]exchange{
			{"ada", "GET /api/v1/timelines/tag/tea", "id", remotePost + " " + teaPost},
			{"ada", "GET /api/v1/accounts/" + ada + "/statuses?pinned=true", "id", teaPost + " " + pollPost},
			{"ada", "GET /api/v1/timelines/home", "filtered.status_matches", privatePost},
			{"ada", "GET /api/v2/search?q=" + site + "/@Ada/" + teaPost, "statuses.id", teaPost},
			{visitor, "GET /api/v1/timelines/public?limit=1", "id", "111008000000000003"},
		})
	})
}

func TestMembersLogInAsBefore(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		f.takeOver()
		f.Equal("201 201 401", f.logIn("Ada", password, ""), f.logIn("admin", password, ""), f.logIn("ada", "another password", ""))
		f.Equal("401 401", f.logIn("bob", password, ""), f.logIn("bob", password, "fedcba9876543210"))
		f.Equal("201", f.logIn("bob", password, must(totp.GenerateCode(totpSecret, time.Now()))))
		f.Equal("201 401", f.logIn("bob", password, backupCode), f.logIn("bob", password, backupCode))

		app := fmt.Sprintf(`"client_id": %q, "client_secret": %q`, token("client"), token("secret"))
		f.answers([]exchange{
			{visitor, `POST /oauth/token {"grant_type": "client_credentials", ` + app + `}`, "token_type", "Bearer"},
			{"reader", "GET /api/v1/apps/verify_credentials", "name", "An app"},
			{visitor, `POST /oauth/revoke {"token": "` + token("reader") + `", ` + app + `}`, "", ""},
		})
		f.Settle()
		f.answers([]exchange{{"reader", "GET /api/v1/accounts/verify_credentials", "id", "401"}})

		signUp := func(name, invite string) int {
			return f.Do(0, nil, "POST", "/v1/users", map[string]string{"username": name, "password": password, "invite": invite}, nil)
		}
		f.Equal("403 409 409 201", signUp("new", ""), signUp("ada", "aB3dE5fG"), signUp("gone", "aB3dE5fG"), signUp("new", "aB3dE5fG"))
	})
}

func TestPushSubscriptionsGoOnWithTheOldKey(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		f.takeOver()
		f.Equal("0", len(f.pushes()))
		f.ask("bob", `POST /api/v1/statuses {"status": "@ada hello", "visibility": "public"}`)
		f.Settle()
		if pushed := f.pushes(); len(pushed) != 1 || pushed[0].URL != "https://push.example/ada" || !strings.Contains(fmt.Sprint(pushed[0].Header), vapidKey) {
			t.Errorf("pushed %v", pushed)
		}
	})
}

func TestNothingBecomesMoreOpen(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		f.announces(f.takeOver(), "cannot be decrypted with --env 1 [@keyed]", "before you switch 1 [@sso]", "turned the bell off 2")
		f.answers([]exchange{
			{visitor, "GET /api/v1/accounts/" + bob, "locked discoverable", "true false"},
			{"bob", "GET /api/v1/accounts/verify_credentials", "source.privacy", "private"},
			{"ada", "GET /api/v1/statuses/" + privatePost, "visibility", "private"},
			{"admin", "GET /api/v1/statuses/" + privatePost, "", "404"},
			{server, "GET /users/bob/statuses/" + privatePost, "", "404"},
			{"admin", "GET /api/v1/statuses/" + directPost, "", "404"},
			{"reader", `POST /api/v1/statuses {"status": "Hello"}`, "", "403"},
			{"revoked", "GET /api/v1/accounts/verify_credentials", "", "401"},
			{"expired", "GET /api/v1/accounts/verify_credentials", "", "401"},
			{"spam", `POST /api/v1/statuses {"status": "Hello"}`, "", "401"},
		})
		f.Equal(f.ask("admin", "GET /api/v1/statuses/111007000000000001").Body.String(), f.ask("admin", "GET /api/v1/statuses/"+directPost).Body)
		f.Equal("401 401 401 403", f.logIn("keyed", password, ""), f.logIn("keyed", password, "000000"), f.logIn("sso", password, ""), f.logIn("spam", password, ""))
		f.Equal("[]", f.Remains([]string{token("ada"), token("secret"), totpSecret}))
	})
}

func TestTheSchemaOfTheCurrentReleaseIsRead(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		f.load("mastodon-4.7.sql")
		f.exec(`update users set settings = '{"default_privacy": "public", "interactions.must_be_follower": true}' where id = 3`)
		f.takeOver(copyOnly, oneChunk)
		f.exec("update users set settings = replace(settings, 'public', 'unlisted')") // which must not replace the notification policy
		report := f.takeOver()
		f.Equal("4.7 false", report.Mastodon, strings.Contains(fmt.Sprint(report.Notes), "unknown"))
		f.announces(report, "invitations whose guests would need approval")
		f.answers(copied)
		f.answers([]exchange{
			{server, "GET /ap/users/" + bob, "id publicKey.id", fmt.Sprintf("%s/ap/users/%s %[1]s/ap/users/%[2]s#key-1", site, bob)},
			{"ada", "GET /api/v1/statuses/111008000000000003", "uri quote.quoted_status.id", site + "/ap/users/" + bob + "/statuses/111008000000000003 " + pollPost},
			{"ada", "GET /api/v1/statuses/111008000000000001", "quote", "<nil>"}, // it awaits approval
			{"ada", "GET /api/v1/lists/4", "exclusive", "true"},
			{"ada", "POST /api/v1/statuses/111008000000000002/favourite", "favourites_count", "41"},
			{"bob", "GET /api/v1/accounts/verify_credentials", "source.privacy", "unlisted"},
			{"bob", "GET /api/v2/notifications/policy", "for_not_following for_new_accounts", "drop filter"},
			{"ada", "GET /api/v2/notifications/policy", "for_private_mentions", "filter"},
		})
		f.Equal("401 201", f.logIn("bob", password, ""), f.logIn("bob", password, must(totp.GenerateCode(totpSecret, time.Now()))))
	})
}
