package main

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"image"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"time"

	"grapevine/node/client"
	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
)

func (s *fedifyStory) ok(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// is checks what has to be so already.
func (s *fedifyStory) is(what string, got, want any) {
	s.t.Helper()
	if !matches(got, want) {
		s.t.Fatalf("%s:\n got %v\nwant %v", what, got, want)
	}
}

// becomes waits until an answer matches.
func (s *fedifyStory) becomes(what string, want any, get func() any) {
	s.t.Helper()
	got := get()
	for begun := time.Now(); !matches(got, want) && time.Since(begun) < fedifyPatience; got = get() {
		time.Sleep(10*time.Millisecond + time.Since(begun)/8)
	}
	s.is(what, got, want)
}

// What ada does and sees.

func (s *fedifyStory) post(in client.NewPost) social.Post {
	s.t.Helper()
	in.Key = rand.Text() // the proxy may send it twice
	return must(s.ada.Post(s.t.Context(), in))(s.t)
}

func (s *fedifyStory) uri(p social.Post) string { return s.cluster.origin + "/ap/posts/" + p.ID }

// search searches as an app does, until it finds accounts or posts, and returns their ids.
func (s *fedifyStory) search(query string) (ids array) {
	s.t.Helper()
	s.becomes("the number of results for "+query, 1, func() any {
		r := must(http.NewRequestWithContext(s.t.Context(), "GET", s.cluster.origin+"/api/v2/search?resolve=true&q="+url.QueryEscape(query), nil))(s.t)
		r.Header.Set("Authorization", "Bearer "+s.me.Session.Token)
		reply, err := s.cluster.web.Do(r)
		s.ok(err)
		defer reply.Body.Close()
		var found struct{ Accounts, Statuses []struct{ ID string } }
		s.ok(json.NewDecoder(reply.Body).Decode(&found))
		for _, item := range slices.Concat(found.Accounts, found.Statuses) {
			ids = append(ids, item.ID)
		}
		return len(ids)
	})
	return ids
}

// described returns the JSON of a reply, or the status of its error.
func (s *fedifyStory) described(reply any, err error) (d doc) {
	if err != nil {
		return doc{"status": client.StatusOf(err)}
	}
	s.ok(json.Unmarshal(must(json.Marshal(reply))(s.t), &d))
	return d
}

// shows waits until ada sees a post with some members.
func (s *fedifyStory) shows(id string, want doc) {
	s.t.Helper()
	s.becomes("post "+id, want, func() any { return s.described(s.ada.GetPost(s.t.Context(), id)) })
}

// copyOf waits until ada sees a remote post once, and returns its id.
func (s *fedifyStory) copyOf(author remoteAccount, uri string) (id string) {
	s.t.Helper()
	s.becomes("the number of copies of "+uri, 1, func() any {
		found, _ := s.ada.UserPosts(s.t.Context(), author.id, social.PageRequest{Limit: 10})
		copies := slices.DeleteFunc(found.Items, func(p social.Post) bool { return p.Origin == nil || p.Origin.URI != uri })
		if len(copies) > 0 {
			id = copies[0].ID
		}
		return len(copies)
	})
	return id
}

// relates waits until the follows and follow requests between ada and an account are as given.
func (s *fedifyStory) relates(other remoteAccount, want social.Relation) {
	s.t.Helper()
	follows := func(r social.Relation, err error) any {
		return doc{"following": r.Following, "followed by": r.FollowedBy, "requested": r.FollowRequested, "asked": r.FollowAsked, "error": err}
	}
	s.becomes("ada's relation to "+other.name, follows(want, nil), func() any { return follows(s.ada.Relation(s.t.Context(), s.me.ID, other.id)) })
}

// loadsPicture checks that the cluster serves Fedify's picture at one of its own paths.
func (s *fedifyStory) loadsPicture(path string) {
	s.t.Helper()
	s.becomes("the size of "+path, array{30, 20}, func() any {
		var file bytes.Buffer
		if err := s.ada.LoadMedia(s.t.Context(), path, &file); err != nil {
			return err
		}
		size, _, _ := image.DecodeConfig(&file)
		return array{size.Width, size.Height}
	})
}

func texts(posts social.Page[social.Post], err error) (all array) {
	if err != nil {
		return array{err}
	}
	for _, p := range posts.Items {
		all = append(all, p.Text)
	}
	return all
}

// What Fedify does and sees.

func (s *fedifyStory) run(command string, input doc) any {
	s.t.Helper()
	return s.fedify.run(s.t, command, input)
}

func (s *fedifyStory) newID() string { return s.fedify.origin + "/objects/" + rand.Text() }

// write publishes a post without sending it, and returns its URI. By default it is new and public.
func (s *fedifyStory) write(from remoteAccount, post doc) string {
	s.t.Helper()
	input := doc{"from": from.name, "id": s.newID(), "to": array{activitypub.Public}}
	maps.Copy(input, post)
	s.run("write", input)
	return fmt.Sprint(input["id"])
}

// send delivers an activity to ada, and returns its URI.
func (s *fedifyStory) send(from remoteAccount, kind, object string, more ...doc) string {
	s.t.Helper()
	input := doc{"from": from.name, "recipient": s.adaURI, "type": kind, "object": object}
	for _, members := range more {
		maps.Copy(input, members)
	}
	return fmt.Sprint(s.run("send", input))
}

// shares sends a post of fay's, and returns its URI and its id in the cluster.
func (s *fedifyStory) shares(post doc) (uri, id string) {
	s.t.Helper()
	uri = s.write(s.fay, post)
	s.send(s.fay, "Create", uri)
	return uri, s.copyOf(s.fay, uri)
}

// finds waits until an account finds something at an address or a URL.
func (s *fedifyStory) finds(who remoteAccount, id string, want doc) {
	s.t.Helper()
	s.becomes("what "+who.name+" finds at "+id, want, func() any { return s.run("lookUp", doc{"from": who.name, "id": id}) })
}

// receives waits until Fedify has verified and parsed a further activity that matches, and returns its URI.
func (s *fedifyStory) receives(want doc) (uri string) {
	s.t.Helper()
	s.becomes("the activities that Fedify has received", array{want}, func() any {
		var others array
		for i, activity := range s.run("received", nil).(array) {
			switch {
			case s.expected[i]:
			case matches(activity, want):
				s.expected[i], uri = true, fmt.Sprint(activity.(doc)["id"])
				return array{activity}
			default:
				others = append(others, activity)
			}
		}
		return others
	})
	return uri
}

func created(post doc) doc { return doc{"type": "Create", "object": post} }

func undone(kind, uri string) doc { return doc{"type": "Undo", "object": doc{"type": kind, "id": uri}} }
