package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"chaosctl/cluster/hosts/agent/firewall"
	"chaosctl/cluster/hosts/agent/wire"
	"chaosctl/internal/network/netspace"
)

const opTryRules wire.Op[Rehearsal, string] = "rehearse rules"

// Rehearsal names a kind of rule.
type Rehearsal struct {
	IPv6, Queued bool
	IsDry        bool      // it changes nothing, and only finds the table
	Process      ProcessID // in whose network; zero for that of the host
}

// RehearseRules installs a rule without an effect, and removes it as a guardian would. It returns the table.
func (a *Agent) RehearseRules(ctx context.Context, r Rehearsal) (string, error) {
	return call(ctx, a, opTryRules, r)
}

// journaledChain is an installed chain with the entry that removes it.
type journaledChain struct {
	*firewall.Active

	entry string
}

func removalOf(c firewall.Chain) string { return "remove the iptables chain " + c.Name }

func (s *server) firewall() firewall.Firewall { return firewall.Firewall{Start: s.start} }

func (s *server) firewallIn(space netspace.Namespace) firewall.Firewall {
	return firewall.Firewall{Start: space.Starter(s.start)}
}

func (s *server) install(space netspace.Namespace, table string, ipv6 bool, rules func(outgoing bool) []string) (*journaledChain, error) {
	c := firewall.NewChain(s.journal.Name(), int(s.numbers.Add(1)), table, ipv6)
	entry, err := s.journal.Add(Undo{What: removalOf(c), Chain: &c, Network: space.ID})
	if err != nil {
		return nil, err
	}
	var active *firewall.Active
	err = space.Do(func() (err error) {
		active, err = s.firewallIn(space).Install(c, rules)
		return err
	})
	if err != nil {
		return nil, errors.Join(err, s.journal.Forget(entry))
	}
	if space.ID == "" {
		s.tables.Store(firewall.Chain{Table: table, IPv6: ipv6}, true)
	}
	return &journaledChain{active, entry}, nil
}

func (s *server) uninstall(c *journaledChain) (t tally, err error) {
	if t.Packets, t.Leak, err = c.Remove(); err != nil {
		return t, fmt.Errorf("%s: %w", removalOf(c.Chain), err)
	}
	return t, s.journal.Forget(c.entry)
}

func (s *server) rehearseRules(_ context.Context, r Rehearsal) (string, error) {
	space, err := netspace.Of(r.Process)
	if err != nil {
		return "", err
	}
	defer space.Close()
	table, f := "filter", s.firewallIn(space)
	if r.Queued {
		table = f.QueueTable(r.IPv6)
	}
	if r.IsDry {
		return table, nil
	}
	c, err := s.install(space, table, r.IPv6, func(bool) []string { return []string{"-j RETURN"} })
	if err != nil {
		return "", err
	}
	_, err = s.uninstall(c)
	if err = cmp.Or(err, f.Remove(c.Chain)); err != nil {
		return "", fmt.Errorf("a rule could not be removed again: %w", err)
	}
	if err := f.CheckReadable(c.Chain); err != nil {
		return "", fmt.Errorf("its rules cannot be read: %w", err)
	}
	return table, nil
}

// removeOwnChains also finds those that the host has saved during a fault, and loaded after it.
func (s *server) removeOwnChains() (err error) {
	for table := range s.tables.Range {
		for _, c := range s.firewall().ChainsBeside(table.(firewall.Chain)) {
			if c.Session() == s.journal.Name() {
				err = errors.Join(err, s.firewall().Remove(c))
			}
		}
	}
	return err
}
