package pages

import (
	"net/url"
	"strings"

	"grapevine/node/front/console"
	"grapevine/services/social"
)

// accountRedirects are Mastodon's pages below an account that only the console has.
func accountRedirects() []route {
	return redirects(visitors, [][2]string{
		{"/@{name}/followers", "/followers/@{name}"},
		{"/@{name}/following", "/following/@{name}"},
		{"/@{name}/friends", "/friends/@{name}"},
		{"/@{name}/common", "/user/@{name}/common"},
		{"/@{name}/featured", "/@{name}"},
		{"/@{name}/{id}/favourites", "/post/{id}/likes"},
		{"/@{name}/{id}/reblogs", "/post/{id}/reposts"},
	})
}

// redirectRoutes lead from the paths of Mastodon's web interface, which apps open, to what we have in
// their place. They read nothing, and members need them to log in.
func redirectRoutes() []route {
	return append(redirects(everyone, [][2]string{
		{"/auth/sign_in", "/login"},
		{"/auth/sign_up", "/"},
		{"/auth/password/{rest...}", "/reset"},
		{"/auth/sign_out", "/settings/sessions"},
		{social.ProviderCallback, "/sso{query}"},
		{"/auth/{rest...}", "/settings/account"},
		{"/invite/{code}", "/join#{code}"},
		{"/settings/aliases", "/settings/move"},
		{"/settings/migration", "/settings/move"},
		{"/domain_blocks", "/settings/blocks"},
		{"/oauth/authorized_applications", "/settings/sessions"},
		{"/disputes/{rest...}", "/settings"}, // it begins with the moderators' notices
		{"/statuses_cleanup", "/settings/posting"},
		{"/filters/{id}/{rest...}", "/settings/filters"},
		{"/relationships", "/login/following/me"},
		{"/severed_relationships/{rest...}", "/login/following/me"},
		{"/follow_requests", "/login/followers/me"},
		{"/blocks", "/blocked"},
		{"/mutes", "/muted"},

		{"/invites", "/moderation/joining"},
		{"/admin/invites", "/moderation/joining"},
		{"/admin/settings/registrations", "/moderation/joining"},
		{"/admin/settings/{rest...}", "/moderation/community"},
		{"/admin/rules/{rest...}", "/moderation/community"},
		{"/admin/terms_of_service/{rest...}", "/moderation/community"},
		{"/admin/accounts", "/moderation/user"},
		{"/admin/accounts/{account}/statuses/{id}", "/moderation/post/{id}"},
		{"/admin/accounts/{id}/{rest...}", "/moderation/user/{id}"},
		{"/admin/action_logs", "/moderation/log"},
		{"/admin/announcements/{rest...}", "/moderation/announcements"},
		{"/admin/custom_emojis/{rest...}", "/moderation/emoji"},
		{"/admin/instances/{rest...}", "/moderation/servers"},
		{"/admin/domain_blocks/{rest...}", "/moderation/federation"},
		{"/admin/domain_allows/{rest...}", "/moderation/federation"},
		{"/admin/trends/{rest...}", "/moderation/trends"},
		{"/admin/{rest...}", "/moderation/open"}, // reports, appeals and the dashboard

		{"/getting-started", "/home"},
		{"/public/remote", "/public/all"},
		{"/public/local", "/public"},
		{"/explore/{rest...}", "/search"},
		{"/directory", "/search"},
		{"/authorize_interaction", "/login/search{query}"}, // other servers send a member here to follow or reply
		{"/publish", "/share"},
		{"/notifications/requests/{id}", "/notifications/requests"},
		{"/conversations", "/messages"},
		{"/favourites", "/likes"},
		{"/followed_tags", "/tags"},
		{"/timelines/home", "/home"},
		{"/timelines/public/{rest...}", "/public"},
		{"/timelines/tag/{tag}", "/tags/{tag}"},
		{"/statuses/{id}", "/post/{id}"},
		{"/accounts/{id}", "/user/{id}"},
		{"/users/{name}", "/@{name}"},
		{"/users/{name}/statuses/{id}", "/@{name}/{id}"},
		{"/users/{name}/statuses/{id}/embed", "/@{name}/{id}/embed"},
		{"/embed.js", staticPrefix + "embed.js"},

		{"/about/more", "/about"},
		{"/privacy", privacyPath},
		{termsPath + "/{date}", termsPath},
		{"/manifest", "/manifest.webmanifest"},
		{"/manifest.json", "/manifest.webmanifest"},
	}), newRoute("/web/{rest...}", everyone, withoutPrefix), newRoute("/deck/{rest...}", everyone, withoutPrefix))
}

// redirects returns a route for each pattern and target. A target can have the pattern's wildcards,
// and {query}.
func redirects(who access, table [][2]string) []route {
	all := make([]route, len(table))
	for i, entry := range table {
		all[i] = newRoute(entry[0], who, func(v *visit) error {
			pairs := []string{"{query}", v.query()}
			for name, value := range v.values {
				pairs = append(pairs, "{"+name+"}", url.PathEscape(value))
			}
			return v.redirect(strings.NewReplacer(pairs...).Replace(entry[1]))
		})
	}
	return all
}

// withoutPrefix serves the prefixes under which Mastodon's web app has all its views again.
func withoutPrefix(v *visit) error {
	if route, _ := v.f.match(v.values["rest"]); route == nil && (v.values["rest"] == "" || !console.IsView(v.values["rest"])) {
		return v.redirect("/")
	}
	return v.redirect(v.values["rest"] + v.query())
}

// query returns the request's query with its question mark, or "".
func (v *visit) query() string {
	if query := v.Request.URL.Query(); len(query) > 0 {
		return "?" + query.Encode()
	}
	return ""
}
