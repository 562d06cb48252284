package firewall

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"chaosctl/internal/stdlib/wait"
)

// Active is an installed chain. It is watched, because the host may reload its firewall, or put a rule of its own first.
type Active struct {
	Chain

	firewall Firewall
	rules    map[direction]int
	stop     func()

	mu      sync.Mutex // guards the fields below
	events  int        // the socket for the changes of nf_tables, or -1
	dropped uint64
	leak    string
}

// checkInterval is the longest gap that may go unseen with iptables-legacy, which announces no changes.
const checkInterval = 250 * time.Millisecond

// Install makes rules active, before all rules of the host. The function returns those of a direction.
func (f Firewall) Install(c Chain, rulesOf func(outgoing bool) []string) (*Active, error) {
	a := &Active{Chain: c, firewall: f, rules: map[direction]int{}, events: subscribe()}
	var lines []string
	for _, d := range directions() {
		if name, rules := c.Name+d.suffix, rulesOf(d.outgoing); len(rules) > 0 {
			a.rules[d], lines = len(rules), append(lines, "-N "+name, "-I "+d.hook+" -j "+name)
			for _, rule := range rules {
				lines = append(lines, "-A "+name+" "+rule)
			}
		}
	}
	if err := f.commit(c, lines); err != nil {
		a.unsubscribe()
		return nil, err
	}
	if !a.readEvents() { // not even its own
		a.unsubscribe()
	}
	watching, cancel := context.WithCancel(context.Background())
	var watcher sync.WaitGroup
	a.stop = func() { cancel(); watcher.Wait() }
	watcher.Go(func() {
		for ticks := time.Tick(checkInterval); wait.For(watching, ticks); {
			a.mu.Lock()
			if a.readEvents(); a.events < 0 && a.leak == "" {
				a.check()
			}
			a.mu.Unlock()
		}
	})
	return a, nil
}

// Status returns the number of dropped packets, and why others may have escaped the rules, or "".
func (a *Active) Status() (dropped uint64, leak string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.check()
	return a.dropped, a.leak
}

// Remove removes the chain, and returns its last Status. It can be called again after an error.
func (a *Active) Remove() (dropped uint64, leak string, _ error) {
	a.stop()
	a.mu.Lock()
	defer a.mu.Unlock()
	l := a.check()
	if a.unsubscribe(); l != nil && a.firewall.remove(a.Chain, l) == nil {
		return a.dropped, a.leak, nil
	}
	return a.dropped, a.leak, a.firewall.Remove(a.Chain)
}

const (
	wasRemoved  = "another program has removed or reloaded the rules in the table "
	wasOutrun   = "another program has inserted a rule in the table "
	wasUnproven = "chaosctl has lost sight of its rules in the table "
)

func (a *Active) report(leak string) { a.leak = cmp.Or(a.leak, leak+a.Table) }

// check compares the table with what was installed; mu is held. It returns nil if the table cannot be listed.
func (a *Active) check() listing {
	l, err := a.firewall.list(a.Chain)
	if a.readEvents(); err != nil {
		a.report(wasUnproven)
		return nil
	}
	var dropped uint64
	for d, count := range a.rules {
		name := a.Name + d.suffix
		switch at := slices.IndexFunc(l[d.hook], func(r listedRule) bool { return r.jump == name }); {
		case at < 0 || len(l[name]) != count:
			a.report(wasRemoved)
		case slices.ContainsFunc(l[d.hook][:at], isForeign):
			a.report(wasOutrun)
		}
		for _, r := range l[name] {
			dropped += r.dropped
		}
	}
	a.dropped = max(a.dropped, dropped)
	return l
}

// eventBuffer holds the announcements of some ten thousand rules.
const eventBuffer = 16 << 20

func subscribe() int {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_NETFILTER)
	if err != nil {
		return -1
	}
	// If these fail, Install misses its own rules, or sees the overflow.
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, eventBuffer)
	_ = unix.Bind(fd, &unix.SockaddrNetlink{Family: unix.AF_NETLINK, Groups: 1 << (unix.NFNLGRP_NFTABLES - 1)})
	return fd
}

func (a *Active) unsubscribe() {
	if fd := a.events; fd >= 0 {
		a.events = -1
		go func() { _ = unix.Close(fd) }() // that waits until the kernel has freed deleted rules
	}
}

// readEvents notices changes however short they were; mu is held. It reports whether an event has named the chain.
func (a *Active) readEvents() (isNamed bool) {
	const newRule, deletedRule = unix.NFNL_SUBSYS_NFTABLES<<8 | unix.NFT_MSG_NEWRULE, unix.NFNL_SUBSYS_NFTABLES<<8 | unix.NFT_MSG_DELRULE
	for buffer := make([]byte, 1<<16); a.events >= 0; {
		size, err := unix.Read(a.events, buffer)
		if err != nil {
			if errors.Is(err, unix.ENOBUFS) {
				a.report(wasUnproven)
			}
			break
		}
		messages, _ := syscall.ParseNetlinkMessage(buffer[:size]) // the kernel sends whole ones
		for _, m := range messages {
			isOwn := bytes.Contains(m.Data, []byte(a.Name+"-"))
			switch isNamed = isNamed || isOwn; {
			case m.Header.Type == deletedRule && isOwn:
				a.report(wasRemoved)
			case m.Header.Type == newRule && m.Header.Flags&unix.NLM_F_APPEND == 0 && !bytes.Contains(m.Data, []byte(namePrefix)) && a.isInHook(m.Data):
				a.report(wasOutrun)
			}
		}
	}
	return isNamed
}

// isInHook reports whether the message about a rule names a chain from which ours is called.
func (a *Active) isInHook(message []byte) bool {
	attributes, _ := nl.ParseRouteAttrAsMap(message[nl.SizeofNfgenmsg:])
	text := func(kind uint16) string { return unix.ByteSliceToString(attributes[kind].Value) }
	isFamily := message[0] == unix.NFPROTO_IPV4 && !a.IPv6 || message[0] == unix.NFPROTO_IPV6 && a.IPv6
	return isFamily && text(unix.NFTA_RULE_TABLE) == a.Table &&
		slices.ContainsFunc(directions(), func(d direction) bool { return a.rules[d] > 0 && d.hook == text(unix.NFTA_RULE_CHAIN) })
}
