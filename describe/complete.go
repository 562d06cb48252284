package describe

import (
	"cmp"
	"path/filepath"

	"chaosctl/describe/internal/expand"
)

// complete sets defaults and finds the mistakes in a definition.
func complete(d *Definition, m *mistakes) {
	check := func(ok bool, key, format string, args ...any) {
		if !ok {
			m.add(key, format, args...)
		}
	}
	completePlacement(d, m)
	completeRouting(d, m)
	completeRoles(d, m)
	for path, n := range sectionsOf(d) {
		completeNode(d, m, path, n)
	}
	completeAttach(d, m)
	completeTrust(d)
	checkPublicNames(d, m)
	hasKeys := d.Write != nil || cmp.Or(d.Read, d.ReadAll, d.Delete) != nil
	hasOtherLoad := d.isApplication() || d.Queue != nil || d.Lock != nil
	needsNoKeys := d.needsNoWorkload || d.hasOnlyNodes() || hasOtherLoad && !hasKeys
	switch {
	case needsNoKeys:
	case !hasKeys && d.Client == nil && d.Watch == nil:
		m.add("operations", "it is missing: say what clients do, or give a store write and read. To use your own tests, name their command: "+
			"chaosctl up --system FILE -- COMMAND tries them, and run in place of up adds faults")
	default:
		check(d.Write != nil || d.Client != nil, "write", "it is missing: it says how a client writes a key")
		check(d.readsKeys() || d.ReadAll != nil || d.Watch != nil, "read", "read and read_all are missing: one of them is needed to find lost writes")
	}
	check(d.Tmp == "" || d.Tmp == "private" || d.Tmp == "host", "tmp", "%q must be private or host", d.Tmp)
	d.Name = cmp.Or(d.Name, "custom")
	if _, err := expand.Words(d.Version, expand.Variables{}); d.Version != "" && err != nil {
		m.add("version", "%w", err)
	}
	g := &d.Guarantees
	if g.Consistency == "" {
		g.Consistency = eventual
	}
	check(g.Consistency != linearizable || d.readsKeys(), "guarantees.consistency", "linearizable needs read, which reads one key")
	_, hasCopies := m.positions["guarantees.copies"]
	check(g.Copies > 0 || !hasCopies, "guarantees.copies", "%d must be at least 1", g.Copies)
	if d.ReadAll != nil && d.ReadAll.NotFound == nil {
		d.ReadAll.NotFound = []string{} // a 404 may also mean a wrong path, and then all keys would seem lost
	}
	check(g.statement().Isolation == "" || d.Client != nil, "guarantees.isolation", "transactions need a client with txn")
	checkClient(d, m)
	checkSwap(d, m)
	checkSettings(d, m)
	checkQueue(d, m)
	completeWatch(d, m)
	completeLock(d, m)
	checkRegressions(d, m)

	s := compile(d)
	for _, r := range s.requests.all {
		checkRequest(s, m, r)
	}
	checkRequiredVariables(s, m)
	checkHashedKeys(s.requests, m)
	checkTemplates(s, m)
	checkApplication(d, s, m)
	checkAllOrNothing(d, m)
	checkDrivers(d, s, m)
	checkSessions(d, s, m)
	checkFaults(d, s, m)
	checkMaintenance(s, m)
	checkUp(s, m)
}

// completeNode is complete for node or for a role.
func completeNode(d *Definition, m *mistakes, path string, n *Node) {
	check := func(ok bool, key, format string, args ...any) {
		if !ok {
			m.add(path+"."+key, format, args...)
		}
	}
	check(n.Command != "" || n.Image != "" || d.Attach != nil, "command", "it is missing: it is the command that starts a node")
	if _, isGiven := m.positions[path+".port"]; !isGiven && d.Compose == nil && n.system == "" {
		n.Port = defaultPort
	}
	check(isPort(n.Port) || n.hasNoPort, "port", "%d must be from 1 to 65535", n.Port)
	checkWithoutPort(d, m, path, n)
	for name, port := range n.Ports {
		checkIdentifier(m, path+".ports."+name, name)
		check(isPort(port), "ports."+name, "%d must be from 1 to 65535", port)
	}
	check(n.ReadyTimeout >= 0, "ready_timeout", "%v must not be negative", n.ReadyTimeout)
	for name := range n.Files {
		check(filepath.IsLocal(name) && filepath.Clean(name) != ".", "files."+name, "it must be a path in the data folder of the node, without .. or / at its beginning")
	}
}
