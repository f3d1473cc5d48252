package mastodon

// nodeInfoRoutes adds NodeInfo, from which apps learn what software a server runs.
func (f *Front) nodeInfoRoutes() {
	versions := []string{"2.0", "2.1"}
	f.handle("GET /.well-known/nodeinfo", anyone, "", func(c *call) (any, error) {
		var links []object
		for _, v := range versions {
			links = append(links, object{"rel": "http://nodeinfo.diaspora.software/ns/schema/" + v, "href": c.base + "/nodeinfo/" + v})
		}
		return object{"links": links}, nil
	})
	for _, v := range versions {
		serve := withCommunity(func(c *call, about community) (any, error) { return c.nodeInfo(v, about), nil })
		f.handle("GET /nodeinfo/"+v, anyone, "", serve)
		f.handle("GET /nodeinfo/"+v+".json", anyone, "", serve)
	}
}

func (c *call) nodeInfo(version string, about community) object {
	totals := c.f.Census.Totals(c.ctx)
	protocols := []string{}
	if c.f.Federation.On(c.ctx) {
		protocols = []string{"activitypub"}
	}
	return object{
		"version": version, "software": object{"name": "grapevine", "version": c.f.release()},
		"protocols": protocols, "services": object{"inbound": none{}, "outbound": none{}},
		"openRegistrations": about.open(),
		"usage":             object{"users": object{"total": totals.Users, "activeMonth": totals.Active}, "localPosts": totals.Posts},
		"metadata": object{
			"nodeName": about.Name, "nodeDescription": about.summary(),
			"upstream": object{"name": "mastodon", "version": mastodonVersion}, // tells libraries such as megalodon which API to use
		},
	}
}
