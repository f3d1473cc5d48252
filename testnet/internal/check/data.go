package check

import (
	"cmp"
	"fmt"
	"slices"

	"grapevine/services/social"
	"grapevine/testnet/internal/dataset"
	"grapevine/testnet/internal/load"
	"grapevine/testnet/internal/model"
)

// Load is a dataset with the journal of its load.
type Load struct {
	Data *dataset.Dataset
	Done load.Done
}

// Data is what was loaded into a testnet: the users, and the model of all answers.
type Data struct {
	model *model.Model
	users map[string]*user // by id, without guests
	names map[string]bool  // of all users
}

// NewData returns the data of complete loads. guest reports whether a user, given by
// dataset kind and username, is for manual experiments: nothing is expected of such an
// account, nor of one that signed up by hand, and they may follow anybody.
func NewData(loads []Load, guest func(kind, username string) bool) (*Data, error) {
	d := &Data{model: model.New(), users: map[string]*user{}, names: map[string]bool{}}
	d.model.PageSize = social.MaxPage
	guests := map[string]bool{}
	d.model.Guest = func(id, name string) bool {
		// A second account with the name of a loaded one is a fault, not a guest.
		return guests[id] || d.users[id] == nil && !d.names[name]
	}
	for _, l := range loads {
		if err := l.complete(); err != nil {
			return nil, fmt.Errorf("check %s: %w", l.Data.Kind, err)
		}
		for i, u := range l.Data.Users {
			account := l.Done.Users[i]
			if d.users[account.ID] != nil {
				return nil, fmt.Errorf("check %s: @%s was given the id of another user, %s", l.Data.Kind, u.Username, account.ID)
			}
			d.names[u.Username] = true
			d.model.SignUp(social.User{ID: account.ID, Username: u.Username})
			if guests[account.ID] = guest(l.Data.Kind, u.Username); !guests[account.ID] {
				d.users[account.ID] = &user{id: account.ID, name: u.Username, password: l.Data.Password(i), account: account}
			}
		}
		for _, f := range l.Data.Follows {
			d.model.Follow(l.Done.Users[f.From].ID, l.Done.Users[f.To].ID)
		}
		for i, p := range l.Data.Posts {
			if id, ok := l.Done.Posts[i]; ok {
				post := social.Post{ID: id, Author: l.Done.Users[p.Author].ID, Text: p.Text, Visibility: social.Public}
				post.ReplyTo = l.Done.Posts[p.ReplyTo] // empty if the parent was rejected
				d.model.Post(post)
			}
		}
	}
	return d, nil
}

func (d *Data) sorted() []*user {
	var users []*user
	for _, u := range d.users {
		users = append(users, u)
	}
	slices.SortFunc(users, func(a, b *user) int { return cmp.Compare(a.id, b.id) })
	return users
}

// complete returns an error if the load was interrupted, since the outcome of its last
// requests is unknown, or if the dataset has changed since.
func (l Load) complete() error {
	sum, err := l.Data.Fingerprint()
	if err != nil {
		return err
	}
	if sum != l.Done.Fingerprint {
		return fmt.Errorf("%s has changed since it was loaded", l.Data.Source)
	}
	missing := len(l.Data.Users) - len(l.Done.Users) + len(l.Data.Posts) - len(l.Done.Posts) - len(l.Done.Refused)
	for first := 0; first < len(l.Data.Follows); first += load.FollowChunk {
		if !l.Done.Follows[first] {
			missing++
		}
	}
	if missing > 0 {
		return fmt.Errorf("the load was interrupted; finish it with: testnet load %s", l.Data.Source)
	}
	return nil
}
