package custom

import (
	"errors"
	"slices"

	"chaosctl/cluster/custom/internal/expand"
	"chaosctl/cluster/custom/internal/request"
	"chaosctl/internal/sys/image"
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
	checkSteps(m, v, present(r.write, r.delete, r.swap, r.read, r.readAll, r.leader))
	checkSteps(m, v, present(r.declare, r.produce, r.poll, r.commit, r.health, r.cleanup))
	for _, start := range r.starts {
		checkSteps(m, v, present(start.formCluster, start.ready))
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

// checkSteps expands the templates of requests, each with the values that those before it save.
func checkSteps(m *mistakes, v expand.Variables, steps []*request.Request) {
	for _, r := range steps {
		findings := request.CheckTemplates(r, v)
		if r.Place() == request.Init || r.Place() == request.Setup { // a command may be meant for other nodes
			findings = slices.DeleteFunc(findings, func(f request.Finding) bool { return errors.Is(f.Err, expand.ErrBlank) })
		}
		m.addFindings(findings)
		saved := map[string]any{}
		for name := range r.Spec().Save {
			saved[name] = exampleValue
		}
		v = v.WithSaved(saved)
	}
}

func checkStart(s *service, m *mistakes, v expand.Variables) {
	node, path := s.topology.node(v.Node)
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
	checkSteps(m, v, s.requests.starts[path].setup)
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
