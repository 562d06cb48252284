// Package systems lists the built-in systems for package runner.
//
// Deprecated: Use the Systems of chaos.Builtin.
package systems

import (
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/internal/runner"
	"chaosctl/internal/runner/catalog"
	"chaosctl/internal/sys/each"
)

// System is a replicated service in one configuration.
type System struct {
	Name    string `json:"name"`
	Summary string `json:"summary"`
	Program string `json:"program,omitempty"` // that runs a node
	Package string `json:"package,omitempty"` // of Debian, with the program
	// Weakness says which guarantee the system itself does not claim, and why; empty if there is none. Campaigns check it anyway.
	Weakness string `json:"weakness,omitempty"`
	// Unsuitable says by the name of a fault why the system cannot be tested with it.
	Unsuitable map[string]string `json:"unsuitable_faults,omitempty"`
	Defaults   Defaults          `json:"defaults"`
	// ReadsSingleKeys means that the service cannot list its keys, so that the adapter reads them one by one.
	ReadsSingleKeys bool `json:"-"`

	kind system.Kind
}

// Options are the settings of an adapter.
type Options struct {
	Program string        // the path of System.Program
	Timeout time.Duration // for the answer to a change
}

// Defaults are the settings of a campaign, unless the user chooses others.
type Defaults system.Defaults

// Default is the name of the system of campaigns that name none.
const Default = "ai-memory"

// Open returns an adapter. Each has its own connections.
func (s System) Open(o Options) cluster.System {
	settings, _ := runner.SystemSettings(s.kind, nil) // the defaults are valid
	return s.kind.Open(system.Options{Program: o.Program, Timeout: o.Timeout, Settings: settings}).(cluster.System)
}

// Kind returns the system as a chaos.Registry has it.
func (s System) Kind() system.Kind { return s.kind }

// Builtin returns the systems that need no definition.
func Builtin() []System {
	r := catalog.Builtin()
	return each.Map(r.Systems, func(k system.Kind) System { return newSystem(r, k) })
}

func newSystem(r runner.Registry, k system.Kind) System {
	s := System{
		Name: k.Name, Summary: k.Summary, Program: k.Program, Package: k.Package, Weakness: k.Weakness,
		Defaults: Defaults(k.Defaults), ReadsSingleKeys: k.ReadsSingleKeys, kind: k,
	}
	for _, f := range r.Faults {
		for _, need := range f.Spec.Needs.System {
			if slices.Contains(k.Capabilities, need) {
				continue
			}
			if s.Unsuitable == nil {
				s.Unsuitable = map[string]string{}
			}
			s.Unsuitable[f.Spec.Name] = need.Lack()
		}
	}
	return s
}

// Names returns the names of the built-in systems.
func Names() []string { return catalog.Builtin().SystemNames() }

// Selection names the system of a campaign. The zero value selects ai-memory.
type Selection runner.Selection

// Select returns the selection of a built-in system, or of a service that a file describes.
func Select(nameOrFile string) (Selection, error) {
	s, err := catalog.Select(nameOrFile)
	return Selection(s), err
}

// Resolve returns the selected system.
func (s Selection) Resolve() (System, error) {
	r, err := catalog.Extend(catalog.Builtin(), runner.Campaign{Selection: runner.Selection(s)})
	if err != nil {
		return System{}, err
	}
	k, err := r.System(s.System)
	if err != nil {
		return System{}, err
	}
	return newSystem(r, k), nil
}
