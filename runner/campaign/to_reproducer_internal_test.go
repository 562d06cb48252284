package campaign

import (
	"maps"
	"slices"
	"testing"

	"chaosctl/runner"
	"chaosctl/runner/reproducer"
)

func TestReproducerWithholdsCredentialsAndHostPaths(t *testing.T) {
	harmless := map[string]string{"bug": "token-lost", "prefix": "/api/v1", "bypass": "true", "script": "lib/tmp/a.py", "auth": "basic", "db": "postgres://shop@db"}
	withheld := map[string]string{
		"pw": "x", "db_password": "x", "dsn": "app:x@tcp(db)/app", "url": "https://x7Kq92ab@db", "flags": "--requirepass x",
		"jwt": "x", "cookie": "id=x7Kq92ac", "session": "x7Kq92ad", "passphrase": "x",
		"header": "Bearer x7Kq92ae", "include": "-I/tmp/app", "command": "python3 /tmp/app.py",
	}
	c := runner.Campaign{Set: map[string]string{"program": "/tmp/app/bin/server"}, Selection: runner.Selection{Folder: "/tmp/app"}}
	maps.Copy(c.Set, harmless)
	maps.Copy(c.Set, withheld)
	var got reproducer.System
	describeSet(&Plan{Plan: &runner.Plan{Campaign: c}}, &got)
	if !maps.Equal(got.Set, harmless) || got.SetPaths["program"] != "bin/server" || !slices.Equal(got.Withheld, slices.Sorted(maps.Keys(withheld))) {
		t.Errorf("got %+v", got)
	}
}
