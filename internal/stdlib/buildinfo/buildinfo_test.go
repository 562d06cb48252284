package buildinfo

import (
	"runtime/debug"
	"strings"
	"testing"
)

func TestFromBuild(t *testing.T) {
	t.Parallel()
	setting := func(key, value string) debug.BuildSetting { return debug.BuildSetting{Key: key, Value: value} }
	for name, test := range map[string]struct {
		build debug.BuildInfo
		want  string
	}{
		"a release": {
			debug.BuildInfo{Main: debug.Module{Version: "v1.2.3"}}, "v1.2.3 (",
		},
		"a clone without tags": {
			debug.BuildInfo{Main: debug.Module{Version: "v0.0.0-20260101000000-0123456789ab"}}, sourceVersion + " (",
		},
		"a working copy": {
			debug.BuildInfo{
				Main:     debug.Module{Version: "(devel)"},
				Settings: []debug.BuildSetting{setting("vcs.revision", "abc"), setting("vcs.modified", "true")},
			},
			sourceVersion + " abc+dirty (",
		},
		"a clean working copy": {
			debug.BuildInfo{Settings: []debug.BuildSetting{setting("vcs.modified", "false"), setting("vcs.revision", "abc")}},
			sourceVersion + " abc (",
		},
		"no information": {debug.BuildInfo{}, sourceVersion + " ("},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := from(&test.build).String(); !strings.HasPrefix(got, test.want) {
				t.Errorf("got %q, want the prefix %q", got, test.want)
			}
		})
	}
}
