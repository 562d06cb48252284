package sandbox

import (
	"bytes"
	"fmt"
	"os/exec"
	"strconv"
	"strings"

	"github.com/coreos/go-iptables/iptables"
)

// backend is one variant of iptables. A kernel may have the tables of iptables-nft, those of iptables-legacy, or both.
type backend struct {
	program     *iptables.IPTables
	restorePath string
}

func findBackend(name string) (backend, error) {
	path, err := exec.LookPath(name)
	if err != nil {
		return backend{}, fmt.Errorf("find the program %s (on Debian: apt-get install iptables): %w", name, err)
	}
	program, err := iptables.New(iptables.Path(path), iptables.Timeout(lockTimeout))
	if err != nil {
		return backend{}, fmt.Errorf("run %s: %w", name, err)
	}
	return backend{program: program, restorePath: path + "-restore"}, nil
}

// restore adds rules in the namespace of the calling thread.
func (b backend) restore(rules string) error {
	cmd := exec.Command(b.restorePath, "--noflush", "--wait", strconv.Itoa(lockTimeout))
	cmd.Stdin = strings.NewReader(rules)
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("run %s: %w: %s", b.restorePath, err, bytes.TrimSpace(output))
	}
	return nil
}

// works adds a rule without an effect.
func (b backend) works() bool { return b.restore("*filter\n-A FORWARD\nCOMMIT\n") == nil }

// fallback returns another backend if this one does not work at all. The choice does not depend on the rules of a fault, so every
// sandbox uses the backend that the probes have tried.
func (b backend) fallback() (_ backend, ok bool) {
	if b.works() {
		return backend{}, false
	}
	for _, name := range []string{"iptables-legacy", "iptables-nft"} {
		if other, err := findBackend(name); err == nil && other.works() {
			return other, true
		}
	}
	return backend{}, false
}
