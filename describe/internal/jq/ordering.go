package jq

import (
	"errors"
	"fmt"
	"reflect"

	"github.com/itchyny/gojq"
)

const compareFunction = "_checked_compare"

// ErrUnlikeTypes ends the error of a comparison that CompileStrict refuses.
var ErrUnlikeTypes = errors.New("select one number, or use tonumber or length; give a field that may be absent a default, as in (.count // 0)")

// CompileStrict is Compile for a program whose comparisons must not be decided by types alone.
//
// jq puts null before every number, and every string, array and object after. So ".balance >= 0" is true of {"balance": "-5.00"}, and
// ".misspelt < 1" of any object. Neither could fail. gojq cannot redefine operators, so the first program becomes
// "_checked_compare(.balance; 0) >= 0", which ends with an error.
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
	left, right := gojq.TypeOf(sides[0]), gojq.TypeOf(sides[1])
	if left != right || left == "null" {
		return fmt.Errorf("it compares %s with %s: %w", describeValue(sides[0]), describeValue(sides[1]), ErrUnlikeTypes)
	}
	return gojq.Compare(sides[0], sides[1])
}

func describeValue(value any) string {
	switch kind := gojq.TypeOf(value); kind {
	case "null":
		return kind
	case "number":
		return "a number"
	default:
		return fmt.Sprintf("the %s %.60s", kind, Encode(value))
	}
}
