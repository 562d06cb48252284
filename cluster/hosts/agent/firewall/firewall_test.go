//go:build integration

package firewall_test

import (
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/cluster/hosts/agent/firewall"
	"chaosctl/test/support/sshhosts"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestHostChangesItsRules(t *testing.T) {
	const foreign = " rule ip filter INPUT ct state established,related accept"
	for _, test := range []struct {
		backend, change, leak string
		lacksNft              bool
	}{
		{backend: "nft", change: "iptables -A INPUT -j ACCEPT; iptables -I FORWARD -j ACCEPT; ip6tables -I INPUT -j ACCEPT"},
		{backend: "nft", change: "nft add" + foreign},
		{backend: "nft", change: "nft add" + foreign, leak: "lost sight", lacksNft: true},
		{backend: "nft", change: "nft insert" + foreign, leak: "inserted"},
		{backend: "nft", change: "nft flush ruleset", leak: "removed"},
		{backend: "legacy", change: "iptables-legacy -A INPUT -j ACCEPT"},
		{backend: "legacy", change: "iptables-legacy -I INPUT -j ACCEPT", leak: "inserted"},
		{backend: "legacy", change: "iptables-legacy -F", leak: "removed"},
	} {
		host := sshhosts.New(t, 0).Client
		f := firewall.Firewall{Start: func(cmd *exec.Cmd) error {
			if cmd.Args[0] != "nft" {
				cmd.Path = filepath.Join(filepath.Dir(cmd.Path), "xtables-"+test.backend+"-multi")
			} else if test.lacksNft {
				return exec.ErrNotFound
			}
			return host.Do(cmd.Start)
		}}
		var leak string
		err := host.Do(func() error {
			active, err := f.Install(firewall.NewChain("00000000", 1, "filter", false), func(bool) []string { return []string{"-j DROP"} })
			if err != nil {
				return err
			}
			changeErr := host.Command("sh", "-ec", test.change).Run()
			_, leak, err = active.Remove()
			return errors.Join(changeErr, err, f.Remove(active.Chain))
		})
		if err != nil || (leak == "") != (test.leak == "") || !strings.Contains(leak, test.leak) {
			t.Errorf("%+v: the leak is %q, the error %v", test, leak, err)
		}
		if left := host.Run("nft list ruleset; iptables-legacy-save"); strings.Contains(left, "CHAOSCTL") {
			t.Errorf("%+v leaves:\n%s", test, left)
		}
	}
}
