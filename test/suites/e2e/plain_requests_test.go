//go:build e2e

package e2e_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

// confinedUser is confined for a user other than root.
func (w workspace) confinedUser(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	cmd := w.command(t, currentUser(), args...)
	if needs.HasNamespaces() { // the second user namespace uses up the limit
		const script = `echo 1 >/proc/sys/user/max_user_namespaces && exec unshare --map-user=1000 --map-group=1000 "$0" "$@"`
		cmd.Args = append([]string{"unshare", "--map-root-user", "sh", "-c", script}, cmd.Args...)
		cmd.Path, cmd.Err = exec.LookPath("unshare")
	}
	return cmd
}

// newPlainCheckout describes testdata/checkout.py for the plain lab. The shop gets the address of the provider from a word of a shell.
func newPlainCheckout(t *testing.T, provider string) workspace {
	t.Helper()
	w := newWorkspaceOnAnyHost(t, currentUser())
	source := string(fileContent(t, "testdata/checkout.py"))
	w.writeText(t, "checkout.py", strings.Replace(source, `("", 8080)`, `("127.0.0.1", int(sys.argv[-1]))`, 1))
	w.writeText(t, "checkout.yaml", `roles:
  shop:
    depends_on: [provider]
    ready_timeout: 1m
    command: sh -c 'exec python3 -S $0 shop `+provider+` new-key {{.Port}}' checkout.py
  provider:
    external: true
    ready_timeout: 1m
    command: python3 -S checkout.py provider {{.Port}}
    setup: sh -c 'echo {{.Address}} >{{.Folder}}/real'
guarantees: {durable: false}
operations:
  order: {request: "PUT /orders/{{.Key}}"}
invariants:
  charged_once: {at: provider, request: GET /summary, result: .twice == 0}
defaults: {max_recovery: 2s}
`)
	return w
}

func TestPlainSearchFindsABlindRetry(t *testing.T) {
	t.Parallel()
	w := newPlainCheckout(t, "{{.Roles.provider.Address}}")
	r := w.runCommand(t, w.confinedUser(t, "run", "--system", "checkout.yaml", "--fail-fast", "--for", "3m"))
	r.wantStatus(t, 1)
	r.wantOutput(t, "charged_once", "shop → provider: POST /charges/*")
}

func TestPlainSearchNoticesABypass(t *testing.T) {
	t.Parallel()
	w := newPlainCheckout(t, "$(cat {{.Folder}}/real)")
	r := w.runCommand(t, w.confinedUser(t, "run", "--system", "checkout.yaml", "--cycles", "2"))
	isBypass := func(gap string) bool { return strings.Contains(gap, "to provider") && strings.Contains(gap, "bypass") }
	var gaps []string
	for _, record := range r.records(t) {
		if record.Profile != nil {
			gaps = append(gaps, record.Profile.Gaps...)
		}
	}
	if !slices.ContainsFunc(gaps, isBypass) {
		t.Errorf("the profile has the gaps %q", gaps)
	}
}

func TestUpNoticesABypass(t *testing.T) {
	t.Parallel()
	w := withOwnTests(t, newWorkspaceOnAnyHost(t, currentUser()))
	w.writeText(t, "redis.yaml", `roles:
  db: {system: redis, ready_timeout: 2m, setup: "sh -c 'echo {{.Address}} >{{.Folder}}/real'"}`)
	const script = `import chaosctl_up, redis
with chaosctl_up.Chaos().fault('drop_acks(request="PING")'):
    db = redis.from_url("redis://" + open("real").read().strip())
    db.ping()`
	r := w.runCommand(t, w.confinedUser(t, upRedis("--allow", "real", "--", "python3", "-c", script)...))
	r.wantStatus(t, 1)
	wantPrinted(t, r, "connections from command/node1 to db/node0 bypass its listener")
}
