package aimemory_test

import (
	"net/http"
	"os"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/cluster"
	"chaosctl/cluster/systems/aimemory"
)

func TestCommand(t *testing.T) {
	t.Setenv("AI_MEMORY_AGENT", "user")
	a := aimemory.New(aimemory.Options{Binary: "/opt/ai-memory"})
	node := cluster.NodeConfig{Addresses: []string{"198.18.0.1"}, Dir: "/data/node0"}
	base := []string{"/opt/ai-memory", "serve", "--host", "198.18.0.1", "--port", "19077"}
	if diff := cmp.Diff(base, a.Command(node).Args); diff != "" {
		t.Errorf("arguments of a single node (-want +got):\n%s", diff)
	}
	node.Addresses, node.Quorum, node.QuorumTimeout = []string{"198.18.0.1", "a:1", "b"}, 2, 200*time.Millisecond
	cmd := a.Command(node)
	want := append(base, "--quorum-writes", "2", "--quorum-peers", "http://a:1,http://b:19079", "--quorum-timeout-ms", "200")
	if diff := cmp.Diff(want, cmd.Args); diff != "" {
		t.Errorf("arguments (-want +got):\n%s", diff)
	}
	node.Index = 1
	secret := a.Command(node).Env[5] // the same for all nodes
	if !regexp.MustCompile(`^AI_MEMORY_CLUSTER_SECRET=\w{16}`).MatchString(secret) {
		t.Errorf("%s is no cluster secret", secret)
	}
	env := []string{
		"PATH=" + os.Getenv("PATH"), "HOME=/data/node0", "TMPDIR=/data/node0",
		"AI_MEMORY_DB=/data/node0/ai-memory.db", "AI_MEMORY_NO_CONFIG=1", secret, "NO_COLOR=1",
	}
	if diff := cmp.Diff(env, cmd.Env); diff != "" {
		t.Errorf("environment (-want +got):\n%s", diff)
	}
}

func TestNodeOnAnotherHostHasTheKeyOfItsClients(t *testing.T) {
	t.Parallel()
	a, keys := newAdapter(t, 0), make(chan string, 1)
	node := serve(t, func(_ http.ResponseWriter, r *http.Request) { keys <- r.Header.Get("X-API-Key") })
	node.Remote = true
	a.Write(t.Context(), node, cluster.Write{Key: "k"})
	if key := <-keys; key == "" || !slices.Contains(a.Command(node).Env, "AI_MEMORY_API_KEY="+key) {
		t.Errorf("clients send the key %q, which the node lacks", key)
	}
}
