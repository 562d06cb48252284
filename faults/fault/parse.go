package fault

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/xrash/smetrics"

	"chaosctl/internal/input/faultexpr"
)

// Parse reads a fault of one of the kinds: a name, or name(key=value,key=value). Durations are written as in Go, node
// sets as 0 or 0+2, booleans as true or false, and any text in double quotes. It returns a *SyntaxError, an
// *UnknownFaultError, or one *ParameterError for each mistake, joined.
func Parse(kinds []Kind, text string) (Fault, error) {
	c, err := faultexpr.Parse(text)
	if malformed, ok := errors.AsType[*faultexpr.SyntaxError](err); ok {
		return Fault{}, (*SyntaxError)(malformed)
	}
	var known []string
	for _, k := range kinds {
		if slices.Contains(k.names(), c.Kind) {
			return k.build(c)
		}
		known = append(known, k.names()...)
	}
	slices.Sort(known)
	return Fault{}, &UnknownFaultError{Name: c.Kind, Nearest: similarNames(c.Kind, known), Known: known}
}

func (k Kind) build(c faultexpr.Fault) (Fault, error) {
	if k.New == nil {
		return Fault{}, fmt.Errorf("fault %s has no function New", c.Kind)
	}
	p := newParams(c, k.Spec, k.AliasParams[c.Kind])
	p.roles, p.ports = k.roles, k.ports
	f := Fault{Name: c.Kind, Spec: k.Spec, Injector: k.New(p), Down: p.down(), spared: p.spared(), parsedBy: &k}
	_, lasts := k.Spec.param(durationName)
	if _, isRead := p.durations[durationName]; lasts && !isRead {
		p.Duration(durationName)
	}
	if err := errors.Join(p.errs...); err != nil {
		return Fault{}, err
	}
	if f.Injector == nil {
		return Fault{}, fmt.Errorf("fault %s: New returned no injector", c.Kind)
	}
	f.Text, f.values = p.format()
	f.Duration, f.nodes = p.durations[durationName], p.nodes
	if outlaster, ok := f.Injector.(Outlaster); ok {
		f.UntilSettled = outlaster.LastsUntilSettled()
	}
	if refiner, ok := f.Injector.(Refiner); ok {
		refiner.RefineSpec(&f.Spec)
	}
	f.Spec.Needs.Lab = append(slices.Clip(f.Spec.Needs.Lab), p.needs...)
	f.Spec.Coverage = cmp.Or(f.Spec.Coverage, Coverage{Overlap: true})
	f.Spec.ConflictKey = cmp.Or(f.Spec.ConflictKey, f.Spec.Name)
	return f, nil
}

// similarNames returns up to three names that start with the text or differ from it in at most
// half of their letters, the most similar first.
func similarNames(text string, names []string) []string {
	text = strings.ToLower(text)
	distances := map[string]int{}
	var similar []string
	for _, name := range names {
		distance := smetrics.WagnerFischer(text, name, 1, 1, 1)
		if distance <= len(name)/2 || len(text) > 1 && strings.HasPrefix(name, text) {
			distances[name] = distance
			similar = append(similar, name)
		}
	}
	slices.SortStableFunc(similar, func(a, b string) int { return cmp.Compare(distances[a], distances[b]) })
	return similar[:min(3, len(similar))]
}
