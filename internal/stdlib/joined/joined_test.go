package joined_test

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/internal/stdlib/joined"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestSplitAndMap(t *testing.T) {
	t.Parallel()
	a, b, c := errors.New("a"), errors.New("b"), fmt.Errorf("c: %w", io.EOF)
	all := errors.Join(errors.Join(a, b), c)
	if got := joined.Split(all); !slices.Equal(got, []error{a, b, c}) {
		t.Errorf("split into %q", got)
	}
	change := func(err error) error { return map[error]error{a: b, c: a, nil: c}[err] }
	for err, want := range map[error]string{all: "b\na", a: "b", b: "<nil>", nil: "<nil>"} {
		if got := fmt.Sprint(joined.Map(err, change)); got != want {
			t.Errorf("%q becomes %q, want %q", err, got, want)
		}
	}
}

func TestCallsAreConcurrentAndErrorsInOrder(t *testing.T) {
	t.Parallel()
	items := []error{nil, errors.New("a"), errors.New("b")}
	for want, run := range map[string]func([]error, func(int, error) error) error{"a\nb": joined.Each[error], "a": joined.First[error]} {
		var begun sync.WaitGroup
		begun.Add(len(items))
		err := run(items, func(_ int, item error) error {
			begun.Done()
			begun.Wait()
			return item
		})
		if fmt.Sprint(err) != want {
			t.Errorf("got %q, want %q", err, want)
		}
	}
}
