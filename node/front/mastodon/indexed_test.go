package mastodon_test

import (
	"encoding/json"
	"testing"
)

func TestIndexedRecordsAreSavedInTheOrderSent(t *testing.T) {
	t.Parallel()
	ada := signUp(t, "ada")
	fields := json.RawMessage(`{"420":{"name":"a","value":"1"},"69":{"name":"b","value":"2"},"1312":{"name":"c","value":"3"}}`)
	ada.do("PATCH", "/api/v1/accounts/update_credentials", object{"fields_attributes": fields}).has("fields.*.name", "a b c")

	keywords := json.RawMessage(`{"420":{"keyword":"x"},"69":{"keyword":"z"},"1312":{"keyword":"y"}}`)
	made := ada.post(filtersPath, object{"title": "t", "context": "home", "keywords_attributes": keywords}).has("keywords.*.keyword", "x z y")
	ada.do("PUT", filtersPath+"/"+made.at("id"), object{"keywords_attributes": object{"id": made.at("keywords.1.id"), "_destroy": true}}).has("keywords.*.keyword", "x y")
}
