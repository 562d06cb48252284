package attach

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"chaosctl/cluster"
	"chaosctl/faults/fault"
	"chaosctl/internal/input/userpath"
	"chaosctl/internal/stdlib/each"
)

// ErrUnconfirmed reports that the user has not yet allowed a fault on a service.
var ErrUnconfirmed = errors.New("the first run of each fault on an existing service must be confirmed")

// Consent says whether the user allows changes to a service.
type Consent int

// The states of Consent.
const (
	AsStored Consent = iota // if an earlier run was confirmed
	Given
	Withheld // in a dry run
)

// permission is the subject of one stored consent: some nodes, with their hosts, addresses and commands, and maybe one fault on them.
type permission struct {
	Nodes []Node
	Fault string
	Steps []string // of a described fault
}

// permissionsFor returns what a run needs. The first permission is that for the nodes alone.
func permissionsFor(nodes []Node, faults []fault.Fault) []permission {
	all := []permission{{Nodes: nodes}}
	addresses := each.Map(nodes, func(n Node) string { return n.Address }) // unlike those of forwarded ports, they stay the same
	for _, f := range faults {
		p := permission{Nodes: nodes, Fault: f.Spec.Name}
		if stepper, ok := f.Injector.(Stepper); ok {
			for i := range nodes {
				p.Steps = append(p.Steps, stepper.Steps(cluster.NodeConfig{Index: i, Addresses: addresses})...)
			}
		}
		all = append(all, p)
	}
	return all
}

// file returns the path that records the permission.
func (p permission) file() (string, error) {
	state, _ := userpath.Expand(os.Getenv("XDG_STATE_HOME")) // without a home, the default fails too
	if !filepath.IsAbs(state) {
		home, err := os.UserHomeDir()
		if err != nil {
			return "", err
		}
		state = filepath.Join(home, ".local", "state")
	}
	content, err := json.Marshal(p)
	return filepath.Join(state, "chaosctl", "confirmed", fmt.Sprintf("%x", sha256.Sum256(content))), err
}

func (p permission) isMissing() bool {
	path, err := p.file()
	if err == nil {
		_, err = os.Stat(path)
	}
	return err != nil
}

// IsConfirmed reports whether this user has confirmed each of the faults on these nodes before.
func (s *Survey) IsConfirmed() bool {
	return len(s.permissions) > 0 && !slices.ContainsFunc(s.permissions, permission.isMissing)
}

// Confirm records that the user allows the faults on these nodes. If that fails, the next run asks again.
func (s *Survey) Confirm() {
	for _, p := range s.permissions {
		if path, err := p.file(); err == nil && os.MkdirAll(filepath.Dir(path), 0o700) == nil {
			_ = os.WriteFile(path, nil, 0o600)
		}
	}
}
