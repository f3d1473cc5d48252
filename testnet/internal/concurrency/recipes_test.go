package concurrency_test

// recipes says how the variables of a case are made.
var recipes = map[string]recipe{
	"me":         from("id", `visitor: POST /v1/users {"username":"me$n","password":"$password"}`),
	"other":      from("id", `visitor: POST /v1/users {"username":"other$n","password":"$password"}`),
	"name":       from("username", `GET /v1/users/$me`),
	"other_name": from("username", `GET /v1/users/$other`),
	"login":      from("token", `visitor: POST /v1/sessions {"username":"$name","password":"$password"}`),

	"session":         from("items.0.id", `GET /v1/sessions`),
	"reset_code":      from("code", `admin: POST /v1/moderation/users/$me/reset`),
	"factor":          from("secret", `POST /v1/users/$me/two-factor {"password":"$password"}`),
	"recovery_code":   from("recovery_codes.0", `PUT /v1/users/$me/two-factor {"code":"$totp"}`),
	"application_key": from("id", `operator: POST /v1/cluster/application-keys {"application":"owl","days":1}`),
	"access":          from("items.0.id", `GET /v1/access`),
	"access_key":      from("access_key", `POST /v1/users/$me/keys {}`),

	"backend": from("id", `operator: POST /v1/cluster/application-keys {"application":"app$n","accounts":true}`),
	"runner":  from("user.id", `backend: POST /v1/application/sessions {"external_id":"7","username":"runner$n"}`),

	"app":       from("client_id", `visitor: POST /api/v1/apps {"client_name":"Owl","redirect_uris":"owl://back","scopes":"read write"}`),
	"app_token": from("access_token", `visitor: POST /oauth/token {"grant_type":"client_credentials","scope":"read write",$client}`),
	"app_code":  from("code", `visitor: POST /oauth/authorize {"response_type":"code","redirect_uri":"owl://back","username":"$name","password":"$password",$client}`),
	"grant":     from("access_token", `visitor: POST /oauth/token {"grant_type":"password","username":"$name","password":"$password",$client}`),

	"post":      from("id", `POST /v1/posts {"text":"mine"}`),
	"theirs":    from("id", `other: POST /v1/posts {"text":"theirs"}`),
	"quote":     from("id", `other: POST /v1/posts {"text":"look","quote":"$post"}`),
	"poll":      from("id", `other: POST /v1/posts {"text":"which?","poll":{"options":["red","white"],"ends_at":"$tomorrow"}}`),
	"scheduled": from("id", `POST /v1/posts {"text":"later","publish_at":"$tomorrow"}`),
	"upload":    from("id", `POST /v1/media $image`),
	"picture":   from("id", `POST /v1/media $image`),
	"album":     from("id", `POST /v1/posts {"text":"look","media":["$upload","$picture"]}`),

	"list":          from("id", `POST /v1/lists {"title":"friends"}`),
	"filter":        from("id", `POST /v1/filters {"title":"spoilers","contexts":["home"]}`),
	"keyword":       from("id", `POST /api/v2/filters/$filter/keywords {"keyword":"finale","whole_word":false}`),
	"filtered_post": from("id", `POST /api/v2/filters/$filter/statuses {"status_id":"$theirs"}`),
	"featured_tag":  from("0.id", `GET /api/v1/featured_tags`),

	"notification":         from("items.0.id", `other: PUT /v1/posts/$post/like`, `GET /v1/notifications`),
	"mastodon_notice":      from("0.id", `GET /api/v1/notifications`),
	"notification_group":   from("0.group_key", `GET /api/v1/notifications`),
	"notification_request": from("items.0.id", `PATCH /v1/notifications/policy {"for_not_following":"filter"}`, `other: POST /v1/posts {"text":"hello @$name"}`, `GET /v1/notifications/requests`),
	"conversation":         from("items.0.id", `other: POST /v1/posts {"text":"psst","visibility":"direct","to":["$me"]}`, `GET /v1/conversations`),
	"channel":              from("name", `POST /v1/channels {"title":"club"}`),
	"webhook":              from("id", `POST /v1/webhooks {"url":"https://hooks.example/","events":["like"]}`),

	"delivery": from("id", `POST /v1/webhooks/$webhook/test`),

	"job":          from("id", `POST /v1/queues/work/jobs {"payload":1}`),
	"lease":        from("items.0.lease", `GET /v1/jobs/$job`, `POST /v1/queues/work/lease {"seconds":600}`),
	"worker_token": from("id", `POST /v1/queues/work/tokens {}`),

	"announcement":        from("id", `admin: POST /v1/moderation/announcements {"text":"news"}`),
	"invite":              from("code", `admin: POST /v1/moderation/invites {"max_uses":2}`),
	"report":              from("id", `POST /v1/reports {"user":"$other","reason":"spam"}`),
	"warning":             from("id", `admin: POST /v1/moderation/actions {"action":"warn","user":"$me","reason":"be kind"}`),
	"reply":               from("id", `other: POST /v1/posts {"text":"no","reply_to":"$post"}`),
	"ip_block":            from("id", `admin: POST /api/v1/admin/ip_blocks {"ip":"10.9.0.0/16","severity":"sign_up_block"}`),
	"mailbox_block":       from("id", `admin: POST /api/v1/admin/canonical_email_blocks {"email":"a$n@spam.example"}`),
	"mail_domain_block":   from("id", `admin: POST /api/v1/admin/email_domain_blocks {"domain":"d$n.example"}`),
	"staff_note":          from("items.0.id", `admin: GET /v1/moderation/users/$other/notes`),
	"held":                from("id", `POST /v1/posts {"text":"dubious"}`),
	"notice":              from("notices.0.id", `GET /v1/users/$me`),
	"latest_invite":       from("items.0.code", `admin: GET /v1/moderation/invites`),
	"latest_announcement": from("items.0.id", `GET /v1/announcements`),
	"word_rule":           from("items.0.id", `admin: GET /v1/moderation/filters`),
	"trend_rule":          from("items.0.id", `admin: GET /v1/moderation/trends`),
	"domain_block":        from("id", `admin: POST /api/v1/admin/domain_blocks {"domain":"d$n.example"}`),
	"domain_allow":        from("id", `admin: POST /api/v1/admin/domain_allows {"domain":"d$n.example"}`),
}
