package config_test

import (
	"testing"

	"grapevine/node/config"
)

func TestUnusualValuesThatWorkCanBeStored(t *testing.T) {
	t.Parallel()
	for name, values := range map[string][]string{
		"public-url": {
			"", "https://social.example.org/", "HTTPS://Social.Example.org.:8443", "https://bücher.example",
			"http://localhost:65535", "http://my_container:7400", "http://10.0.0.7", "http://[2001:db8::1]:7400",
		},
		"mail-from":      {"", "root@localhost", "Our Town <hello@example.org>", "grüße@bücher.example"},
		"acme-email":     {"", "admin+acme@example.org"},
		"acme-directory": {"", "https://ca.internal:9000/acme/acme/directory?profile=short"},
		"smtp":           {"", "smtp://localhost", "smtps://ada%40example.org@mail.example.org:465", "smtp://[::1]:25"},
		"backup-to":      {"", "/var/backups/a:587587", "s3://bucket", "s3://bucket/a?endpoint=http://minio:9000"},
	} {
		for _, value := range values {
			if err := config.VerifyNewValue(name, value); err != nil {
				t.Errorf("%s %s: %v", name, value, err)
			}
		}
	}
}

func TestAValueThatCannotBeStoredStopsNoNodeThatHasIt(t *testing.T) {
	t.Parallel()
	for name, value := range map[string]string{
		"public-url": "https://example.org:587587", "mail-from": "nobody", "acme-email": "nobody",
		"acme-directory": "nowhere", "backup-to": "s3://bucket?endpoint=https://s3.invalid:587587",
	} {
		if config.VerifyNewValue(name, value) == nil {
			t.Errorf("%s %s can be stored", name, value)
		}
		inherited := config.Default("d").Inherit(stored(name + "=" + value))
		if err, broken := inherited.Verify(), inherited.StoredErrors(); err != nil || len(broken) > 0 {
			t.Errorf("%s from the cluster: %v, %v", name, err, broken)
		}
		if _, err := load(t, "", nil, "--data=d", "--join=node-a:7402", "--"+name+"="+value); err != nil {
			t.Errorf("%s as a flag: %v", name, err)
		}
	}
}
