package cycle

import (
	"strings"
	"testing"

	"chaosctl/cluster"
)

func TestNodeThatRefusesRootGetsAdvice(t *testing.T) {
	for output, want := range map[string]bool{
		"[F] Gitea is not supposed to be run as root.":                true,
		"fatal: can not run elasticsearch as root":                    true,
		"error: must not be started by the superuser":                 true,
		"error: cannot open /root/app.ini: no such file or directory": false,
		"error: the root of the tree is damaged":                      false,
	} {
		exit := &cluster.ExitedError{Status: "exit status 1", Output: []string{output}}
		if got := WithAdvice(exit.Error(), nil); strings.Contains(got, "user: nobody") != want {
			t.Errorf("got %q", got)
		}
	}
}
