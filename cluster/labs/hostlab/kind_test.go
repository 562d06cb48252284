package hostlab

import (
	"strings"
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestInvalidHosts(t *testing.T) {
	for list, want := range map[string]string{
		"a,,b":               `invalid host ""`,
		"-oProxyCommand":     "invalid host",
		"a b":                "invalid host",
		"a:99999":            "the port must be",
		"a=b":                "must be an IP address",
		"a=0.0.0.0":          "must be an IP address",
		"root:hunter2@a":     "has a password",
		"root:hunter2=x@a,b": "has a password",
	} {
		if _, err := Kind(Options{Hosts: strings.Split(list, ",")}); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v, want %s", list, err, want)
		}
	}
}

func TestNodesShareAHostOnlyWithDifferentPorts(t *testing.T) {
	for _, test := range []struct {
		hosts string
		step  int
		fits  bool
	}{
		{"a,b,c", 0, true}, {"a,b", 0, false}, {"a,b,a", 0, false}, {"a", 1, true}, {"a=127.0.0.1,a=127.0.0.2,u@[::1]:22", 0, true},
	} {
		kind, err := Kind(Options{Hosts: strings.Split(test.hosts, ","), Port: func(node int) int { return 7000 + node*test.step }})
		if err != nil {
			t.Fatal(err)
		}
		if err := kind.CheckNodes(3); (err == nil) != test.fits {
			t.Errorf("%+v: %v", test, err)
		}
	}
}
