package config_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestAPasswordInAURLIsNeverShown(t *testing.T) {
	for name, scheme := range map[string]string{"smtp": "smtp", "backup-to": "s3", "otlp-endpoint": "http", "public-url": "https"} {
		c, err := load(t, "", nil, "--data", "d", "--"+name, scheme+"://ada@example.org:hunter/2@example.org")
		if shown := fmt.Sprint(c.Settings(), err); err == nil || strings.Contains(shown, "hunter") {
			t.Errorf("--%s: %s", name, shown)
		}
	}
	const plain = "smtp://ada@mail.example.org:587"
	if c, _ := load(t, "", nil, "--smtp", plain); !strings.Contains(fmt.Sprint(c.Settings()), plain) {
		t.Errorf("%s is not shown as it is", plain)
	}
}
