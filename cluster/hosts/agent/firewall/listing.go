package firewall

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// listing holds the rules of one table by chain.
type listing map[string][]listedRule

type listedRule struct {
	jump    string // the name of a chain of chaosctl, or ""
	handle  string // for nft; empty if iptables has listed it
	dropped uint64
}

// ownName tells our chains from all others, also from those in a sandbox.
const ownName = `(CHAOSCTL-[0-9a-f]{8}-\d+)-(?:IN|OUT)`

var (
	chainSyntax   = regexp.MustCompile(`^` + ownName + `$`)
	jumpSyntax    = regexp.MustCompile(`(?:-j|jump) (` + ownName + `)`)
	counterSyntax = regexp.MustCompile(`(?: -c|counter packets) (\d+) .*(?:-j DROP| drop)`)
	handleSyntax  = regexp.MustCompile(`# handle (\d+)\n`)
)

// list reads the table of a chain. iptables refuses that if nft has added one rule that it cannot show.
func (f Firewall) list(c Chain) (listing, error) {
	text, err := f.iptables(c, "-S", "-v")
	if err != nil {
		var nftErr error
		if text, nftErr = f.run("nft", "", "--handle", "list", "table", c.family(), c.Table); nftErr != nil || !strings.Contains(err.Error(), "nf_tables") {
			return nil, err
		}
	}
	l, current := listing{}, ""
	for line := range strings.Lines(text) {
		switch words := append(strings.Fields(line), "", ""); words[0] {
		case "-N", "-P":
			l[words[1]] = []listedRule{}
		case "-A":
			l[words[1]] = append(l[words[1]], parseRule(line))
		case "chain":
			current, l[words[1]] = words[1], []listedRule{}
		default:
			if current != "" && handleSyntax.MatchString(line) {
				l[current] = append(l[current], parseRule(line))
			}
		}
	}
	return l, nil
}

// CheckReadable returns an error if the table of a chain cannot be listed.
func (f Firewall) CheckReadable(c Chain) error {
	_, err := f.list(c)
	return err
}

func parseRule(line string) listedRule {
	find := func(syntax *regexp.Regexp) string { return append(syntax.FindStringSubmatch(line), "", "")[1] }
	dropped, _ := strconv.ParseUint(find(counterSyntax), 10, 64) // 0 for other rules
	return listedRule{find(jumpSyntax), find(handleSyntax), dropped}
}

func isForeign(r listedRule) bool { return r.jump == "" }

// Chains returns the chains of all sessions, as far as this host can list them.
func (f Firewall) Chains() (chains []Chain) {
	for _, table := range []string{"filter", "mangle", "nat", "security"} {
		chains = slices.Concat(chains, f.ChainsBeside(Chain{Table: table}), f.ChainsBeside(Chain{Table: table, IPv6: true}))
	}
	return chains
}

// ChainsBeside is Chains for the table of one chain.
func (f Firewall) ChainsBeside(c Chain) (chains []Chain) {
	l, _ := f.list(c) // a table that cannot be listed got no chain either
	for _, name := range slices.Sorted(maps.Keys(l)) {
		if m := chainSyntax.FindStringSubmatch(name); m != nil {
			chains = append(chains, Chain{m[1], c.Table, c.IPv6})
		}
	}
	return slices.Compact(chains)
}

// QueueTable returns the table for rules that queue packets. A queued packet skips the rest of its table, so the host should have no
// rules there.
func (f Firewall) QueueTable(ipv6 bool) string {
	if l, err := f.list(Chain{Table: "mangle", IPv6: ipv6}); err == nil && !slices.ContainsFunc(slices.Concat(l["INPUT"], l["OUTPUT"]), isForeign) {
		return "mangle"
	}
	if _, err := f.list(Chain{Table: "security", IPv6: ipv6}); err != nil {
		return "mangle"
	}
	return "security"
}
