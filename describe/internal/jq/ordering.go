package jq

import (
	"errors"
	"fmt"
	"reflect"

	"github.com/itchyny/gojq"
)

const compareFunction = "_checked_compare"

// ErrUnlikeTypes ends the error of a comparison that CompileStrict refuses.
var ErrUnlikeTypes = errors.New("select one number, or use tonumber or length")

// CompileStrict is Compile for a program whose comparisons must not be decided by types alone.
//
// jq puts every string, array and object after every number. So ".balance >= 0" is true of {"balance": "-5.00"}, and could never
// fail. gojq cannot redefine operators, so that program becomes "_checked_compare(.balance; 0) >= 0", which ends with an error.
func CompileStrict(text string, variables ...string) *Program {
	return compile(text, variables, func(query *gojq.Query) (*gojq.Code, error) {
		visitQueries(reflect.ValueOf(query), checkOrdering)
		return gojq.Compile(query, gojq.WithVariables(variables), gojq.WithFunction(compareFunction, 2, 2, checkedCompare))
	})
}

// visitQueries uses reflection, because gojq has no visitor for its many kinds of node.
func visitQueries(node reflect.Value, visit func(*gojq.Query)) {
	switch node.Kind() {
	case reflect.Pointer:
		visitQueries(node.Elem(), visit)
		if query, isQuery := node.Interface().(*gojq.Query); isQuery && query != nil {
			visit(query)
		}
	case reflect.Struct:
		for _, field := range node.Fields() {
			if field.CanInterface() {
				visitQueries(field, visit)
			}
		}
	case reflect.Slice:
		for i := range node.Len() {
			visitQueries(node.Index(i), visit)
		}
	default:
	}
}

func checkOrdering(q *gojq.Query) {
	if q.Op != gojq.OpLt && q.Op != gojq.OpLe && q.Op != gojq.OpGt && q.Op != gojq.OpGe {
		return
	}
	call := &gojq.Func{Name: compareFunction, Args: []*gojq.Query{q.Left, q.Right}}
	q.Left = &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeFunc, Func: call}}
	q.Right = &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeNumber, Number: "0"}}
}

// checkedCompare returns the result of gojq.Compare, or an error.
func checkedCompare(_ any, sides []any) any {
	for i, side := range sides {
		if gojq.TypeOf(sides[1-i]) == "number" && isUnlikeNumber(side) {
			return fmt.Errorf("it compares the %s %.60s with a number: %w", gojq.TypeOf(side), Encode(side), ErrUnlikeTypes)
		}
	}
	return gojq.Compare(sides[0], sides[1])
}

// isUnlikeNumber is false for null and "". They stand for an absent number, such as an optional field or the minimum of an empty table.
func isUnlikeNumber(value any) bool {
	switch value.(type) {
	case string, []any, map[string]any:
		return value != ""
	}
	return false
}
