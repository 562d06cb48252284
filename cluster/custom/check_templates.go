package custom

import (
	"cmp"
	"errors"
	"fmt"

	"chaosctl/cluster"
)

// exampleDir is the folder of the node with which templates are tried.
const exampleDir = "/node-folder"

func (d *Definition) exampleNode() cluster.NodeConfig {
	n := cluster.NodeConfig{Dir: exampleDir}
	if d.attached(0) != nil {
		for _, attached := range d.Attach.Nodes {
			n.Addresses = append(n.Addresses, attached.Address)
		}
		return n
	}
	for i := range cmp.Or(d.roles.Size(), min(max(3, d.Defaults.Nodes), maxExampleNodes)) {
		n.Addresses = append(n.Addresses, fmt.Sprintf("10.0.0.%d", i+1))
	}
	return n
}

const maxExampleNodes = 64

// checkTemplates expands all templates but those of faults.
func (d *Definition) checkTemplates(m *mistakes) {
	d.checkImages(m)
	n := d.exampleNode()
	v := d.variables(n)
	for name, o := range d.operations() {
		if o != nil {
			m.checkOperationTemplates(name, o, v)
		}
	}
	for key, text := range cmp.Or(d.TLS, &tlsSettings{}).texts() {
		m.checkText("tls."+key, text, v)
	}
	if d.Client != nil && d.Client.Command != "" {
		_, err := words(d.Client.Command, v)
		m.addTemplate("client.command", err)
	}
	if d.Attach != nil {
		d.attachedService(m)
	}
	for n.Index = range max(2, d.roles.Size()) { // conditions on .Node and .FirstStart take both branches
		if n.Index < len(n.Addresses) {
			n.HasRun = !d.isFirst(n.Index)
			if len(d.Join) > 0 {
				v := d.variables(n)
				v.Replaced = true
				d.checkStart(m, v)
			}
			d.checkStart(m, d.variables(n))
		}
		if n.HasRun = true; d.roles.Of(n.Index).Count == 1 {
			d.checkStart(m, d.variables(n))
		}
	}
}

func (d *Definition) checkStart(m *mistakes, v variables) {
	node, path := d.node(v.Node)
	if node.Command != "" {
		_, err := words(node.Command, v)
		m.addTemplate(path+".command", err)
	}
	for name, text := range node.Env {
		m.checkText(path+".env."+name, text, v)
	}
	for name, text := range node.Files {
		m.checkText(path+".files."+name, text, v)
	}
	for name, s := range node.steps(path) {
		if _, err := words(s.Command, v); s.Command == "" || !errors.Is(err, errBlank) {
			m.checkOperationTemplates(name, s.operation(), v)
		}
	}
}

func (m *mistakes) checkOperationTemplates(name string, o *Operation, v variables) {
	m.checkText(name+".request", o.Request, v)
	m.checkText(name+".body", o.Body, v)
	for header, text := range o.Headers {
		m.checkText(name+".headers."+header, text, v)
	}
	if o.Command != "" {
		_, err := words(o.Command, v)
		m.addTemplate(name+".command", err)
	}
}

func (m *mistakes) checkText(key, text string, v variables) {
	_, err := expand(text, v)
	m.addTemplate(key, err)
}

// addTemplate adds the error of a template, unless it is nil.
func (m *mistakes) addTemplate(key string, err error) {
	if inText, ok := errors.AsType[*templateError](err); ok {
		m.addInText(key, inText.line, err)
	} else if err != nil {
		m.add(key, "%w", err)
	}
}
