package compose_test

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"chaosctl/cluster/process/container"
	"chaosctl/cluster/process/lifecycle"
	"chaosctl/describe/internal/compose"
)

// folder writes pairs of names and texts.
func folder(t *testing.T, files ...string) string {
	dir := t.TempDir()
	for i := 0; i < len(files); i += 2 {
		path := filepath.Join(dir, files[i])
		os.MkdirAll(filepath.Dir(path), 0o755)
		if err := os.WriteFile(path, []byte(files[i+1]), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func load(t *testing.T, o compose.Options, text string, files ...string) *compose.Project {
	t.Helper()
	o.Folder, o.Files = folder(t, append(files, "compose.yaml", text)...), append([]string{"compose.yaml"}, o.Files...)
	p, err := compose.Load(o)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func equal(t *testing.T, want, got any) {
	t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
		t.Error(diff)
	}
}

func TestKeys(t *testing.T) {
	t.Setenv("FROM_ENV", "env")
	t.Setenv("FROM_SET", "env")
	p := load(t, compose.Options{Values: map[string]string{"FROM_SET": "set"}}, `
version: "3.8"
name: My.Shop
x-base: &base {image: "app:${TAG}", restart: "on-failure:3", labels: [a=b], logging: {driver: none}}
services:
  web:
    <<: *base
    deploy: {replicas: "${N:-2}", resources: {reservations: {memory: 1g}}}
    command: serve "{{.Port}} $$HOME"
    entrypoint: []
    env_file: [web.env, {path: none.env, required: false}]
    environment: {A: "$FROM_ENV ${FROM_SET}${UNSET_VAR}", N: 1, DAY: 2020-01-02, FROM_ENV: null, UNSET_TOO: null}
    ports: ["53:53/udp", "127.0.0.1:80:8080", {target: 81, published: 82}]
    expose: [8080, 9000-9001]
    depends_on: {my_db: {condition: service_healthy}, debug: {condition: service_started, required: false}}
    links: ["my_db:linked"]
    privileged: false
  my_db:
    image: ./db.tar
    container_name: pg
    hostname: pg1
    user: 999
    shm_size: 1m
    ulimits: {nofile: {soft: "${N:-2}", hard: 3}, memlock: -1}
    healthcheck: {test: pg_isready, timeout: 3s, retries: 5, x-why: because}
    networks: {back: {aliases: [store]}, default: null}
    volumes: ["data:/data", "./conf:/conf:ro,z", /cache]
    tmpfs: /run:size=1m
    secrets: [key]
  debug: {image: x, profiles: [debug], privileged: true}
  off: {image: x, scale: 0}
volumes: {data: null}
networks: {back: null}
secrets: {key: {file: web.env}}
`, ".env", "TAG=1\nFROM_ENV=file\n", "web.env", "A=lost\nB=${TAG}\r\n")
	equal(t, []compose.Service{{
		Name: "web", Image: "app:1", Replicas: 2, Ports: []int{8080, 81, 9000}, Restarts: true, DependsOn: map[string]string{"my_db": "service_healthy"},
		Container: container.Spec{Cmd: []string{"serve", "{{.Port}} $HOME"}, Env: []string{"A=env set", "B=1", "DAY=2020-01-02", "FROM_ENV=env", "N=1", "UNSET_TOO"}},
		Policy:    lifecycle.RestartPolicy{Condition: lifecycle.OnFailure, Limit: 3},
		Aliases:   []string{"web.myshop_default"}, Networks: []string{"myshop_default"}, Published: []int{8080, 81},
		Mappings: []compose.Mapping{{Host: 53, Container: 53, IsUDP: true}, {Host: 80, Container: 8080}, {Host: 82, Container: 81}},
	}, {
		Name: "my_db", Image: "./db.tar", Replicas: 1, Networks: []string{"myshop_back", "myshop_default"},
		Aliases: []string{
			"linked", "pg", "pg1", "store", "my_db.myshop_back", "pg.myshop_back", "pg1.myshop_back", "store.myshop_back",
			"my_db.myshop_default", "pg.myshop_default", "pg1.myshop_default",
		},
		Container: container.Spec{
			Hostname: "pg1", User: "999", ShmSize: 1 << 20, Ulimits: []container.Ulimit{{Name: "memlock", Soft: -1, Hard: -1}, {Name: "nofile", Soft: 2, Hard: 3}},
			Health: &container.Health{Test: []string{"CMD-SHELL", "pg_isready"}, Timeout: 3 * time.Second, Retries: 5},
			Mounts: []container.Mount{
				{Source: "data", Target: "/data"}, {Kind: container.Bind, Source: "conf", Target: "/conf", ReadOnly: true}, {Target: "/cache"},
				{Kind: container.Tmpfs, Target: "/run", Options: []string{"size=1m"}},
				{Kind: container.Bind, Source: "web.env", Target: "/run/secrets/key", ReadOnly: true, Required: true},
			},
		},
	}}, p.Services)
	equal(t, []string{"myshop-web-2", "web", "myshop-web-2.myshop_default", "web.myshop_default"}, p.HostNames("web", 1))
	equal(t, []string{
		"deploy.resources.reservations of web is ignored", "labels of web is ignored",
		"the variable UNSET_VAR is not set, so it is empty: give it with --set, the environment or .env",
	}, p.Notes)
	moved, err := compose.Decode(p.Encode(), "/worker", nil)
	if err != nil || moved.Services[0].Container.Entrypoint == nil || moved.Services[1].Container.Entrypoint != nil {
		t.Fatalf("an empty entry point must differ from none: %+v, %v", moved, err)
	}
	equal(t, "/worker/conf", moved.Services[1].Container.Mounts[1].Source)
}

func TestRawEnvFile(t *testing.T) {
	p := load(t, compose.Options{}, "services: {a: {image: x, env_file: [{path: a.env, format: raw}]}}", "a.env", "# B=1\n\nA='$x' # y\r\n")
	equal(t, []string{"A='$x' # y"}, p.Service("a").Container.Env)
}

// TestInlineSecretsAreMarked checks the stored field that reports/site reads.
func TestInlineSecretsAreMarked(t *testing.T) {
	for key, isSecret := range map[string]bool{"secrets": true, "configs": false} {
		text := "services: {a: {image: x, " + key + ": [x]}}\n" + key + ": {x: {environment: PIN}}"
		p := load(t, compose.Options{Values: map[string]string{"PIN": "4711"}}, text)
		equal(t, isSecret, strings.Contains(p.Encode(), `"IsSecret":true`))
	}
}

func TestSeveralFiles(t *testing.T) {
	p := load(t, compose.Options{Files: []string{"test.yaml"}, Profiles: []string{"more"}, Ignore: []string{"mem_limit"}, Skip: []string{"ui"}}, `
include: [sub/db.yaml]
services:
  a: {extends: {file: sub/db.yaml, service: db}, environment: [B=2], ports: [1], user: me, mem_limit: 1g, depends_on: [ui]}
  b: {extends: a, profiles: [more]}
  ui: {image: ui, network_mode: host}
`, "sub/db.yaml", "services: {db: {image: db, environment: {A: 1, B: 1}, volumes: ['./conf:/conf']}}",
		"test.yaml", "services:\n  a:\n    ports: !override [2]\n    user: !reset null\n    environment: {A: 3}\n    volumes: ['./own:/conf']")
	a, b := p.Service("a"), p.Service("b")
	equal(t, []any{3, []int{2}, "", []string{"A=3", "B=2"}, "own"}, []any{len(p.Services), a.Ports, a.Container.User, a.Container.Env, a.Container.Mounts[0].Source})
	equal(t, []any{[]int{1}, "me", []string{"A=1", "B=2"}, "sub/conf"}, []any{b.Ports, b.Container.User, b.Container.Env, b.Container.Mounts[0].Source})
}

func TestNetworksWithOwnNames(t *testing.T) {
	p := load(t, compose.Options{}, `
services: {a: {image: x, networks: [default, old, outer]}}
networks: {default: {name: main}, old: {external: {name: legacy}}, outer: {external: true}}`)
	equal(t, []string{"a.main", "a.legacy", "a.outer"}, p.Service("a").Aliases)
}

func TestRefusals(t *testing.T) {
	for _, c := range [][2]string{
		{"privileged: true", "compose.yaml:5:5: services.a.privileged: it is not supported"},
		{"network_mode: host", "list network_mode under compose.ignore"},
		{"deploy: {resources: {limits: {cpus: 1}}}", "services.a.deploy.resources.limits.cpus: it is not"},
		{"cap_add: [CHOWN, cap_sys_admin]", "SYS_ADMIN could give the container rights on the host: to run without it, list cap_add under compose.ignore, or a under"},
		{"security_opt: ['seccomp=unconfined']", `"seccomp=unconfined" is not supported`},
		{"mem_limit: 512", "add a unit"},
		{"restart: on-failure:often", "on-failure:NUMBER"},
		{"extra_hosts: ['a=b']", `"b" is no IP address`},
		{"environmnt: [A=1]", "did you mean environment?"},
		{"healthcheck: {tset: x}", "invalid keys: tset"},
		{"volumes: ['./docker.sock:/var/run/docker.sock']", "docker.sock is the socket of Docker"},
		{"volumes: ['data:/data']", "the volume data must be"},
		{"networks: {default: {ipv4_address: 10.0.0.1}}", "ipv4_address: chaosctl chooses"},
		{"networks: {other: {aliases: [db]}}", "db also names db in another network"},
		{"depends_on: [bd]", `unknown service "bd": did you mean db?`},
		{"depends_on: [a]", "part of a cycle"},
		{"depends_on: [1]", "services.a.depends_on: invalid type int"},
		{"extends: a", "compose.yaml: Circular reference: a in compose.yaml extends a"},
		{"env_file: none.env", "none.env"},
		{"user: ${NOT_SET_HERE:?name one}", "NOT_SET_HERE is missing a value: name one"},
		{"restart: sometimes", "must be no, always"},
		{"scale: many", "services.a.scale"},
		{"command: {a: b}", "services.a.command"},
		{"user: [", "compose.yaml: "},
	} {
		dir := folder(t, "compose.yaml", "services:\n  db: {image: x}\n  a:\n    image: x\n    "+c[0])
		if _, err := compose.Load(compose.Options{Folder: dir, Files: []string{"compose.yaml"}}); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%s: got %v, want %s", c[0], err, c[1])
		}
	}
}

func TestBuild(t *testing.T) {
	p := load(t, compose.Options{}, "services: {a: {image: app, build: {context: app, dockerfile: Own, args: [A=1]}}, b: {image: app}}")
	s := p.Service("b")
	equal(t, p.Service("a").Image, s.Image)
	t.Setenv("PATH", t.TempDir())
	if err := s.Build.Run(t.Context(), s.Image, io.Discard); err == nil || !strings.Contains(err.Error(), "needs docker or podman") {
		t.Errorf("without an engine: %v", err)
	}
	t.Setenv("PATH", folder(t, "podman", "#!/bin/sh\necho \"$@\"; echo no base image >&2; exit 3"))
	var output strings.Builder
	if err := s.Build.Run(t.Context(), "tag", &output); err == nil || err.Error() != `podman build: exit status 3: "no base image"` {
		t.Errorf("a failed build: %v", err)
	}
	equal(t, "build --tag=tag --file=APP/Own --build-arg=A=1 -- APP\nno base image\n", strings.ReplaceAll(output.String(), s.Build.Context, "APP"))
}
