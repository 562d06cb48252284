package campaign

import (
	"fmt"

	"chaosctl/internal/stdlib/joined"
)

// InputError is a mistake of the user.
type InputError struct{ Err error }

func (e *InputError) Error() string { return e.Err.Error() }
func (e *InputError) Unwrap() error { return e.Err }

func inputError(format string, args ...any) error { return &InputError{fmt.Errorf(format, args...)} }

// asInputErrors marks each of several errors as a mistake of the user.
func asInputErrors(err error) error {
	return joined.Map(err, func(one error) error { return &InputError{one} })
}
