package describe_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"chaosctl/describe"
)

func TestComposeGuesses(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ services, serving, holding, reason string }{
		{"side: {image: s, expose: [1]}, app: {image: a, ports: [2], volumes: [/data]}", "app", "app", "does not serve because it publishes no port"},
		{"cache: {image: redis, volumes: [/data]}, app: {image: a, ports: [2], volumes: ['./d:/data']}", "app", "app", "it is usually a cache"},
		{"app: {image: a, ports: [2], volumes: ['.:/code', './a.conf:/a.conf', './d:/d:ro']}, r: {image: redis}", "app", "r", "it runs a known store"},
		{"mq: {image: rabbitmq}, db: {image: postgres, ports: [5432]}, app: {image: a, ports: [2], volumes: [/d]}", "app", "db", "it runs a known database"},
		{"db: {image: postgres, ports: [5432]}, app: {image: a, expose: [2], depends_on: [db]}", "app", "db", "it is a store behind an application"},
		{"ui: {image: adminer, ports: [1]}, db: {image: mysql}", "db", "db", "it looks like a tool"},
		{"app: {image: a, ports: [2], volumes: ['./d:/d']}, in: {image: caddy, ports: [1], volumes: [/d], depends_on: [app]}", "in", "app", "it is a proxy"},
		{"docs: {image: d, ports: [1]}, app: {image: a, ports: [2], depends_on: [db]}, db: {image: mongo}", "app", "db", "it does not depend on db"},
		{"worker: {image: w, depends_on: [kv-1]}, kv-1: {image: k, ports: [1]}, kv-2: {image: k, expose: [1]}", "kv-1 kv-2", "kv-1 kv-2", "a peer of kv-1"},
	} {
		dir := composeFolder(t, "services: {"+c.services+"}")
		text, err := describe.Example{File: filepath.Join(dir, "x.yaml")}.ComposeText(filepath.Join(dir, "compose.yaml"))
		if err != nil {
			t.Fatal(err)
		}
		var serving, holding []string
		for _, role := range describedKind(t, text, dir).Roles {
			if role.Serves {
				serving = append(serving, role.Name)
			}
			if role.HoldsData {
				holding = append(holding, role.Name)
			}
			if !regexp.MustCompile(role.Name + `: \{.*\} # .+ because .+; .+ because .+`).MatchString(text) {
				t.Errorf("%s lacks its reasons in:\n%s", role.Name, text)
			}
		}
		if strings.Join(serving, " ") != c.serving || strings.Join(holding, " ") != c.holding || !strings.Contains(text, c.reason) {
			t.Errorf("want %+v, got:\n%s", c, text)
		}
	}
}
