package clock

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"chaosctl/cluster"
	"chaosctl/faults/fault"
	"chaosctl/internal/linux/vdso"
)

// clockProgram does a task on the host of a node, if that is another one.
const clockProgram = "change-clock"

type action int

const (
	apply action = iota
	remove
	countReaders
)

// task is an action on the clocks of some processes.
type task struct {
	Action        action
	PIDs          []int
	Offset, Drift time.Duration
}

// outcome is the result of a task on another host.
type outcome struct {
	Readers               int
	Error                 string
	IsBusy, IsUnsupported bool
}

// do returns the number of processes that have read the wrong clock, if that is the action.
func (k task) do() (readers int, err error) {
	switch k.Action {
	case apply:
		return 0, vdso.Apply(k.PIDs, vdso.Skew{Offset: k.Offset, Drift: k.Drift, Start: time.Now()})
	case remove:
		return 0, vdso.Remove(k.PIDs)
	}
	for _, pid := range k.PIDs {
		called, callErr := vdso.WasCalled(pid)
		if called {
			readers++
		}
		err = errors.Join(err, callErr)
	}
	return readers, err
}

func serveTask(_ context.Context, _ []string, in io.Reader, out io.Writer) error {
	var k task
	if err := json.NewDecoder(in).Decode(&k); err != nil {
		return err
	}
	readers, err := k.do()
	o := outcome{Readers: readers, IsBusy: errors.Is(err, vdso.ErrBusy), IsUnsupported: errors.Is(err, vdso.ErrUnsupported)}
	if err != nil {
		o.Error = err.Error()
	}
	return json.NewEncoder(out).Encode(o)
}

// hostError is the error of an outcome.
type hostError struct{ outcome }

func (e hostError) Error() string { return e.outcome.Error }

func (e hostError) Is(target error) bool {
	return target == vdso.ErrBusy && e.IsBusy || target == vdso.ErrUnsupported && e.IsUnsupported
}

// doAt is do on the host of a node.
func (k task) doAt(ctx context.Context, t fault.Target, node int) (readers int, err error) {
	if node >= len(t.Configs) || !t.Configs[node].Remote {
		return k.do()
	}
	text, err := json.Marshal(k)
	if err != nil {
		return 0, err
	}
	var stdout, stderr bytes.Buffer
	cmd := cluster.Self(clockProgram)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(text), &stdout, &stderr
	var o outcome
	if err = t.Run(ctx, node, cmd); err == nil {
		err = json.Unmarshal(stdout.Bytes(), &o)
	}
	if err != nil {
		return 0, fmt.Errorf("run %s: %w %s", clockProgram, err, bytes.TrimSpace(stderr.Bytes()))
	}
	if o.Error != "" {
		return o.Readers, hostError{o}
	}
	return o.Readers, nil
}
