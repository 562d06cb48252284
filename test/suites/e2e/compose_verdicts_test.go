//go:build e2e

package e2e_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

// composeCase is a project around the service store, which runs a script and then its server.
type composeCase struct {
	script, keys string // of store
	others       string // further services
	roles        string // of those
	schedule     string
	flags        string
	status       int
	says         string
	factsBelow   map[string]int64 // of the first fault
}

func (c composeCase) files(image string) map[string]string {
	const services = `x-all: &all {image: %q, user: "0", entrypoint: [sh, -ec], init: true, healthcheck: {disable: true}, stop_grace_period: 300ms}
x-store: &store {<<: *all, expose: [80], environment: {DATA: /data}, volumes: ["data:/data"]}
volumes: {data: {}}
configs: {greeting: {content: hello}}
services:
  store: {<<: *store, command: [%q], %s}
  %s
`
	_, operations, _ := strings.Cut(descriptionOfStore, "true}}\n")
	script := "again() { test -e /data/rows; }\n" + strings.ReplaceAll(c.script, "$", "$$") + "\nexec store"
	return map[string]string{
		"compose.yaml": fmt.Sprintf(services, image, script, c.keys, c.others),
		"store.yaml":   operations + "compose: compose.yaml\nroles: {store: {serves: true, holds_data: true}, " + c.roles + "}",
		"files/kept":   "",
	}
}

func composeCases() map[string]composeCase {
	const (
		backup  = `backup: {<<: *all, command: ["while sleep 0.05; do test -d /data/.; done"], volumes: ["data:/data:ro"]}`
		nested  = `volumes: ["./files/rows:/data"]`
		outer   = `outer: {<<: *all, command: ["test -e /f/kept -a -e /f/rows/rows; exec sleep 600"], volumes: ["./files:/f"], depends_on: [store]}`
		awaits  = "depends_on: {migrate: {condition: service_completed_successfully}}"
		cut     = "power_cut(node=store)"
		noSync  = "export SYNC=false"
		lost    = "acked_lost"
		upgrade = "--bin-next next.tar"
	)
	return map[string]composeCase{
		"a power cut reaches a shared volume": {script: noSync, others: backup, schedule: cut, status: 1, says: lost},
		"a power cut reaches a nested mount":  {script: noSync, keys: nested, others: outer, schedule: cut, status: 1, says: lost},
		"guests return with the disk":         {keys: nested, others: outer, schedule: "power_cut(node=store,down=100ms) then " + cut},
		"a silent cut reaches guests":         {keys: nested, others: outer, schedule: "power_cut(node=store,silent=true)"},
		"a spared write is no pass": {
			others:   `second: {<<: *all, command: [exec sleep 600], volumes: ["data:/data"]}`,
			roles:    "second: {holds_data: true}",
			schedule: cut, status: 3, says: "store shares /data",
		},
		"a stop reaches only PID 1": {
			script: `trap : TERM; (trap ': >/data/signaled' TERM; sleep 600 || :) & test ! -e /data/signaled; store`,
			keys:   "init: false", schedule: "stop", says: "did not end within the grace period",
			factsBelow: map[string]int64{"shutdown_ms": 10_000}, // the default that stop_grace_period replaces
		},
		"a server may recycle itself":    {script: "export EXIT_AFTER=60", keys: "restart: always", flags: "--rate 100", says: "clean exits under a restart policy"},
		"a restart may end cleanly once": {script: "if again && test ! -e /clean; then : >/clean; exit; fi", keys: "restart: always", schedule: "kill"},
		"restarts hide no outage": {
			script: "if again; then export EXIT_AFTER=0; fi", keys: "restart: always",
			schedule: "kill", flags: "--max-recovery 3s", status: 1, says: "recovery_time",
		},
		"a fault excuses no crash loop": {
			script: "if again; then : >/data/restarted; fi", schedule: "kill(node=store,down=100ms)", status: 1, says: "exit status 9",
			others: `worker: {<<: *all, restart: always, volumes: ["data:/d:ro"], command: ["until test -e /d/restarted; do sleep 0.01; done; sleep 0.2; exit 9"]}`,
			flags:  "--rate 50",
		},
		"a crash is a finding":           {script: "EXIT_AFTER=60 store; exit 7", keys: "restart: always", status: 1, says: "exit status 7"},
		"on-failure ignores status 0":    {script: "export EXIT_AFTER=60", keys: "restart: on-failure", status: 1, says: "leaves it down"},
		"the own limit is no host error": {script: "x=x; while again; do x=$x$x; done", keys: "mem_limit: 64m", schedule: "kill", status: 1, says: "at its memory limit"},
		"an upgrade repeats jobs": {
			script: "if again; then test -e /data/migrated; fi", keys: awaits, schedule: "upgrade", flags: upgrade,
			others: `migrate: {<<: *store, command: ["test ! -e /data/rows || : >/data/migrated"]}`,
		},
		"a failed migration fails an upgrade": {
			keys: awaits, others: `migrate: {<<: *store, command: ["test ! -e /data/rows"]}`,
			schedule: "upgrade", flags: upgrade, status: 1, says: "never becomes ready: the job migrate",
		},
		"an upgrade repeats an indirect job first": {
			script: "if again; then test -e /data/migrated; fi", keys: "depends_on: [api]", schedule: "upgrade(nodes=store)", flags: upgrade,
			others: `migrate: {<<: *store, command: ["test ! -e /data/rows || : >/data/migrated"]}` + "\n  api: {<<: *all, command: [exec sleep 600], " + awaits + "}",
		},
		"an optional job may fail": {
			keys: "depends_on: {extra: {condition: service_completed_successfully, required: false}}", others: "extra: {<<: *all, command: [exit 1]}",
		},
		"settings reach the container": {
			script: `set -x; test $PPID = 1; test -t 0; grep hello /greeting; grep '192.0.2.1 far' /etc/hosts; test -e /.dockerenv
				grep 'CapEff:.0*1$' /proc/self/status; grep 'NoNewPrivs:.1' /proc/self/status; grep -rqx 99 --include pids.max /sys/fs/cgroup
				echo >/proc/1/fd/1; test /proc/1/root -ef / -a /proc/1/cwd -ef /; chown 0 /proc/1/exe 2>&1 | grep Read-only; set +x`,
			keys: `tty: true, cap_drop: [ALL], cap_add: [CHOWN], security_opt: ["no-new-privileges:true"], pids_limit: 99, configs: [greeting], ` +
				`extra_hosts: ["far=192.0.2.1"]`,
			schedule: "stop",
		},
	}
}

func TestComposeVerdicts(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	images := imageWorkspace(t, 0).dir
	for name, c := range composeCases() {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, 0)
			os.Mkdir(filepath.Join(w.dir, "files"), 0o755)
			os.Symlink(filepath.Join(images, "broken.tar"), filepath.Join(w.dir, "next.tar")) // the command replaces its bug
			for file, text := range c.files(filepath.Join(images, "store.tar")) {
				if err := os.WriteFile(filepath.Join(w.dir, file), []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			args := strings.Fields("run --system store.yaml --cycles 1 --verbose --settle-timeout 2s " + c.flags)
			r := w.run(t, 0, append(args, "--schedule", cmp.Or(c.schedule, "none"))...)
			r.wantStatus(t, c.status)
			if !says(r.stdout, c.says) {
				t.Errorf("the result lacks %q:\n%s", c.says, r.stdout)
			}
			for fact, limit := range c.factsBelow {
				facts := r.records(t)[0].FaultWindows[0].Facts
				if value, exists := facts[fact]; !exists || value >= limit {
					t.Errorf("want %s below %d, got %v", fact, limit, facts)
				}
			}
		})
	}
}
