package kube_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/hosts/kube"
)

// fakeKubectl denies the rights that match a pattern of the shell. It returns a function that lists its calls.
func fakeKubectl(t *testing.T, denied string, pods ...string) func() string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "kubectl")
	script := fmt.Sprintf(`#!/bin/sh
echo "$*" >>"$0.calls"
case $3 in
config) printf 'staging\nshop' ;;
auth) case "$*" in %s) echo no; exit 1 ;; *) echo yes ;; esac ;;
get) echo '{"items": [%s]}' ;;
esac`, denied, strings.Join(pods, ","))
	if err := os.WriteFile(path, []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", filepath.Dir(path))
	return func() string {
		text, _ := os.ReadFile(path + ".calls")
		return string(text)
	}
}

func pod(name, metadata, spec string) string {
	return fmt.Sprintf(`{"metadata": {"name": %q %s}, "spec": {"containers": [{"name": "db"}] %s}}`, name, metadata, spec)
}

func TestDiscover(t *testing.T) {
	const owned = `, "generateName": "db-", "ownerReferences": [{"kind": "StatefulSet"}]`
	for _, test := range []struct {
		denied, want string
		pods         []string
	}{
		{"none", "{staging shop [{db-2 a=b db} {db-10 a=b db}] }", []string{pod("db-10", owned, ""), pod("db-2", owned, ""), pod("db-3", `, "deletionTimestamp": "x"`, "")}},
		{"none", "{web-57f-x a=b web}", []string{pod("web-57f-x", `, "generateName": "web-57f-", "labels": {"pod-template-hash": "57f"}`, "")}},
		{"none", "no pod in the namespace shop", nil},
		{"*=exec|*=log", "get pods/log in the namespace shop, to create pods/exec in the namespace chaosctl", nil},
		{"*delete?pods", "[{db a=b db}] you lack the right to delete pods", []string{pod("db", owned, "")}},
		{"none", "no controller", []string{pod("db", "", "")}},
		{"none", "would lose its data", []string{pod("db", owned, `, "volumes": [{"emptyDir": {}}]`)}},
		{"none", "has the containers a, b", []string{`{"spec": {"containers": [{"name": "a"}, {"name": "b"}]}}`}},
	} {
		fakeKubectl(t, test.denied, test.pods...)
		if got := fmt.Sprint(kube.Discover(t.Context(), attach.Kubernetes{Selectors: []string{"a=b"}})); !strings.Contains(got, test.want) {
			t.Errorf("got %s, want %s", got, test.want)
		}
	}
}

func TestAgentWithoutImageIsRemoved(t *testing.T) {
	calls := fakeKubectl(t, "none", `{"spec": {"containers": [{"name": "agent"}]},
		"status": {"containerStatuses": [{"name": "agent", "state": {"waiting": {"reason": "ErrImagePull"}}}]}}`)
	_, err := kube.StartAgent(t.Context(), attach.Kubernetes{Context: "staging"}, "m1", agent.Options{})
	if err == nil || !strings.Contains(err.Error(), "agent_image") || !strings.Contains(calls(), "--context=staging --namespace=chaosctl delete job") {
		t.Errorf("error %v after the calls\n%s", err, calls())
	}
}
