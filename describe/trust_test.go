package describe_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"chaosctl/cluster/lab"
	"chaosctl/describe"
)

func twoRoles(front, back string) string {
	return "roles:\n  web: {holds_data: false, " + front + "}\n  db: {" + back + "}\nwrite: PUT /{{.Key}}\nread: GET /{{.Key}}\n"
}

func wantTrust(t *testing.T, text, folder string, want bool) {
	t.Helper()
	d, err := describe.Parse(text, folder)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	for _, role := range d.Kind().Roles {
		if role.Trusted != (want && role.Name == "db") {
			t.Errorf("%s: got %+v", text, role)
		}
	}
}

func folderWith(t *testing.T, files map[string]string) string {
	t.Helper()
	folder := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return folder
}

func TestOnlyTheProgramOfACommandEarnsTrust(t *testing.T) {
	t.Parallel()
	folder := folderWith(t, map[string]string{
		"db.sh":           "#!/bin/sh\n# it's new\nif [ ! -d data ]; then initdb data; fi\nexec \\\n \"$BIN/postgres\" -D data 2>&1\n",
		"wrap.sh":         "#!/usr/bin/env bash\nexec >log\nexec \"$@\"\n",
		"loop.sh":         "#!/bin/sh\n./loop.sh &\n./loop.sh\n",
		"rabbitmq-server": "#!/bin/sh\nexec erl\n",
		"app.py":          "#!/usr/bin/python3\npostgres\n",
	})
	for want, commands := range map[bool][]string{
		true: {
			"./rabbitmq-server", "nats-server -js", "mosquitto -c conf", "mongod", "bash bin/kafka-server-start.sh p", "java @options -cp libs kafka.Kafka p",
			"redis-server --port {{.Port}}", "/usr/sbin/mariadbd", "env A=b nice -n 5 valkey-server", "./db.sh", "bash -e db.sh", "./wrap.sh mysqld",
			`sh -c 'rm -f pid; exec $(pg_config --bindir)/postgres -h "*"'`, "sh -c 'redis-server & trap x TERM; wait'", "su postgres -c 'postgres -D x'",
		},
		false: {
			"./store --engine postgres", "./store postgres://db/postgres", "gosu postgres ./store", "sudo -u postgres ./store", "./app.py", "./loop.sh",
			"sh -c 'redis-server & exec ./store'", "sh -c 'redis-server --version && ./store'", `sh -c './store "a; postgres"'`, "./wrap.sh ./store mysqld",
			"./postgres-exporter", "python3 redis-server", "java -jar app.jar kafka.Kafka", "java shop.Main kafka.Kafka", "nats sub orders",
		},
	} {
		for _, command := range commands {
			wantTrust(t, twoRoles("command: ./app --db postgres", "serves: false, command: "+strconv.Quote(command)), folder, want)
		}
	}
}

func TestADatabaseUnderTestIsNotTrusted(t *testing.T) {
	t.Parallel()
	const app = "command: ./app"
	for text, want := range map[string]bool{
		twoRoles(app, "system: postgres"):                                             true,
		twoRoles(app, "serves: false, image: 'docker.io/library/mysql:8.4'"):          true,
		twoRoles(app, "serves: false, command: ./store, trusted: true"):               true,
		twoRoles(app, "serves: false, command: sh run, files: {run: exec mysqld}"):    true,
		twoRoles(app, "system: redis, trusted: false"):                                false,
		twoRoles(app, "serves: false, image: postgres, command: ./backup"):            false,
		twoRoles(app, "command: redis-server"):                                        false,
		twoRoles("command: redis-server", "serves: false, command: redis-server"):     false,
		twoRoles("command: pgbouncer p.ini", "serves: false, command: postgres -D d"): false,
	} {
		wantTrust(t, text, ".", want)
	}
}

func TestDatabasesOfAComposeFileAreTrusted(t *testing.T) {
	t.Parallel()
	for service, want := range map[string]bool{
		"image: 'redis:7', command: --appendonly yes":             true,
		"image: 'rabbitmq:4-management'":                          true,
		"image: apache/kafka":                                     true,
		"image: mongo":                                            true,
		"image: eclipse-mosquitto":                                true,
		"image: nats, command: -js":                               true,
		"image: mongo-express":                                    false,
		"image: ours, command: redis-server":                      true,
		"image: ours, volumes: ['data:/var/lib/postgresql/data']": true,
		"image: ours, environment: {POSTGRES_USER: postgres}":     false,
	} {
		folder := folderWith(t, map[string]string{"compose.yaml": "services:\n  web: {image: app, expose: [80]}\n  db: {" + service + "}\nvolumes: {data: {}}\n"})
		wantTrust(t, "compose: compose.yaml\n"+twoRoles("serves: true", "holds_data: true"), folder, want)
	}
}

func TestTrustedRolesThatMayStayBrokenGetARestart(t *testing.T) {
	t.Parallel()
	for role, want := range map[string]bool{
		"system: rabbitmq":                true,
		"system: mariadb":                 true,
		"system: nats":                    true,
		"command: ./store, trusted: true": true,
		"system: mysql, trusted: false":   false,
		"system: postgres":                false,
		"command: redis-server":           false,
	} {
		d, err := describe.Parse(twoRoles("command: ./app", "serves: false, "+role), ".")
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range d.Kind().Roles {
			if r.RestartAfterDiskError != (want && r.Name == "db") {
				t.Errorf("%s: got %+v", role, r)
			}
		}
	}
}

func TestMistakesAroundSystem(t *testing.T) {
	t.Parallel()
	for role, want := range map[string]string{
		"system: oracle":                            `roles.db.system: "oracle" must be postgres, mariadb, mysql, mongodb, redis, rabbitmq, nats or smtp`,
		"system: smtp, external: false":             "roles.db.external: the mail server stands for a third party",
		"system: smtp, settings: {a: b}":            "roles.db.settings.a: the mail server has only",
		"system: redis, command: x":                 "roles.db.command: system creates and starts the server",
		"system: redis, count: 2":                   "roles.db.count: system starts one server",
		"system: redis, settings: {dir: /}":         "roles.db.settings.dir: chaosctl decides",
		"command: x, settings: {a: b}":              "roles.db.settings: they are for the server",
		"command: x, external: true, trusted: true": "roles.db.trusted: an external role",
	} {
		if _, err := describe.Parse(twoRoles("command: x", role), "."); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", role, err, want)
		}
	}
}

func TestPreflightNamesThePackageToInstall(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	d, err := describe.Parse(twoRoles("command: x", "system: redis"), ".")
	if err != nil {
		t.Fatal(err)
	}
	var host lab.Host
	if err := d.Kind().Preflight(t.Context(), host); err == nil || !strings.Contains(err.Error(), "install the package redis-server") {
		t.Errorf("got %v", err)
	}
}
