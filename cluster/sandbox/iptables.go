package sandbox

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// In the namespace of a node, the hook of a table always jumps to baseChain, and baseChain jumps to one
// chain for each switch. The first rule of that chain decides: a jump to the other rules of the
// switch, or RETURN. So one insertion turns a switch on or off, for all its links at the same
// instant, and switches are independent. Deleting rules is slow, so a chain is only cleared when it
// is long and off. Packets pass the tables in the order below. A delayed packet skips the rest of its table only.
const (
	rawTable    = "raw"    // throttles packets
	mangleTable = "mangle" // delays packets
	filterTable = "filter" // drops packets

	baseChain  = "CHAOSCTL"
	passTarget = "RETURN"

	lockTimeout = 5  // seconds to wait for the lock of old iptables versions
	maxRules    = 64 // of a switch, before its chain is cleared
)

// hook returns the chain of a table that the received packets pass.
func hook(table string) string {
	if table == rawTable {
		return "PREROUTING"
	}
	return "INPUT"
}

func rulesChain(chain string) string { return chain + "-RULES" }

// firewall runs iptables and keeps track of the chains in all namespaces.
type firewall struct {
	backend
	hasRules bool // the backend cannot change any more

	hasBase  map[tableOfNode]bool // tables with baseChain
	sets     map[string]*linkSet  // by links and rule
	switches map[int]uint16       // the number at each node
}

type tableOfNode struct {
	node  int
	table string
}

func newFirewall() (*firewall, error) {
	b, err := findBackend("iptables")
	if err != nil {
		return nil, err
	}
	return &firewall{
		backend:  b,
		hasBase:  make(map[tableOfNode]bool),
		sets:     make(map[string]*linkSet),
		switches: make(map[int]uint16),
	}, nil
}

// openFirewall makes iptables available, unless the network is closed; mu is held.
func (n *Network) openFirewall() (err error) {
	if n.closed {
		return errClosed
	}
	if n.iptables == nil {
		n.iptables, err = newFirewall()
	}
	return err
}

// linkSet returns the set of the links for an effect and creates its chains if they are missing; mu is held. The layer
// tells equal sets apart.
func (n *Network) linkSet(ctx context.Context, links []Link, e effect, layer int) (*linkSet, error) {
	links, err := normalizeLinks(links, len(n.nodes))
	if err != nil {
		return nil, err
	}
	if err := n.openFirewall(); err != nil {
		return nil, err
	}
	intercepted := slices.DeleteFunc(slices.Clone(links), func(l Link) bool { return e.atSender == nil || n.nodes[l.From].interceptions == 0 })
	key := fmt.Sprint(links, intercepted, e.matches, e.rule, e.rate, layer)
	set := n.iptables.sets[key]
	if set == nil {
		set = &linkSet{switches: planSwitches(links, intercepted, e, len(n.nodes)), rule: fmt.Sprint(e.matches, e.rule)}
		for _, s := range set.switches {
			s.number = n.iptables.switches[s.node]
			n.iptables.switches[s.node]++
			s.table = e.table
			s.chain = fmt.Sprintf("%s-%d", baseChain, s.number)
			rule := e.rule
			if e.holdsPackets() {
				rule += fmt.Sprint(" --queue-num ", s.number)
			}
			if err := n.runAt(ctx, s, func() error { return n.iptables.install(s, rule) }); err != nil {
				return nil, err
			}
		}
		n.iptables.sets[key] = set
	}
	for _, s := range set.switches {
		if set.active || s.rules < maxRules {
			continue
		}
		if err := n.runAt(ctx, s, func() error { return n.iptables.program.ClearChain(s.table, s.chain) }); err != nil {
			return nil, err
		}
		s.rules = 0
	}
	return set, nil
}

// install creates the chains of a switch, turned off, in the namespace of the calling thread.
func (f *firewall) install(s *linkSwitch, rule string) error {
	err := f.createChains(s, rule)
	isAtSender := func(m linkMatch) bool { return m.From == s.node }
	if err == nil || !slices.ContainsFunc(s.matches, isAtSender) {
		return err
	}
	s.matches = slices.DeleteFunc(s.matches, isAtSender) // a kernel without xt_conntrack or xt_length still impairs the wire
	return f.createChains(s, rule)
}

func (f *firewall) createChains(s *linkSwitch, rule string) error {
	var rules bytes.Buffer
	line := func(format string, args ...any) { fmt.Fprintf(&rules, format+"\n", args...) }
	line("*%s", s.table)
	base := tableOfNode{s.node, s.table}
	if !f.hasBase[base] {
		line(":%s - [0:0]", baseChain)
		line("-I %s -j %s", hook(s.table), baseChain)
	}
	line(":%s - [0:0]", s.chain)
	line(":%s - [0:0]", rulesChain(s.chain))
	for _, m := range s.matches {
		line("-A %s %s %s", rulesChain(s.chain), m.condition, rule)
	}
	line("-A %s -j %s", baseChain, s.chain)
	line("COMMIT")
	if err := f.load(&rules); err != nil {
		return err
	}
	f.hasBase[base] = true
	return nil
}

// load adds rules in the format of iptables-restore, in the namespace of the calling thread.
func (f *firewall) load(rules *bytes.Buffer) error {
	err := f.restore(rules.String())
	if err != nil && !f.hasRules {
		if other, ok := f.fallback(); ok {
			f.backend = other
			err = f.restore(rules.String())
		}
	}
	f.hasRules = f.hasRules || err == nil
	return err
}

func (f *firewall) setTarget(s *linkSwitch, target string) error {
	if err := f.program.Insert(s.table, s.chain, 1, "-j", target); err != nil {
		return err
	}
	s.rules++
	return nil
}

func (f *firewall) checkPasses(s *linkSwitch) error {
	rules, err := f.program.List(s.table, s.chain) // ListById panics on an empty chain
	if err != nil {
		return err
	}
	first := ""
	if i := slices.IndexFunc(rules, func(r string) bool { return strings.HasPrefix(r, "-A ") }); i >= 0 {
		first = strings.TrimSpace(rules[i])
	}
	if want := fmt.Sprintf("-A %s -j %s", s.chain, passTarget); first != want {
		return fmt.Errorf("the first rule is %q instead of %q", first, want)
	}
	return nil
}

// countDropped updates the counters of a switch.
func (f *firewall) countDropped(s *linkSwitch) error {
	rules, err := f.program.ListWithCounters(s.table, rulesChain(s.chain))
	if err != nil {
		return err
	}
	rules = slices.DeleteFunc(rules, func(rule string) bool { return !strings.Contains(rule+" ", "-j DROP ") })
	if want := len(s.matches); len(rules) != want {
		return fmt.Errorf("found %d drop rules instead of %d: %q", len(rules), want, rules)
	}
	dropped := map[Link]uint64{}
	for i, rule := range rules {
		packets, err := packetCount(rule)
		if err != nil {
			return err
		}
		dropped[s.matches[i].Link] += packets
	}
	s.dropped = dropped
	return nil
}

// packetCount parses the counter of a rule that contains "-c PACKETS BYTES".
func packetCount(rule string) (uint64, error) {
	fields := strings.Fields(rule)
	i := slices.Index(fields, "-c")
	if i < 0 || i+1 >= len(fields) {
		return 0, errors.New("a rule has no packet counter: " + rule)
	}
	return strconv.ParseUint(fields[i+1], 10, 64)
}

// closeQueues ends all delays. The firewall may be nil.
func (f *firewall) closeQueues() error {
	if f == nil {
		return nil
	}
	var errs []error
	for _, set := range f.sets {
		for _, s := range set.switches {
			if s.queue != nil {
				errs = append(errs, s.queue.Close())
			}
		}
	}
	return errors.Join(errs...)
}
