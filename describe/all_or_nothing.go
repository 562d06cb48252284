package describe

import (
	"reflect"

	"github.com/goccy/go-yaml/ast"
)

const allOrNothingKey = "all_or_nothing"

// allOrNothing guarantees that a fault leaves no operation half done in the database. In a file, it is true, false or a section.
type allOrNothing struct {
	Except nameList `yaml:"except"` // tables
	Strict *bool    `yaml:"strict"` // false lets only damage fail, as without the key

	isOn bool
}

func (d *decoder) allOrNothing(path string, node ast.Node, into *allOrNothing) {
	if _, isScalar := node.(ast.ScalarNode); isScalar {
		d.decode(path, node, reflect.ValueOf(&into.isOn).Elem())
		return
	}
	d.section(path, node, reflect.ValueOf(into).Elem())
	into.isOn = true
}

func checkAllOrNothing(d *Definition, m *mistakes) {
	switch {
	case d.AllOrNothing == nil || !d.AllOrNothing.isOn:
	case d.Operations == nil:
		m.add(allOrNothingKey, "it compares the changes of operations: add operations, or remove it")
	case d.Attach != nil:
		m.add(allOrNothingKey, "chaosctl does not read the database of an existing service: remove it")
	}
}

// AllOrNothing says whether the changes of operations are compared, whether each difference fails, and which tables may differ.
func (a applicationAdapter) AllOrNothing() (isCompared, isGuaranteed bool, except []string) {
	stated := a.requests.allOrNothing
	if stated == nil {
		return true, false, nil
	}
	isStrict := stated.Strict == nil || *stated.Strict
	return stated.isOn, stated.isOn && isStrict, stated.Except
}
