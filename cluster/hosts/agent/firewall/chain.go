package firewall

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
)

// Chain names the chains of one rule: one for incoming packets, and one for outgoing ones.
type Chain struct {
	Name  string `json:"name"`
	Table string `json:"table"`
	IPv6  bool   `json:"ipv6,omitempty"`
}

const namePrefix = "CHAOSCTL-"

// NewChain returns a chain of a session, which has eight hexadecimal digits.
func NewChain(session string, number int, table string, ipv6 bool) Chain {
	return Chain{fmt.Sprintf("%s%s-%d", namePrefix, session, number), table, ipv6}
}

// Session returns the session that has made the chain.
func (c Chain) Session() string { return strings.Split(c.Name, "-")[1] }

func (c Chain) family() string {
	if c.IPv6 {
		return "ip6"
	}
	return "ip"
}

type direction struct {
	outgoing     bool
	hook, suffix string
}

func directions() []direction { return []direction{{false, "INPUT", "-IN"}, {true, "OUTPUT", "-OUT"}} }

// Firewall runs iptables, and nft for what that cannot read.
type Firewall struct {
	Start func(*exec.Cmd) error // as exec.Cmd.Start
}

// lockTimeout is the number of seconds to wait for the lock of old iptables versions.
const lockTimeout = "5"

func (f Firewall) run(program, input string, args ...string) (string, error) {
	var stdout, stderr bytes.Buffer
	cmd := exec.Command(program, args...)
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

func (f Firewall) iptables(c Chain, args ...string) (string, error) {
	return f.run(c.family()+"tables", "", append([]string{"--wait", lockTimeout, "-t", c.Table}, args...)...)
}

// commit applies all lines at the same instant, or none.
func (f Firewall) commit(c Chain, lines []string) error {
	_, err := f.run(c.family()+"tables-restore", "*"+c.Table+"\n"+strings.Join(lines, "\n")+"\nCOMMIT\n", "--wait", lockTimeout, "--noflush")
	return err
}

// Remove removes whatever is left of a chain, and checks that it is gone.
func (f Firewall) Remove(c Chain) error {
	l, err := f.list(c)
	if err != nil {
		return f.removeByName(c)
	}
	if err := f.remove(c, l); err != nil {
		return err
	}
	if slices.Contains(f.ChainsBeside(c), c) {
		return errors.New("it is still there after its removal")
	}
	return nil
}

// remove deletes the parts of a chain that a listing has, in one transaction.
func (f Firewall) remove(c Chain, l listing) (err error) {
	var lines, nftLines []string
	for _, d := range directions() {
		name, table := c.Name+d.suffix, c.family()+" "+c.Table
		for _, r := range l[d.hook] {
			if r.jump == name {
				lines, nftLines = append(lines, "-D "+d.hook+" -j "+name), append(nftLines, fmt.Sprintf("delete rule %s %s handle %s", table, d.hook, r.handle))
			}
		}
		if l[name] != nil {
			lines, nftLines = append(lines, "-F "+name, "-X "+name), append(nftLines, "flush chain "+table+" "+name, "delete chain "+table+" "+name)
		}
	}
	if len(lines) == 0 || f.commit(c, lines) == nil {
		return nil
	}
	if _, err := f.run("nft", "", strings.Join(nftLines, "; ")); err != nil { // iptables finds no jump behind a rule that it cannot read
		return f.removeByName(c)
	}
	return nil
}

// removeByName needs no listing. It empties the chains first, so that they do no harm if they cannot be deleted.
func (f Firewall) removeByName(c Chain) (failure error) {
	for _, d := range directions() {
		name := c.Name + d.suffix
		_, err := f.iptables(c, "-F", name)
		if err == nil {
			_, _ = f.iptables(c, "-D", d.hook, "-j", name) // if a jump stays, the next step fails
			_, err = f.iptables(c, "-X", name)
		}
		if err != nil && !strings.Contains(err.Error(), "No chain/target/match by that name") {
			failure = cmp.Or(failure, err)
		}
	}
	return failure
}
