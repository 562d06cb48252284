package symbols

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/xrash/smetrics"
)

const maxSuggestions = 5

var (
	parameterList = regexp.MustCompile(`\([^.]*\)( const)?$`)
	// decoration matches the type arguments of Go, C++ and Rust, ABI tags, and the trait of a Rust method.
	decoration = regexp.MustCompile(`\[.*\]|(\b|::)<[^<>]*>| as [^>]*>+`)
)

// Find returns the functions with a name. That may be mangled, or be the end of only one name, such as Store.Put for
// example.com/kv.(*Store).Put. The error completes a sentence about the name.
func (t Table) Find(name string) (Table, error) {
	if len(t) == 0 {
		return nil, errors.New("cannot be found in a program without symbols")
	}
	name = demangled(name)
	if exact := t.Filter(func(f Function) bool { return f.Name == name }); len(exact) > 0 {
		return exact, nil
	}
	wanted := plain(parameterList.ReplaceAllString(name, ""))
	last := lastWord(wanted)
	found := t.Filter(func(f Function) bool {
		if !strings.Contains(f.Name, last) {
			return false
		}
		before, ok := strings.CutSuffix(plain(f.Name), wanted)
		return ok && lastWord(before) == ""
	})
	switch {
	case len(found) == 0:
		return nil, fmt.Errorf("is not in the program, or was inlined%s", t.suggest(wanted, len(last)/3+1))
	case slices.ContainsFunc(found, func(f Function) bool { return plain(f.Name) != plain(found[0].Name) }):
		return nil, fmt.Errorf("is the end of several names%s", found.suggest(wanted, 0))
	}
	return found, nil
}

// Filter returns the functions that fulfil a condition.
func (t Table) Filter(keep func(Function) bool) (kept Table) {
	for _, f := range t {
		if keep(f) {
			kept = append(kept, f)
		}
	}
	return kept
}

// plain removes the parts of a name that users need not type.
func plain(name string) string {
	if !strings.ContainsAny(name, "[<(") {
		return name
	}
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune("(*)<>", r) {
			return -1
		}
		return r
	}, decoration.ReplaceAllString(name, ""))
}

func lastWord(name string) string { return name[strings.LastIndexAny(name, "./:")+1:] }

// suggest lists the names whose last word is within an edit distance of the wanted one.
func (t Table) suggest(wanted string, maxDistance int) string {
	distance := func(a, b string) int { return smetrics.WagnerFischer(strings.ToLower(a), strings.ToLower(b), 1, 1, 1) }
	ranks := map[string]int{}
	for _, f := range t {
		name := plain(f.Name)
		if d := distance(lastWord(name), lastWord(wanted)); d <= maxDistance {
			if ranks[f.Name] = d + distance(name[max(0, len(name)-len(wanted)):], wanted); !f.IsOwn {
				ranks[f.Name]++
			}
		}
	}
	if len(ranks) == 0 {
		return ""
	}
	names := slices.SortedFunc(maps.Keys(ranks), func(a, b string) int { return cmp.Or(cmp.Compare(ranks[a], ranks[b]), cmp.Compare(a, b)) })
	return " (did you mean " + strings.Join(names[:min(len(names), maxSuggestions)], " or ") + "?)"
}
