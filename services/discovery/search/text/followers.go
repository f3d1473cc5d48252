package text

// Followers-only posts are indexed separately from public posts and from those of other authors:
// their fields have different names, and their terms begin with the author's id. So a search reads
// nothing from a post that its viewer may not see: no posting, no prefix expansion and no count.

// followersPrefix is the prefix of the field names of followers-only posts.
const followersPrefix = "f"

// allMembers takes the place of the author for public posts that are local-only, so that they form one part.
const allMembers = "members"

func followersOnlyFields(fields []Field, author string) {
	for i := range fields {
		for j := range fields[i].Terms {
			t := &fields[i].Terms[j]
			*t = newTerm(followersOnlyTerm(author, fields[i].Name, t.Text), t.At)
		}
		fields[i].Name = followersPrefix + fields[i].Name
	}
}

// authorSuffixLen is the number of random characters at the end of an id. They suffice to
// distinguish authors, and let most lookups of authors without such posts end early.
const authorSuffixLen = 13

func followersOnlyTerm(author, field, term string) string {
	if field == fieldAuthor && term == author {
		term = ""
	}
	return author[max(0, len(author)-authorSuffixLen):] + "\x00" + term
}

// forFollowers is the part of an index that holds one author's followers-only posts. It is searched
// like the public part.
type forFollowers struct {
	Snapshot
	author string
}

func (f forFollowers) Postings(field, term string) Postings {
	return f.Snapshot.Postings(followersPrefix+field, followersOnlyTerm(f.author, field, term))
}

func (f forFollowers) Terms(field, prefix string, visit func(string, Postings) bool) {
	own := len(followersOnlyTerm(f.author, field, ""))
	f.Snapshot.Terms(followersPrefix+field, followersOnlyTerm(f.author, field, prefix), func(term string, list Postings) bool {
		return visit(term[own:], list)
	})
}
