package describe_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/cluster"
	"chaosctl/describe"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

const (
	composedKeys  = "compose: compose.yaml\nwrite: {request: 'PUT /{{.Key}}'}\nread: {request: 'GET /{{.Key}}'}\n"
	composedRoles = "roles: {web: {serves: true}, my_db: {holds_data: true}}\n"
	composedApp   = `services:
  web: {image: app, scale: 2, ports: [80], restart: always, depends_on: {migrate: {condition: service_completed_successfully}}, environment: ["A=${PASSWORD}${N}{{"]}
  migrate: {image: tool, depends_on: [my_db]}
  my_db: {image: postgres, restart: always}
  cache: {image: redis, ports: [6379]}
`
)

func composeFolder(t *testing.T, text string) string {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "compose.yaml"), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestComposeServicesFormOneStore(t *testing.T) {
	t.Parallel()
	d, err := describe.Parse(composedKeys, composeFolder(t, `services:
  etcd-2: {image: etcd, expose: [2], depends_on: [etcd-1], restart: always}
  etcd-1: {image: etcd, expose: [1]}
  etcd-3: {image: etcd, expose: [3]}`))
	if err != nil {
		t.Fatal(err)
	}
	k := d.Kind()
	h := history.History{Roles: k.Roles, Expectations: history.Expectations{Nodes: 3, Quorum: 2}}
	if k.Port(0) != 2 || k.Roles[0].Restarts || cluster.Dependencies(adapterOf(d, 0), 0) != nil || !h.MustServe([]int{1}) || h.MustServe([]int{0, 1}) {
		t.Errorf("want equal members that can spare one: %+v", k.Roles)
	}
	for name, isValid := range map[string]bool{"etcd-1": true, "node1": true, "primary": true, "My.db": true, "all": false, "1": false, "a+b": false} {
		if err := fault.CheckServiceName(name); (err == nil) != isValid {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestComposeIsStoredWithoutSecrets(t *testing.T) {
	t.Parallel()
	text, set := composedKeys+composedRoles+"vars: {password: {secret: true}}", map[string]string{"password": "swordfish", "N": "7"}
	d, err := describe.ParseWith(text, composeFolder(t, composedApp), describe.Inputs{Set: set})
	if err != nil || strings.Contains(d.Services(), "swordfish") {
		t.Fatal(err, d.Services())
	}
	if d, err = describe.ParseWith(text, t.TempDir(), describe.Inputs{Services: d.Services()}); err != nil {
		t.Fatal(err)
	}
	if d, err = d.WithImages(map[string]string{"app": "/app"}).With(set); err != nil {
		t.Fatal(err)
	}
	cmd := adapterOf(d, 0).Command(cluster.NodeConfig{Dir: t.TempDir(), Addresses: []string{"a", "b", "c", "d"}})
	if !strings.Contains(strings.Join(cmd.Env, " "), "A=swordfish7{{") {
		t.Errorf("%v, %v", cmd.Env, cmd.Err)
	}
	if got := cluster.Dependencies(adapterOf(d, 0), 1); !slices.Equal(got, []int{2}) {
		t.Errorf("web depends on %v, want the database of its job", got)
	}
}

func TestComposeExample(t *testing.T) {
	t.Parallel()
	dir := composeFolder(t, composedApp+"  seed: {image: tool}")
	text, err := describe.Example{File: filepath.Join(dir, "x.yaml")}.ComposeText(filepath.Join(dir, "compose.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	d, err := describe.Parse(text, dir)
	if err != nil {
		t.Fatal(err)
	}
	want := history.Roles{{Name: "web", Count: 2, Serves: true, Restarts: true}, {Name: "my_db", Count: 1, HoldsData: true, Trusted: true}, {Name: "cache", Count: 1, Trusted: true}}
	if !slices.Equal(d.Kind().Roles, want) {
		t.Errorf("roles %+v from:\n%s", d.Kind().Roles, text)
	}
	_, validate := openSchema(t)
	for _, valid := range []string{text, composedKeys, composedKeys + "roles: {etcd-1: {group: a}}"} {
		if err := validate(valid); err != nil {
			t.Error(err)
		}
	}
}

func TestComposeMistakes(t *testing.T) {
	t.Parallel()
	for _, c := range [][3]string{
		{"", "", "say which services serve"},
		{"roles: {wep: {serves: true}}", "", "line 4, column 9: roles.wep: no such service runs: did you mean web?"},
		{"roles: {my_db: {serves: true}}", "", "roles.my_db.port: it is missing"},
		{"roles: {migrate: {serves: true}}", "", "is a job"},
		{composedRoles, "  many: {image: a, scale: 29}", "33 containers, and the limit is 32"},
		{composedRoles, "  a: {image: a, privileged: true}", "compose.yaml:6:17: services.a.privileged"},
	} {
		if _, err := describe.Parse(composedKeys+c[0], composeFolder(t, composedApp+c[1])); err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("got %v, want %s", err, c[2])
		}
	}
}

func TestOptionalRole(t *testing.T) {
	t.Parallel()
	_, validate := openSchema(t)
	dir := composeFolder(t, "services: {web: {image: app, expose: [80]}, cache: {image: redis, expose: [6379]}}")
	for _, text := range []string{
		composedKeys + "roles: {web: {serves: true, holds_data: true}, cache: {optional: true}}",
		"operations: {order: PUT /}\nroles: {web: {serves: true, command: sleep 1}, cache: {command: redis-server, serves: false, optional: true}}",
	} {
		if err := validate(text); err != nil {
			t.Error(err)
		}
		if got := describedKind(t, text, dir).Roles.Of(1); got != (history.Role{Name: "cache", Count: 1, Optional: true, Trusted: true}) {
			t.Errorf("%s: the cache is %+v", text, got)
		}
		_, err := describe.Parse(strings.Replace(text, "serves: true", "serves: true, optional: true", 1), dir)
		if err == nil || !strings.Contains(err.Error(), "every role that serves clients is optional") {
			t.Errorf("%s: an optional front end gives %v", text, err)
		}
	}
}
