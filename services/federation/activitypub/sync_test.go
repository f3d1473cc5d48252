package activitypub_test

import (
	"fmt"
	"testing"

	"grapevine/services/federation/activitypub"
)

func TestTheDigestIsThatOfTheExampleInTheFEP(t *testing.T) {
	t.Parallel()
	want := activitypub.Sync{
		Collection: "https://example.org/users/1/followers", URL: "https://example.org/users/1/followers_synchronization",
		Digest: "c33f48cd341ef046a206b8a72ec97af65079f9a3a9b90eef79c5920dce45c61f",
	}
	if got := activitypub.SyncDigest([]string{"https://testing.example.org/users/2", "https://testing.example.org/users/1"}); got != want.Digest {
		t.Errorf("the digest is %s", got)
	}
	header := want.Header()
	if got := (activitypub.Request{Header: map[string]string{header.Name: header.Value}}).Sync(); got != want {
		t.Errorf("%s is read as %+v", header.Value, got)
	}
}

func TestAListOfIDsIsReadInEveryFormOfCollection(t *testing.T) {
	t.Parallel()
	for document, want := range map[string]string{
		`{"type":"OrderedCollection","orderedItems":["a",{"id":"b"}]}`:                     "[a b]  true",
		`{"type":"Collection","items":[],"first":null}`:                                    "[]  true",
		`{"type":"Collection","first":"1"}`:                                                "[] 1 true",
		`{"type":"Collection","first":{"id":"1"}}`:                                         "[] 1 true",
		`{"type":"Collection","first":{"type":"CollectionPage","items":["a"],"next":"2"}}`: "[a] 2 true",
		`{"type":"OrderedCollectionPage","orderedItems":[],"first":"1","next":null}`:       "[]  true",
		`{"type":"Person"}`:                 "[]  false",
		`{"type":"Collection","items":[1]}`: "[]  false",
	} {
		if ids, next, err := activitypub.ParseIDs([]byte(document)); fmt.Sprintf("%v %s %t", ids, next, err == nil) != want {
			t.Errorf("%s: got %v, %q, %v", document, ids, next, err)
		}
	}
}
