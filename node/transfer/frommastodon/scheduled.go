package frommastodon

import (
	"cmp"
	"strings"
	"time"
	"unicode/utf8"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
	"grapevine/store"
)

// What takes effect by itself later.

func scheduledTable() table {
	referred := func(alias, param string) string {
		return `left join statuses ` + alias + ` on ` + alias + `.id = substring(r.params->>'` + param + `' from '^\d{1,18}$')::bigint
			left join accounts ` + alias + `a on ` + alias + `a.id = ` + alias + `.account_id `
	}
	t := ownedTable("scheduled posts", "scheduled_statuses", `, r.scheduled_at, r.params, {{post "p" "pa"}} as parent, {{post "q" "qa"}} as quoted, media.all as media,
			u.disabled or a.memorial as frozen, a.locked, {{column "p" "statuses" "local_only" "false"}} or {{column "q" "statuses" "local_only" "false"}} as inherits_local_only, `+preferenceColumns,
		referred("p", "in_reply_to_id")+referred("q", "quoted_status_id")+`left join (select scheduled_status_id, json_agg(`+mediaColumn+` order by m.id) as all
			from media_attachments m where {{chunk "scheduled_status_id"}} group by 1) media on media.scheduled_status_id = r.id
			left join users u on u.account_id = a.id`+preferenceJoin, (*Migration).scheduled)
	t.isLive = true
	return t
}

type scheduled struct {
	owned
	storedPreferences
	Frozen, Locked    bool
	InheritsLocalOnly bool `json:"inherits_local_only"`

	At             stamp `json:"scheduled_at"`
	Parent, Quoted postRef
	Media          []attachment
	Params         struct {
		Text                 loose
		Visibility, Language string
		Format               string `json:"content_type"`
		Warning              loose  `json:"spoiler_text"`
		Sensitive            loose
		LocalOnly            loose       `json:"local_only"`
		QuotePolicy          *int        `json:"quote_approval_policy"`
		MediaOrder           flat[loose] `json:"media_ids"`
		Poll                 *struct {
			Options    flat[string]
			Multiple   loose
			HideTotals loose `json:"hide_totals"`
			Seconds    loose `json:"expires_in"`
		}
	}
}

// isLocalOnly reports whether glitch-soc or Hometown might publish a post as local-only. Each has an emoji for apps that lack the option.
func (m *Migration) isLocalOnly(in scheduled) bool {
	p := in.Params
	hasEmoji := strings.Contains(string(p.Text), ":local_only:") || strings.HasSuffix(strings.TrimRight(string(p.Text), "\ufe0f \r\n"), "👁")
	return p.LocalOnly.isTrue() || p.LocalOnly == "" && in.preferences().isLocalOnly() || in.InheritsLocalOnly || hasEmoji && m.source.has("statuses.local_only")
}

func (m *Migration) scheduled(in scheduled, r *record) error {
	if in.Frozen {
		return leftOut("of accounts that are frozen or memorials")
	}
	user, p := in.Account.id(), in.Params
	if p.Text == "" && p.Poll == nil && len(in.Media) == 0 {
		return leftOut("that are empty")
	}
	n := social.NewPost{
		Text: string(p.Text), ContentWarning: string(p.Warning), Sensitive: p.Sensitive.isTrue(), Visibility: visibilityNamed(p.Visibility), ReplyTo: in.Parent.id(), Quote: in.Quoted.id(),
		ToMentions: p.Visibility == "" || p.Visibility == "private", Host: m.cfg.Env.Domain,
	}
	if isFormatted(p.Format) {
		plain := social.Post{Text: n.Text}
		m.format(&plain, p.Format, nil)
		n.Text = plain.Text
		r.note("scheduled posts in Markdown or HTML become plain text")
	}
	if utf8.RuneCountInString(n.Text) > social.MaxText || p.Poll != nil && len(p.Poll.Options) > social.MaxOptions || len(in.Media) > social.MaxPictures {
		r.note("scheduled posts that are beyond the limits here will fail, unless their authors write them again")
	}
	// Mastodon applies the author's defaults when it publishes a post, and we when it is scheduled.
	chosen := in.preferences()
	n.Visibility, n.QuotePolicy = cmp.Or(n.Visibility, chosen.visibility(in.Locked)), chosen.quotePolicy()
	n.Sensitive = n.Sensitive || p.Sensitive == "" && isOn(chosen["default_sensitive"])
	n.LocalOnly = m.isLocalOnly(in)
	if n.Language, _ = social.ParseLanguage(p.Language); p.QuotePolicy != nil {
		n.QuotePolicy = quotePolicyOf(*p.QuotePolicy)
	}
	if p.Poll != nil {
		open := time.Duration(p.Poll.Seconds.number()) * time.Second
		n.Poll = &social.NewPoll{Options: p.Poll.Options, Multiple: p.Poll.Multiple.isTrue(), HideTotals: p.Poll.HideTotals.isTrue(), Duration: open, EndsAt: in.At.Add(open)}
	}
	var order []int64
	for _, number := range p.MediaOrder {
		order = append(order, oldids.Number(string(number)))
	}
	id, attached := r.idWith(user, stamp{Time: m.began}), record{}
	for i, a := range ordered(in.Media, order) {
		n.Media = append(n.Media, attached.addUpload(user, "", a).ID)
		hold := schema.HoldFile(n.Media[i], user, id)
		attached.files[i].Fields, attached.Rows = hold.Fields, append(attached.Rows, hold)
	}
	job := schema.JobRecord{
		ID: id, Queue: social.PostsQueue, Payload: schema.Document(schema.PendingPost(n)), MaxAttempts: social.DefaultJobAttempts,
		JobStatus: schema.JobStatus{State: social.JobWaiting, At: cmp.Or(in.At.Time, m.began)},
	}
	r.own(schema.NewJob(user, job), store.Mutation{Key: job.Place().Key(user, job.Queue), Op: store.Put})
	r.add(append(attached.Rows, store.Mutation{Key: schema.Queue(user, job.Queue), Op: store.Put})...)
	r.numbers(schema.ForeignScheduled, id)
	r.files = attached.files
	return nil
}

// uploadTable has the files of posts that are being written. Both sides delete them after a day.
func uploadTable() table {
	const recent = `media_attachments m where status_id is null and scheduled_status_id is null and coalesce(remote_url, '') = '' and file_file_name is not null
		and created_at > {{now}} - interval '20 hours'`
	return table{
		name: "unposted uploads", needs: "media_attachments", keys: recent, skips: orphans, isLive: true,
		query: `select r.id, {{account "a"}} as account, r.media from (select id, account_id, row_to_json(` + mediaColumn + `) as media from ` + recent + `) r
			join accounts a on a.id = r.account_id where {{member "a.id"}} and {{chunk "r.id"}}`,
		build: from(func(_ *Migration, in struct {
			Account accountRef
			Media   attachment
		}, r *record,
		) error {
			r.addUpload(in.Account.id(), "", in.Media)
			return nil
		}),
	}
}

// deletionTable has members' rules for deleting their old posts. An exception that is null applies.
func deletionTable() table {
	const source = "account_statuses_cleanup_policies"
	t := ownedTable("rules for automatic deletion", source, `, json_build_object('days', case when r.enabled then least(ceil(r.min_status_age / 86400.0), 36500) end,
			'delete_pinned', not r.keep_pinned, 'delete_direct', not r.keep_direct, 'delete_liked', not r.keep_self_fav, 'delete_bookmarked', not r.keep_self_bookmark,
			'keep_polls', r.keep_polls is not false, 'keep_media', r.keep_media is not false, 'keep_likes', r.min_favs, 'keep_reposts', r.min_reblogs) as rule`, "",
		func(m *Migration, in struct {
			owned
			Rule social.AutoDelete
		}, r *record,
		) error {
			if in.Rule.Days <= 0 {
				return leftOut("that are turned off")
			}
			user := in.Account.id()
			r.put(schema.AutoDelete(user), schema.Document(in.Rule))
			r.add(schema.Timer{At: m.source.now.Add(time.Hour), Kind: schema.OldPostsDue, Subject: user}.Put()) // by then, the likes that keep a post are counted
			return nil
		})
	t.needs, t.isLive = source+".min_status_age", true
	return t.unique("account_id", "enabled is true", "min_status_age desc")
}
