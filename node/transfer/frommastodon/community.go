package frommastodon

import (
	"cmp"
	"strings"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

func communityTables() []table {
	const published = `case when n.published then coalesce(n.published_at, n.created_at) else n.scheduled_at end as published_at`
	const announcement, parent = `join announcements n on n.id = r.announcement_id`, `, row(n.id, n.created_at) as parent, ` + published
	return []table{
		{
			name: "description of the community", needs: "settings", keys: `(select 1 as id) one`, build: from((*Migration).community),
			query: `select 1 as id, (` + siteSettings + `) as settings, (select json_agg(concat_ws(E'\n\n', text, nullif(hint, '')) order by position) from ` + numberedRules + `) as rules,
					(select row_to_json({{account "a"}}) from accounts a join settings s on s.var = 'site_contact_username' and a.domain is null
						and lower(a.username) = lower(substring(s.value from '\w+')) limit 1) as contact,
					(select row_to_json(row(id, row(file_file_name, file_content_type, file_file_size))) from site_uploads where var = 'thumbnail' and file_file_name is not null limit 1) as picture,
					{{if has "terms_of_services"}} (select text from terms_of_services where published_at is not null order by published_at desc limit 1) {{else}} null {{end}} as terms
				where {{chunk "1::bigint"}}`,
		},
		{
			name: "custom emoji", needs: "custom_emojis", keys: `custom_emojis where domain is null`, skips: orphans,
			excludes: repeats("custom_emojis where domain is null", "shortcode", "disabled is true"), build: from((*Migration).emoji),
			query: `select e.id, e.shortcode, e.disabled, e.visible_in_picker, c.name as category, row(e.image_file_name, e.image_content_type, e.image_file_size) as image
				from custom_emojis e left join custom_emoji_categories c on c.id = e.category_id where e.domain is null and {{chunk "e.id"}}`,
		},
		{
			name: "announcements", needs: "announcements", keys: `announcements`, skips: orphans, build: from((*Migration).announcement),
			query: `select id, created_at, updated_at, text, ` + published + `, starts_at, ends_at, all_day
				from announcements n where {{chunk "id"}}`,
		},
		ownedTable("reactions to announcements", "announcement_reactions", `, r.name`+parent, announcement, func(_ *Migration, in reaction, r *record) error {
			r.put(schema.Reaction(in.announcement(), strings.ReplaceAll(in.Name, "/", ""), in.Account.id()), nil)
			return in.check()
		}).unique("account_id, announcement_id, name"),
		ownedTable("dismissed announcements", "announcement_mutes", parent, announcement, func(_ *Migration, in reaction, r *record) error {
			r.put(schema.AnnouncementRead(in.Account.id(), in.announcement()), nil)
			return in.check()
		}).unique("account_id, announcement_id"),
	}
}

type community struct {
	Settings settings
	Rules    []string
	Contact  accountRef
	Terms    string
	Picture  *struct {
		Number  int64   `json:"f1"`
		Picture picture `json:"f2"`
	}
}

func (m *Migration) community(in community, r *record) error {
	part := func(name string, value any) {
		r.put(schema.CommunityPart(name), schema.Document(map[string]any{name: value}))
	}
	s := in.Settings
	part("name", cmp.Or(s.text("site_title"), m.cfg.Env.handleDomain))
	description := strings.TrimSpace(text.Lines(s.text("site_short_description") + "\n\n" + s.text("site_extended_description")))
	r.shorten("documents of the community", maxText, &description)
	part("description", description)
	part("rules", append([]string{}, in.Rules...))
	part("contact", s.text("site_contact_email"))
	part("contact_user", in.Contact.id())
	for kind, document := range map[social.DocumentKind]string{social.Terms: in.Terms, social.PrivacyPolicy: s.text("site_terms")} {
		if document != "" {
			document = strings.NewReplacer("%{domain}", m.cfg.Env.handleDomain, "%%", "%").Replace(document)
			r.shorten("documents of the community", 2*maxText, &document)
			part("has_"+string(kind), true)
			r.put(schema.CommunityDocument(kind), schema.Document(social.Document{Text: text.Lines(document), UpdatedAt: m.began}))
		}
	}
	if p := in.Picture; p != nil {
		added := r.addPicture(social.Operators, "site_uploads/files", p.Number, p.Picture, false)
		r.put(schema.ProfilePicture(social.Operators, added.ID), nil)
		part("picture", added)
	}
	return nil
}

func (*Migration) emoji(in struct {
	Shortcode, Category string
	Disabled            bool
	Visible             bool `json:"visible_in_picker"`
	Image               picture
}, r *record,
) error {
	if in.Disabled || in.Image.Name == "" {
		return leftOut("that are disabled")
	}
	r.undoWith(store.Mutation{Key: schema.Emoji(in.Shortcode), Op: store.Remove})
	var image record
	url := image.addPicture(social.Operators, "custom_emojis/images", r.number, in.Image, true).URL
	r.add(schema.PutEmoji(social.Emoji{Shortcode: in.Shortcode, URL: url, Category: in.Category, Hidden: !in.Visible})...)
	r.include(image)
	return nil
}

func (*Migration) announcement(in struct {
	Text      string
	Created   stamp `json:"created_at"`
	Updated   stamp `json:"updated_at"`
	Published stamp `json:"published_at"`
	Starts    stamp `json:"starts_at"`
	Ends      stamp `json:"ends_at"`
	AllDay    bool  `json:"all_day"`
}, r *record,
) error {
	if in.Published.IsZero() {
		return leftOut("that are neither published nor scheduled")
	}
	a := social.Announcement{
		ID: r.idWith(social.Operators, in.Created), Text: text.Lines(in.Text), PublishedAt: in.Published.Time, UpdatedAt: in.Updated.Time,
		StartsAt: in.Starts.orNil(), EndsAt: in.Ends.orNil(), AllDay: in.AllDay,
	}
	a.Entities = text.Resolve(text.Entities(a.Text), nil)
	r.put(schema.Announcement(a.ID), nil, schema.AnnouncementField(a))
	r.numbers(schema.ForeignAnnouncement, a.ID)
	return nil
}

// reaction is what a member has done with an announcement.
type reaction struct {
	owned
	Name      string
	Parent    parentRef
	Published stamp `json:"published_at"`
}

func (in reaction) check() error {
	if in.Published.IsZero() {
		return leftOut("that are not published")
	}
	return nil
}

func (in reaction) announcement() string {
	return idWith(social.Operators, in.Parent.Number, in.Parent.Created)
}
