package message

import (
	"regexp"
	"sync"
)

// pattern compiles an expression at its first use. A campaign starts this program many times, and few of those processes meet a failure.
func pattern(expression string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) })
}
