package objects_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/integrations/objects"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
)

func TestIncompleteUploadExpiresAfterAWeek(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		b := w.bucket(w.signUp("ada"), "my-bucket")
		begin := func() string {
			w.now = time.Now()
			id, err := w.objects.Begin(t.Context(), b, social.Object{Key: "film"})
			w.must(err)
			return id
		}
		servicetest.Host{Store: w.rows}.Run(t, objects.ExpireUploads(w.rows, time.Now))
		old := begin()
		time.Sleep(24 * time.Hour)
		recent := begin()
		time.Sleep(objects.UploadLife - 12*time.Hour)
		if _, err := w.objects.Upload(t.Context(), b, "film", old); !errors.Is(err, objects.ErrNoUpload) {
			t.Errorf("an upload of %s ago: %v", objects.UploadLife+12*time.Hour, err)
		}
		if _, err := w.objects.Upload(t.Context(), b, "film", recent); err != nil {
			t.Errorf("an upload of %s ago: %v", objects.UploadLife-12*time.Hour, err)
		}
	})
}
