package users_test

import (
	"errors"
	"testing"

	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/services/users"
)

func TestProtectionsThatAnOlderNodeWouldIgnoreWaitForTheUpgrade(t *testing.T) {
	t.Parallel()
	s, err := users.New(users.Config{Rows: servicetest.New(nil), HashCost: cheap, HasOlderNode: func() bool { return true }})
	if err != nil {
		t.Fatal(err)
	}
	session, err := s.Create(t.Context(), social.NewUser{Username: "ada", Password: "a long password"})
	if err != nil {
		t.Fatal(err)
	}
	ada, on := social.Identity{User: session.User.ID}, new(true)
	for _, patch := range []social.UserPatch{{Undiscoverable: on}, {Unindexed: on}, {PrivateFollows: on}} {
		if _, err := s.Update(t.Context(), ada, ada.User, patch); !errors.Is(err, social.ErrUpgrading) {
			t.Errorf("%+v: %v", patch, err)
		}
	}
	if u, err := s.Update(t.Context(), ada, ada.User, social.UserPatch{Bot: on, Unsearchable: on, PrivateFollows: new(false)}); err != nil || !u.Bot {
		t.Errorf("%+v, %v", u, err)
	}
}
