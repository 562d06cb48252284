//go:build e2e

package compat_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/test/support/sshhosts"
)

const attachedContainers = `attach:
  nodes: [{host: a, container: kv0}, {host: a, container: kv1}, {host: a, container: kv2}]
  health: {command: "true", timeout: 30s}
  health_timeout: 2m
node: {port: 8080, ready_timeout: 1m}
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
read_all: {request: GET /keys}
delete: {request: "DELETE /keys/{{.Key}}"}
`

// startContainers runs the nodes under testdata/docker.sh. Its mounts exist only on the test host.
func startContainers(t *testing.T, old programs) attachedService {
	t.Helper()
	s := attachedService{dir: t.TempDir(), Bed: sshhosts.New(t, 1)}
	fill := strings.NewReplacer("@DIR@", s.dir, "@BIN@", old.bin).Replace
	writeFile(t, filepath.Join(s.dir, "docker"), fill(readFile(t, "testdata/docker.sh")))
	writeFile(t, filepath.Join(s.dir, "service.yaml"), attachedContainers)
	host := s.Hosts[0]
	host.Run(fill(`set -e
		mount -t tmpfs -o mode=755 tmpfs /usr/local/bin; install @DIR@/docker /usr/local/bin
		mkdir /run/groups; mount --bind "$(findmnt --first-only --noheadings --types cgroup2 --output TARGET)" /run/groups
		ip link add containers type bridge; ip addr add 198.19.1.254/24 dev containers; ip link set containers up`))
	for _, name := range []string{"kv0", "kv1", "kv2"} {
		host.Run("/usr/local/bin/docker create " + name)
		t.Cleanup(func() { host.Run("/usr/local/bin/docker rm " + name) })
		host.Run("/usr/local/bin/docker start " + name)
	}
	waitForContainers(t, host)
	return s
}

func waitForContainers(t *testing.T, host *sshhosts.Host) {
	t.Helper()
	for node := range 3 {
		url := fmt.Sprintf("http://198.19.1.%d:8080/health", node+1)
		waitFor(t, url, func() bool { return host.Command("curl", "-fm", "30", "--noproxy", "*", url).Run() == nil })
	}
}

// checkContainerJournals is checkJournals for a stopped container, and for rules in the networks of containers.
func checkContainerJournals(t *testing.T, old, current programs) {
	s := startContainers(t, old)
	host := s.Hosts[0]
	isImpaired := func() bool {
		rules := host.Run("ip -all netns exec iptables-save")
		return strings.Contains(rules, "\n-A ") || len(host.PIDs("chaosctl example-stor[e]")) < 3
	}
	for _, faults := range []string{"partition(nodes=2)", "kill(node=1)"} {
		s.abandon(t, old, faults)
		if !isImpaired() {
			t.Fatalf("%s: the release has left nothing to heal", faults)
		}
		s.heal(t, current)
		waitForContainers(t, host)
		if isImpaired() {
			t.Errorf("%s is still active", faults)
		}
	}
}
