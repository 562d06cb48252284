package conformance

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"chaosctl/faults/fault"
)

// checkSpec checks what chaosctl faults prints about a kind.
func checkSpec(k fault.Kind) error {
	if err := k.Validate(); err != nil {
		return err
	}
	var errs []error
	if k.Spec.Summary == "" || strings.Contains(k.Spec.Summary, "\n") {
		errs = append(errs, fmt.Errorf("the summary %q must be one line", k.Spec.Summary))
	}
	for _, p := range k.Spec.Params {
		if p.Help == "" {
			errs = append(errs, fmt.Errorf("the parameter %s has no help text", p.Name))
		}
		_, err := fault.Parse([]fault.Kind{k}, fmt.Sprintf("%s(%s=%s)", k.Spec.Name, p.Name, strconv.Quote(p.Default)))
		if err != nil {
			errs = append(errs, fmt.Errorf("the default of %s cannot be given: %w", p.Name, err))
		}
	}
	return errors.Join(errs...)
}

// checkText checks that the text in a record repeats the fault.
func checkText(k fault.Kind, f fault.Fault) error {
	again, err := fault.Parse([]fault.Kind{k}, f.String())
	switch {
	case err != nil:
		return fmt.Errorf("the fault is stored as %q, which cannot be read: %w", f, err)
	case again.String() != f.String():
		return fmt.Errorf("the fault is stored as %q, which is read as %q", f, again)
	}
	return nil
}
