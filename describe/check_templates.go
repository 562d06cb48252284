package describe

import (
	"errors"
	"slices"

	"chaosctl/cluster/process/image"
	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/request"
)

// exampleDir is the folder of the node with which templates are tried.
const exampleDir = "/node-folder"

const maxExampleNodes = 64

// checkTemplates expands the templates of nodes and of requests for keys and queues.
func checkTemplates(s *service, m *mistakes) {
	t := s.topology
	r := s.requests
	checkImages(s, m)
	n := t.exampleNode()
	v := t.variables(n)
	checkSteps(m, exampleClientVariables(s), r.writeSteps())
	checkSteps(m, exampleClientVariables(s), present(r.delete, r.swap, r.read, r.readAll, r.leader))
	checkSteps(m, exampleClientVariables(s), present(r.declare, r.produce, r.poll, r.commit, r.health, r.cleanup))
	checkSteps(m, exampleClientVariables(s), present(r.events, r.position))
	checkSteps(m, exampleClientVariables(s), slices.Concat(r.acquire, present(r.renew, r.release)))
	for _, start := range r.starts {
		checkSteps(m, v, present(start.formCluster))
		checkSteps(m, exampleVariables(s), present(start.ready))
	}
	for key, text := range s.tls.settings.texts() {
		m.checkText("tls."+key, text, v)
	}
	if s.driver != nil && s.driver.Command != "" {
		_, err := expand.Words(s.driver.Command, v)
		m.addTemplate("client.command", err)
	}
	if t.attach != nil {
		attachedService(s, m)
	}
	for n.Index = range min(max(2, t.roles.Size()), len(n.Addresses)) { // conditions on .Node and .FirstStart take both branches
		n.HasRun = !t.isFirst(n.Index)
		v := t.variables(n)
		checkStart(s, m, v)
		if len(r.join) > 0 {
			v.Replaced = true
			checkStart(s, m, v)
		}
		if t.roles.Of(n.Index).Count == 1 {
			n.HasRun = true
			checkStart(s, m, t.variables(n))
		}
	}
}

// exampleValue stands for a value that is known only in a campaign. Arithmetic needs a number.
const exampleValue = "1"

func withExamples(v expand.Variables, names []string) expand.Variables {
	saved := map[string]any{}
	for _, name := range names {
		saved[name] = exampleValue
	}
	return v.WithSaved(saved)
}

// exampleVariables returns the variables of a node in a cluster that is set up.
func exampleVariables(s *service) expand.Variables {
	return withExamples(s.topology.variables(s.topology.exampleNode()), s.requests.clusterValueNames())
}

// exampleClientVariables adds the values of a client that has logged in.
func exampleClientVariables(s *service) expand.Variables {
	return withExamples(exampleVariables(s), savedNames(s.requests.login))
}

// checkSteps expands the templates of requests, each with the values that those before it save.
func checkSteps(m *mistakes, v expand.Variables, steps []*request.Request) {
	for _, r := range steps {
		findings := request.CheckTemplates(r, v)
		if slices.Contains([]request.Place{request.Init, request.Setup, request.AfterStart}, r.Place()) { // a command may be meant for other nodes
			findings = slices.DeleteFunc(findings, func(f request.Finding) bool { return errors.Is(f.Err, expand.ErrBlank) })
		}
		m.addFindings(findings)
		v = withExamples(v, savedNames(present(r)))
	}
}

func checkStart(s *service, m *mistakes, v expand.Variables) {
	node, path := s.topology.node(v.Node)
	for role := range s.topology.dependencies(v.Role) { // they are set up before the node starts
		v = withExamples(v, savedNames(s.requests.starts["roles."+role].setup))
	}
	if node.Command != "" {
		_, err := expand.Words(node.Command, v)
		m.addTemplate(path+".command", err)
	}
	for name, text := range node.Env {
		m.checkText(path+".env."+name, text, v)
	}
	for name, text := range node.Files {
		m.checkText(path+".files."+name, text, v)
	}
	checkSteps(m, v, s.requests.starts[path].init)
	for earlier := range v.Node {
		if _, other := s.topology.node(earlier); other != path && !s.topology.isDependency(v.Role) {
			v = withExamples(v, savedNames(s.requests.starts[other].setup))
		}
	}
	checkSteps(m, v, s.requests.starts[path].setup)
	checkSteps(m, withExamples(v, s.requests.clusterValueNames()), s.requests.starts[path].afterStart)
}

func checkImages(s *service, m *mistakes) {
	for path, n := range s.topology.sections {
		switch name, err := s.launcher.imageName(n); {
		case n.Image == "":
		case s.topology.attach != nil:
			m.add(path+".image", "attach describes an existing service: remove image or attach")
		case err != nil:
			m.addTemplate(path+".image", err)
		case name == n.Image: // a var may get its value later
			m.addTemplate(path+".image", image.CheckName(name))
		}
	}
}
