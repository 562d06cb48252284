package plugin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
)

// faultDescription is the answer of a fault to describe.
type faultDescription struct {
	envelope
	Name    string   `json:"name"` // optional, because the name of the file decides
	Summary string   `json:"summary"`
	Params  []param  `json:"params"`
	Needs   []string `json:"needs"` // programs

	Weight  fault.Weight   `json:"weight"`
	Tactics []fault.Tactic `json:"tactics"`
}

type param struct {
	Name    string   `json:"name"`
	Default scalar   `json:"default"`
	Help    string   `json:"help"`
	Type    string   `json:"type"` // text if empty
	Choices []string `json:"choices"`
	Min     int      `json:"min"`
	Max     *int     `json:"max"`
}

// scalar is a text that JSON may also give as a number or a boolean.
type scalar string

// UnmarshalJSON implements json.Unmarshaler.
func (s *scalar) UnmarshalJSON(text []byte) error {
	if strings.ContainsAny(string(text[:1]), `"[{n`) {
		return json.Unmarshal(text, (*string)(s))
	}
	*s = scalar(text)
	return nil
}

// The parameters of every fault, and the types of the others.
const (
	paramNode = "node"
	paramFor  = "for"

	typeText     = "text"
	typeNumber   = "number"
	typeDuration = "duration"

	maxParams = 32
)

// description decodes the stored answer to describe, whose envelope and name are given too.
func (p Plugin) description(answer any, e *envelope, name *string) error {
	switch err := decode(p.Description, answer); {
	case err != nil:
		return p.errorf("%s %w", verbDescribe, err)
	case e.Protocol == nil:
		return p.errorf(`%s must print a JSON object with "protocol": %d`, verbDescribe, protocol)
	case *name != "" && *name != p.Name:
		return p.errorf("it calls itself %q, but its file names it %q", *name, p.Name)
	}
	return nil
}

// Kind returns the fault of a described plug-in, or an *Error. It runs nothing.
func (p Plugin) Kind() (fault.Kind, error) {
	var d faultDescription
	if err := p.description(&d, &d.envelope, &d.Name); err != nil {
		return fault.Kind{}, err
	}
	if err := d.validate(); err != nil {
		return fault.Kind{}, p.errorf("invalid description: %w", err)
	}
	spec := fault.Spec{
		Name: p.Name, Summary: shorten(d.Summary, maxQuote), Requirements: append([]string{p.String()}, d.Needs...),
		Needs: fault.Needs{Lab: []lab.Capability{lab.Commands, lab.LocalProcesses, lab.LocalFiles}, Programs: d.Needs},
		Params: []fault.Param{
			fault.NodeParam(paramNode, d.take(paramNode, "any"), "the node that the fault hits"),
			fault.DurationParam(paramFor, d.take(paramFor, "1s"), "how long the fault lasts"),
		},
	}
	for _, one := range d.Params {
		spec.Params = append(spec.Params, fault.Param{Name: one.Name, Default: string(one.Default), Range: one.accepted(), Help: shorten(one.Help, maxQuote)})
	}
	kind := fault.Kind{Spec: spec, Weight: d.Weight, Tactics: d.Tactics, New: func(given *fault.Params) fault.Injector {
		i := injector{plugin: p, node: given.Node(paramNode)}
		i.params = map[string]string{paramNode: i.node.String(), paramFor: given.Duration(paramFor).String()}
		for _, one := range d.Params {
			i.params[one.Name] = one.read(given)
		}
		return i
	}}
	if err := kind.Validate(); err != nil {
		return fault.Kind{}, p.errorf("invalid description: %v", err) //nolint:errorlint // it is no mistake in the user's parameters
	}
	return kind, nil
}

func (d *faultDescription) validate() error {
	if strings.TrimSpace(d.Summary) == "" {
		return errors.New(`it needs a "summary"`)
	}
	if len(d.Params) > maxParams || len(d.Needs) > maxParams {
		return fmt.Errorf("it may have up to %d parameters and needs", maxParams)
	}
	texts, variables := slices.Clone(d.Needs), map[string]bool{}
	for _, p := range d.Params {
		if !slices.Contains([]string{"", typeText, typeNumber, typeDuration}, p.Type) {
			return fmt.Errorf("the type of the parameter %q must be %s, %s or %s", p.Name, typeText, typeNumber, typeDuration)
		}
		if variables[paramVariable(p.Name)] {
			return fmt.Errorf("two parameters would set %s", paramVariable(p.Name))
		}
		variables[paramVariable(p.Name)] = true
		texts = append(append(texts, string(p.Default)), p.Choices...)
	}
	for _, text := range texts {
		if shorten(text, maxQuote) != strings.TrimSpace(text) || strings.ContainsAny(text, "\t\n\v\f\r\u0085") {
			return fmt.Errorf("%.40q must be one line of up to %d bytes", text, maxQuote)
		}
	}
	return nil
}

// take removes a parameter that every fault has, and returns the default that the plug-in prefers.
func (d *faultDescription) take(name, byDefault string) string {
	if i := slices.IndexFunc(d.Params, func(p param) bool { return p.Name == name }); i >= 0 {
		byDefault = cmp.Or(string(d.Params[i].Default), byDefault)
		d.Params = slices.Delete(d.Params, i, i+1)
	}
	return byDefault
}

func (p param) highest() int {
	if p.Max == nil {
		return math.MaxInt32
	}
	return *p.Max
}

func (p param) accepted() string {
	switch {
	case len(p.Choices) > 0:
		return clean(strings.Join(p.Choices, " or "))
	case p.Type == typeNumber:
		return fmt.Sprintf("a number from %d to %d", p.Min, p.highest())
	case p.Type == typeDuration:
		return fault.DurationParam("", "", "").Range
	}
	return "any string"
}

func (p param) read(given *fault.Params) string {
	switch {
	case len(p.Choices) > 0:
		return given.Choice(p.Name, p.Choices...)
	case p.Type == typeNumber:
		return strconv.Itoa(given.Number(p.Name, p.Min, p.highest()))
	case p.Type == typeDuration:
		return given.Duration(p.Name).String()
	case strings.ContainsRune(given.Text(p.Name), 0):
		given.Reject(p.Name, "contains a NUL")
	}
	return given.Text(p.Name)
}

// injector is a plug-in with its parameters.
type injector struct {
	plugin Plugin
	node   fault.NodeChoice
	params map[string]string
}

// Preflight implements fault.Preflighter.
func (i injector) Preflight(ctx context.Context, _ lab.Host) error {
	var answer struct {
		envelope
		Unsupported string `json:"unsupported"`
		Remedy      string `json:"remedy"`
	}
	if err := i.plugin.call(ctx, supervise, request{Verb: verbCheck, Params: i.params}, &answer); err != nil {
		return &fault.UnsupportedError{Reason: err.Error()}
	}
	if answer.Unsupported != "" {
		return &fault.UnsupportedError{Reason: shorten(answer.Unsupported, maxQuote), Remedy: shorten(answer.Remedy, maxQuote)}
	}
	return nil
}

// Prepare implements fault.Preparer. The hash that a campaign stores must be that of the program which each cycle runs.
func (i injector) Prepare(context.Context, fault.Setup) (fault.Injector, error) {
	return i, endCampaign(i.plugin.Verify())
}
