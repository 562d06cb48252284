package custom

import (
	"maps"
	"slices"

	"chaosctl/cluster/custom/internal/request"
	"chaosctl/cluster/custom/internal/suggest"
)

// checkRequest finds the mistakes in a request, except in its templates.
func checkRequest(s *service, m *mistakes, r *request.Request) {
	m.addFindings(request.Check(r, m.has))
	spec := r.Spec()
	for name := range spec.Save {
		checkIdentifier(m, r.Path()+".save."+name, name)
	}
	callsMethod := spec.Method != "" && spec.Request == "" // beside a request, the user means an HTTP method
	if callsMethod && s.driver == nil {
		m.add(r.Path()+".method", "it needs a persistent client: add client: {command: python3 client.py}")
	}
	if spec.Request != "" {
		checkPort(s.topology, m, r)
	}
}

func checkPort(t *topology, m *mistakes, r *request.Request) {
	port := r.Spec().Port
	named := t.ports(0)
	_, isKnown := request.Port(named, port)
	node := t.sections["node"]
	lacksDefault := node != nil && node.Port == 0 && node.Command == "" && t.portOfNode == nil
	switch {
	case port != "" && !isKnown:
		hint := suggest.Declared(slices.Collect(maps.Keys(named)), port)
		m.add(r.Path()+".port", "%q is neither a number from 1 to 65535 nor a name in node.ports%s", port, hint)
	case port == "" && lacksDefault:
		m.add(r.Path()+".port", "it is missing: chaosctl knows no port on which this system answers HTTP requests")
	}
}

// checkRequiredVariables finds the requests that leave out a variable on which the verdict, or the data of others, depends.
func checkRequiredVariables(s *service, m *mistakes) {
	require := func(variable, reason string, all ...*request.Request) {
		for _, r := range present(all...) {
			if !r.Uses(variable) {
				m.add(r.Path(), "it must send {{.%s}}%s", variable, reason)
			}
		}
	}
	r := s.requests
	if s.driver == nil {
		require("Expected", ", the value that the key must have", r.swap)
	}
	if s.topology.attach != nil {
		require("Key", ", so that it changes only keys of the campaign", r.write, r.delete, r.swap)
		require("Prefix", ", so that it removes only keys of the campaign", r.cleanup)
	}
	if s.log == nil {
		return
	}
	// Without one of these, a correct service would seem to lose or invent records.
	require("Queue", "", r.produce, r.poll) // a commit names a group, which belongs to one log
	require("Value", "", r.produce)
	require("Offset", "", r.commit)
	if s.log.Partitions > 1 {
		require("Partition", "", r.produce, r.commit)
	}
	if s.log.Groups > 1 {
		require("Group", "", r.poll, r.commit)
	}
}
