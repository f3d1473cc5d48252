// Package dataset reads or generates the data that the testnet loads: users, follows and posts. The
// result depends on the file and the arguments alone, so that a resumed load and a later
// check see the same data.
package dataset

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/zeebo/xxh3"
)

// User is an account to create.
type User struct {
	Username    string `json:"username"`
	DisplayName string `json:"display_name,omitempty"`
	Bio         string `json:"bio,omitempty"`
}

// Follow says that one user follows another, both by their index in Users.
type Follow struct{ From, To int }

// NoReply is the ReplyTo of a post that is not a reply.
const NoReply = -1

// Post is a post to create. Author is an index in Users; ReplyTo is the index of an
// earlier post, or NoReply.
type Post struct {
	Author  int
	Text    string
	ReplyTo int
	Age     time.Duration `json:",omitempty"` // at the time of a bulk import
}

// Like says that a user likes a post, both by their index.
type Like struct{ User, Post int }

// Dataset is a set of users, follows and posts to load. Follows are loaded before Posts.
type Dataset struct {
	Kind    string        // names the format, and the journal of the load
	Source  string        // absolute path of the file; empty for the sample data
	Limit   int           // maximum number of posts that were read; 0 means all
	Age     time.Duration // of the accounts, at the time of a bulk import
	Users   []User
	Follows []Follow
	Posts   []Post
	Likes   []Like // only a bulk import loads them
}

// Fingerprint returns a hash of the content.
func (d *Dataset) Fingerprint() (string, error) {
	h := xxh3.New()
	if err := json.NewEncoder(h).Encode([]any{d.Users, d.Follows, d.Posts}); err != nil {
		return "", fmt.Errorf("fingerprint %s: %w", d.Kind, err)
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}

// Password returns the password of a user of the dataset. It contains the kind, so that a login
// fails if the account belongs to another dataset.
func (d *Dataset) Password(user int) string { return Password(d.Kind, d.Users[user].Username) }

// Password is Dataset.Password for a kind of dataset and a username.
func Password(kind, username string) string { return "testnet-" + kind + "-" + username }

// formats are the file formats that Open knows.
var formats = []struct {
	file string
	read func(path string, limit int, reserved func(string) bool) (*Dataset, error)
}{
	{"edges.txt", readEdges},
	{"posts.ndjson", readPosts},
}

// Open reads the datasets at path: a known file, or a directory with such files. It reads
// at most limit posts; 0 means all. No user gets a username for which reserved returns
// true.
func Open(path string, limit int, reserved func(string) bool) ([]*Dataset, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	info, err := os.Stat(path)
	if err != nil {
		return nil, fmt.Errorf("dataset: %w", err)
	}
	var sets []*Dataset
	for _, f := range formats {
		file := path
		if info.IsDir() {
			file = filepath.Join(path, f.file)
		} else if filepath.Base(path) != f.file {
			continue
		}
		d, err := f.read(file, limit, reserved)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("dataset %s: %w", file, err)
		}
		d.Source, d.Limit = file, limit
		sets = append(sets, d)
	}
	if len(sets) == 0 {
		return nil, fmt.Errorf("dataset: found neither edges.txt nor posts.ndjson at %s", path)
	}
	return sets, nil
}
