package expand

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"chaosctl/describe/internal/suggest"
)

// Error is a mistake in a template.
type Error struct {
	Line   int // of the text
	reason string
}

func (e *Error) Error() string { return e.reason }

// newError returns an error without the parts that are about Go.
func newError(err error, v Variables) error {
	m := regexp.MustCompile(`(?s)^template: :(\d+):(?:\d+: executing "" at <(.*?)>:)? ?(.*)$`).FindStringSubmatch(err.Error())
	if m == nil {
		return err
	}
	line, _ := strconv.Atoi(m[1])
	at := m[2]
	reason := m[3]
	switch {
	case strings.HasPrefix(reason, "can't evaluate field") && strings.HasSuffix(reason, ".Role"):
		reason = fmt.Sprintf("unknown variable %s: %s", at, suggest.Nearest(fieldsOf[Role](), at[max(0, strings.LastIndex(at, ".")):]))
	case strings.HasPrefix(reason, "can't evaluate field") && strings.HasSuffix(reason, ".Member"):
		reason = fmt.Sprintf("unknown variable %s: %s", at, suggest.Nearest(fieldsOf[Member](), at[max(0, strings.LastIndex(at, ".")):]))
	case strings.HasPrefix(reason, "can't evaluate field"):
		field, _, _ := strings.Cut(strings.TrimPrefix(reason, "can't evaluate field "), " ")
		reason = fmt.Sprintf("unknown variable %s: %s", at, v.suggestVariable(field))
	case strings.HasPrefix(reason, "map has no entry for key"):
		reason = fmt.Sprintf("unknown variable %s: %s", at, v.suggestEntry(at))
	case strings.HasPrefix(reason, "function ") && strings.HasSuffix(reason, "not defined"):
		reason += `: write variables with a dot, as {{.Port}}; the functions are ` + functionNames
	case regexp.MustCompile(`illegal number syntax|"[*/%]" in|U\+002[ABDF]`).MatchString(reason):
		reason += `: write arithmetic as {{add .Node 1}}, and variables as {{.Port}}`
	case at != "":
		reason = fmt.Sprintf("{{%s}}: %s", at, reason)
	default:
		reason += `: write variables as {{.Port}}, and two braces that mean themselves as {{"{{"}}`
	}
	return &Error{line, reason}
}

// suggestVariable says what to write instead of an unknown variable.
func (v Variables) suggestVariable(unknown string) string {
	names := append(fieldsOf[Fields](), ".Client")
	for section, declared := range v.declared() {
		if slices.Contains(declared, strings.ToLower(unknown)) {
			return fmt.Sprintf("did you mean .%s.%s?", section, strings.ToLower(unknown))
		}
	}
	all := "the variables are " + strings.Join(names, " ")
	if nearest := suggest.Nearest(names, "."+unknown); strings.HasSuffix(nearest, "?") {
		return all + "; " + nearest
	}
	return all
}

// fieldsOf returns the variables of a type, each with its dot.
func fieldsOf[T any]() (names []string) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[T]()) {
		if field.IsExported() {
			names = append(names, "."+field.Name)
		}
	}
	return names
}

// declared returns the names in the variables whose names the user chooses.
func (v Variables) declared() map[string][]string {
	return map[string][]string{
		"Vars": slices.Sorted(maps.Keys(v.Vars)), "Ports": slices.Sorted(maps.Keys(v.Ports)), "Params": slices.Sorted(maps.Keys(v.Params)),
		"Roles": slices.Sorted(maps.Keys(v.Roles)), "Values": slices.Sorted(maps.Keys(v.Values)),
	}
}

// suggestEntry says what to write instead of a variable such as .Vars.x that is not declared.
func (v Variables) suggestEntry(variable string) string {
	section, name, _ := strings.Cut(strings.TrimLeft(variable, "$."), ".")
	name, rest, _ := strings.Cut(name, ".")
	if port, isPort := strings.CutPrefix(rest, "Ports."); isPort && v.Roles[name].Nodes != nil {
		return "declare it under roles." + name + ".ports" + suggest.Declared(slices.Collect(maps.Keys(v.Roles[name].Ports)), port)
	}
	if declared := v.declared()[section]; len(declared) > 0 {
		return suggest.Nearest(declared, name)
	}
	return "declare it under " + cmp.Or(map[string]string{"Ports": "node.ports", "Roles": "roles", "Params": "the params of a fault", "Values": "values, or save of an earlier step"}[section], "vars")
}
