package firewall

import (
	"bytes"
	"fmt"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
)

// Chain names the chains of one rule: one for incoming packets, and one for outgoing ones.
type Chain struct {
	Name  string `json:"name"`
	Table string `json:"table"`
	IPv6  bool   `json:"ipv6,omitempty"`
}

// chainSyntax tells our chains from all others, also from those in a sandbox.
var chainSyntax = regexp.MustCompile(`(?m)^-N (CHAOSCTL-[0-9a-f]{8}-\d+)-(?:IN|OUT)$`)

// NewChain returns the chain for a rule. The session has eight hexadecimal digits.
func NewChain(session string, number int, r Rule) Chain {
	c := Chain{Name: fmt.Sprintf("CHAOSCTL-%s-%d", session, number), Table: "filter", IPv6: !r.Flows[0].From.Is4()}
	if r.IsQueued() || r.Tag {
		c.Table = "mangle" // a delayed packet skips the rest of its table, which must not be the host's filter
	}
	if r.Redirect > 0 {
		c.Table = "nat"
	}
	return c
}

// Session returns the session that has made the chain.
func (c Chain) Session() string { return strings.Split(c.Name, "-")[1] }

type direction struct {
	outgoing     bool
	hook, suffix string
}

func directions() []direction { return []direction{{false, "INPUT", "-IN"}, {true, "OUTPUT", "-OUT"}} }

// Firewall runs iptables.
type Firewall struct {
	Start func(*exec.Cmd) error // as exec.Cmd.Start
}

// lockTimeout is the number of seconds to wait for the lock of old iptables versions.
const lockTimeout = "5"

func (f Firewall) run(c Chain, suffix, input string, args ...string) (string, error) {
	program := "iptables" + suffix
	if c.IPv6 {
		program = "ip6tables" + suffix
	}
	var stdout, stderr bytes.Buffer
	cmd := exec.Command(program, append([]string{"--wait", lockTimeout}, args...)...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(input), &stdout, &stderr
	err := f.Start(cmd)
	if err == nil {
		err = cmd.Wait()
	}
	if err != nil {
		return "", fmt.Errorf("run %s: %w: %s", program, err, strings.Join(strings.Fields(stderr.String()), " "))
	}
	return stdout.String(), nil
}

// commit applies all lines at the same instant, or none.
func (f Firewall) commit(c Chain, lines []string) error {
	_, err := f.run(c, "-restore", "*"+c.Table+"\n"+strings.Join(lines, "\n")+"\nCOMMIT\n", "--noflush")
	return err
}

// Install makes a rule active, before all rules of the host.
func (f Firewall) Install(c Chain, r Rule, control Control, queue uint16) error {
	var lines []string
	for _, d := range directions() {
		rules := r.Lines(d.outgoing, control, queue)
		if len(rules) == 0 {
			continue
		}
		name := c.Name + d.suffix
		lines = append(lines, "-N "+name, "-I "+d.hook+" -j "+name)
		for _, rule := range rules {
			lines = append(lines, "-A "+name+" "+rule)
		}
	}
	return f.commit(c, lines)
}

// list returns the rules of the chain's table with their counters.
func (f Firewall) list(c Chain) (string, error) { return f.run(c, "", "", "-t", c.Table, "-S", "-v") }

var counterSyntax = regexp.MustCompile(` -c (\d+) \d+`)

func (c Chain) dropped(listing string) (packets uint64) {
	for line := range strings.Lines(listing) {
		if m := counterSyntax.FindStringSubmatch(line); m != nil && strings.HasPrefix(line, "-A "+c.Name+"-") && strings.Contains(line, "-j DROP") {
			n, _ := strconv.ParseUint(m[1], 10, 64)
			packets += n
		}
	}
	return packets
}

// Dropped returns the number of packets that a chain has dropped. It returns an error if the chain no longer exists.
func (f Firewall) Dropped(c Chain) (uint64, error) {
	listing, err := f.list(c)
	if err == nil && !strings.Contains(listing, "-j "+c.Name+"-") {
		err = fmt.Errorf("another program has removed the iptables chain %s", c.Name)
	}
	return c.dropped(listing), err
}

// Remove removes whatever is left of a chain. It returns the number of dropped packets, and whether the chain was still active.
func (f Firewall) Remove(c Chain) (dropped uint64, wasActive bool, err error) {
	listing, err := f.list(c)
	if err != nil {
		return 0, false, err
	}
	var lines []string
	for _, d := range directions() {
		name := c.Name + d.suffix
		for range strings.Count(listing, "-j "+name+"\n") {
			lines, wasActive = append(lines, "-D "+d.hook+" -j "+name), true
		}
		if strings.Contains(listing, "-N "+name+"\n") {
			lines = append(lines, "-F "+name, "-X "+name)
		}
	}
	if len(lines) > 0 {
		err = f.commit(c, lines)
	}
	return c.dropped(listing), wasActive, err
}

// Chains returns the chains of all sessions, as far as this host can list them.
func (f Firewall) Chains() []Chain {
	var chains []Chain
	for _, c := range []Chain{
		{Table: "filter"}, {Table: "mangle"}, {Table: "nat"}, {Table: "filter", IPv6: true}, {Table: "mangle", IPv6: true}, {Table: "nat", IPv6: true},
	} {
		listing, _ := f.list(c) // a table that cannot be listed got no chain either
		for _, m := range chainSyntax.FindAllStringSubmatch(listing, -1) {
			if c.Name != m[1] {
				c.Name = m[1]
				chains = append(chains, c)
			}
		}
	}
	return chains
}
