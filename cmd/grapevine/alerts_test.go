package main

import (
	"testing"

	"go.yaml.in/yaml/v4"
)

// TestEveryAlertNamesAValidCommand parses the commands as the program does.
func TestEveryAlertNamesAValidCommand(t *testing.T) {
	t.Parallel()
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert       string
				Annotations struct{ Do string }
			}
		}
	}
	if err := yaml.Unmarshal([]byte(packaged(t, "alerts.yaml")), &file); err != nil || len(file.Groups) == 0 {
		t.Fatalf("%d groups of alerts: %v", len(file.Groups), err)
	}
	parser := newParser(t)
	for _, r := range file.Groups[0].Rules {
		named := advisedCommand.FindAllStringSubmatch(r.Annotations.Do, -1)
		if len(named) == 0 {
			t.Errorf("%s: no command in %q", r.Alert, r.Annotations.Do)
		}
		for _, command := range named {
			if why := whyRejected(parser, command[1]); why != "" {
				t.Errorf("%s: %s: %s", r.Alert, command[0], why)
			}
		}
	}
}
