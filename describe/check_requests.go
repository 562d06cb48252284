package describe

import (
	"maps"
	"slices"

	"golang.org/x/net/http/httpguts"

	"chaosctl/describe/internal/request"
	"chaosctl/describe/internal/suggest"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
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
	if m.has(r.Path() + ".at") {
		checkAt(s.topology, m, r)
	}
}

func checkAt(t *topology, m *mistakes, r *request.Request) {
	spec := r.Spec()
	names := each.Map(t.roles, func(role history.Role) string { return role.Name })
	section, _ := t.section(spec.At)
	switch {
	case len(names) == 0:
		m.add(r.Path()+".at", "it names a role, but the description has no roles: remove it, or describe the nodes under roles")
	case !slices.Contains(names, spec.At):
		m.add(r.Path()+".at", "there is no role %q%s", spec.At, suggest.Declared(names, spec.At))
	case section.hasNoPort && spec.Request != "" && spec.Port == "":
		m.add(r.Path()+".at", "the role %s has no port: give the role or the request one", spec.At)
	}
}

// checkSessions finds the mistakes in login and headers.
func checkSessions(d *Definition, s *service, m *mistakes) {
	v := exampleVariables(s)
	drawing := v
	drawing.Seed = 1
	checkSteps(m, drawing, s.requests.login)
	ofCluster := s.requests.clusterValueNames()
	for _, r := range s.requests.login {
		for name := range r.Spec().Save {
			if slices.Contains(ofCluster, name) {
				m.add(r.Path()+".save."+name, "setup saves a value of this name too: choose another one, such as my_%s", name)
			}
		}
	}
	for name, text := range d.Headers {
		if !httpguts.ValidHeaderFieldName(name) {
			m.add("headers."+name, "%q is no name of a header: use letters, digits and -, as in X-Api-Key", name)
		}
		m.addTemplate("headers."+name, request.CheckText(text, withExamples(v, savedNames(s.requests.login))))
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

// checkHashedKeys finds the requests that must return keys which the service never gets. All writes would seem lost.
func checkHashedKeys(r *requests, m *mistakes) {
	steps := r.writeSteps()
	usesKey := slices.ContainsFunc(steps, func(step *request.Request) bool { return step.Uses("Key") })
	if !usesKey || slices.ContainsFunc(steps, (*request.Request).ShowsKey) {
		return
	}
	const problem = "it must return the keys, but write sends only their uuid or number: also store {{.Key}} in a field, and return that"
	if r.readAll != nil {
		m.add(r.readAll.Path(), "%s, or use read in place of read_all", problem)
	}
	if r.events != nil {
		m.add(r.events.Path(), "%s", problem)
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
	require("Position", ", after which the events begin", r.events)
	if len(r.acquire) > 0 {
		require("Key", ", the name of the lock", r.acquire[len(r.acquire)-1])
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
