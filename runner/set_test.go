package runner_test

import (
	"maps"
	"strings"
	"testing"

	"chaosctl/cluster/system"
	"chaosctl/runner"
)

func TestSystemSettings(t *testing.T) {
	t.Parallel()
	db := system.Kind{Name: "db", Settings: []system.Setting{{Name: "copies", Default: "2"}, {Name: "sync", Default: "on", Values: []string{"on", "off"}}}}
	got, err := runner.SystemSettings(db, map[string]string{"sync": "off"})
	if want := map[string]string{"copies": "2", "sync": "off"}; err != nil || !maps.Equal(got, want) {
		t.Errorf("settings %v, error %v; want %v", got, err, want)
	}
	for key, want := range map[string]string{"copys": "did you mean copies?", "timeout": "use copies, sync", "sync": "must be one of on, off"} {
		if _, err := runner.SystemSettings(db, map[string]string{key: "x"}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s=x: error %v, want %q", key, err, want)
		}
	}
}
