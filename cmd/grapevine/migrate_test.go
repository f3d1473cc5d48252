package main

import (
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"grapevine/testnet/pgtest"
)

func TestMigrateTakesOverAGeneratedServer(t *testing.T) {
	t.Parallel()
	db, sql := pgtest.Start(t), "set grapevine.posts = 1000;"
	for _, file := range []string{"mastodon-4.1.sql", "generate.sql"} {
		text, err := os.ReadFile("../../node/transfer/frommastodon/testdata/" + file)
		if err != nil {
			t.Fatal(err)
		}
		sql += string(text)
	}
	if _, err := db.Exec(t.Context(), sql); err != nil {
		t.Fatal(err)
	}
	nobody := httptest.NewServer(http.NotFoundHandler()) // so the command finds Mastodon stopped
	t.Cleanup(nobody.Close)
	runScripts(t, "testdata/migrate", "DATABASE="+pgtest.URL(db, "postgres"), "HTTPS_PROXY="+nobody.URL)
}
