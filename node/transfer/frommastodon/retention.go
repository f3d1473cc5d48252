package frommastodon

import (
	"cmp"
	"fmt"
	"strconv"

	"grapevine/services/social"
)

// Most posts of an old server are other servers', which nobody here has touched. Those that services/federation would let expire are not copied.

// chooseRetention takes the community's period if it has one, and otherwise Mastodon's. It counts from the first run, so that all runs agree.
func (m *Migration) chooseRetention(ofCommunity int) {
	days, _ := strconv.Atoi(fmt.Sprint(fromYAML(m.site["content_cache_retention_period"])))
	m.remoteDays = cmp.Or(ofCommunity, min(max(days, 0), 36500))
	m.source.cutoff = m.began.AddDate(0, 0, -cmp.Or(m.remoteDays, social.DefaultRemoteDays))
}

const expired = "of other servers that are older than `grapevine community set --remote-days`, and concern no member"

// wantedJoin adds the table wanted, which has the post s if something that comes refers to it.
const wantedJoin = ` left join (select distinct id from (
		select status_id from favourites union all select status_id from bookmarks
		union all select status_id from polls where id in (select poll_id from poll_votes)
		union all select status_id from mentions m where {{member "m.account_id"}}
		union all select status_id from status_pins where account_id in (select target_account_id from follows)
		union all select reblog_of_id from statuses r where deleted_at is null and ({{recent "r"}} or {{member "r.account_id"}})
		union all select in_reply_to_id from statuses r where deleted_at is null and ({{recent "r"}} or {{member "r.account_id"}})
		union all select activity_id from notifications where activity_type = 'Status'
		union all select unnest(status_ids) from reports where action_taken_at is null
		{{if has "quotes"}} union all select quoted_status_id from quotes q where {{recent "q"}} or {{member "q.account_id"}}
			union all select status_id from quotes q where {{member "q.quoted_account_id"}} {{end}}
		union all {{hasCopies}}
	) referred (id) where {{chunk "id"}}) wanted on wanted.id = s.id `

// isKept is the condition for the post s by a, which may answer one by pa. It needs wantedJoin.
const isKept = `(a.domain is null or {{recent "s"}} or wanted.id is not null or pa.id is not null and pa.domain is null)`

// isKeptRepost is the condition for the repost r by a, of a post by sa.
const isKeptRepost = `(a.domain is null or sa.domain is null or {{recent "r"}})`
