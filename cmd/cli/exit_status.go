package cli

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/process/image"
	"chaosctl/cluster/sandbox"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/joined"
	"chaosctl/metrics"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/event"
	"chaosctl/runner/fleet"
	"chaosctl/runner/plugin"
)

// Exit statuses of chaosctl; see docs/guides/campaigns.md. After a signal, the status is 128 plus the
// number of the signal.
const (
	ExitPass         = 0 // every gating check passed
	exitFail         = 1 // the system broke a guarantee
	exitUsage        = 2 // invalid command line
	exitInconclusive = 3 // not enough evidence, or an error of the host or of chaosctl
	exitRefused      = 4 // this host cannot do it; nothing was started
	exitUnhealed     = 5 // a fault may still be active
)

// Stable codes of errors.
const (
	codeUsage        = "E_USAGE"
	codeUnknownFault = "E_UNKNOWN_FAULT"
	codeBadParameter = "E_BAD_PARAMETER"
	codeFaultRefused = "E_FAULT_UNSUPPORTED"
	codeNoSandbox    = "E_NO_SANDBOX"
	codeNoLab        = "E_NO_LAB"
	codeNoBinary     = "E_NO_BINARY"
	codePlugin       = "E_PLUGIN"
	codeNoDatabase   = "E_NO_DATABASE"
	codeEngine       = "E_ENGINE"
	codeOutput       = "E_OUTPUT"
	codeLocked       = "E_LOCKED"
	codeNotReady     = "E_NOT_READY"
	codeNotReached   = "E_NOT_REACHED"
	codeWriteRefused = "E_WRITE_REFUSED"
	codeUnhealthy    = "E_UNHEALTHY"
	codeUnconfirmed  = "E_UNCONFIRMED"
	codeHarness      = "E_HARNESS"
	codeNoRun        = "E_NO_RUN"
	codeUnhealed     = "E_UNHEALED"
	codeInterrupted  = "E_INTERRUPTED"
)

// failure is a result other than a pass: an exit status, and an error with its stable code. The error
// is nil if the command's output has explained the failure.
type failure struct {
	status int
	code   string
	err    error
}

func (f *failure) Error() string {
	if f.err == nil {
		return fmt.Sprintf("exit status %d", f.status)
	}
	return f.err.Error()
}

func (f *failure) Unwrap() error { return f.err }

func usageError(format string, args ...any) error {
	return &failure{exitUsage, codeUsage, fmt.Errorf(format, args...)}
}

// outputError reports that results could not be written.
func outputError(err error) error {
	if err == nil {
		return nil
	}
	return &failure{exitInconclusive, codeOutput, err}
}

// failures splits joined errors and classifies each.
func failures(err error) []*failure { return each.Map(joined.Split(err), classify) }

func classify(err error) *failure {
	var (
		classified *failure
		folder     *campaign.FolderError
	)
	switch {
	case errors.As(err, &classified):
		return classified
	case errors.As(err, &folder) && folder.IsLocked:
		return &failure{exitRefused, codeLocked, err}
	case errors.As(err, &folder):
		return &failure{exitRefused, codeOutput, err}
	case is[*campaign.StoreError](err):
		return &failure{exitInconclusive, codeOutput, err}
	case is[*runner.FieldError](err), is[*campaign.InputError](err):
		return &failure{exitUsage, codeUsage, err}
	case is[*fault.UnknownFaultError](err):
		return &failure{exitUsage, codeUnknownFault, err}
	case is[*fault.SyntaxError](err), is[*fault.ParameterError](err), is[*fault.ScheduleError](err):
		return &failure{exitUsage, codeBadParameter, err}
	case is[*fault.UnsupportedError](err):
		return &failure{exitRefused, codeFaultRefused, err}
	case is[*sandbox.UnavailableError](err):
		return &failure{exitRefused, codeNoSandbox, err}
	case is[*lab.UnavailableError](err):
		return &failure{exitRefused, codeNoLab, err}
	case is[*fleet.Error](err):
		return &failure{exitRefused, codeEngine, err}
	case is[*runner.BinaryError](err), is[*image.Error](err):
		return &failure{exitRefused, codeNoBinary, err}
	case is[*attach.UnhealthyError](err):
		return &failure{exitRefused, codeUnhealthy, err}
	case errors.Is(err, attach.ErrUnconfirmed):
		return &failure{exitRefused, codeUnconfirmed, err}
	case is[*plugin.Error](err):
		return &failure{exitRefused, codePlugin, err}
	}
	return &failure{exitInconclusive, codeHarness, err}
}

// exitStatus returns the status with the highest priority.
func exitStatus(all []*failure) int {
	status := ExitPass
	for _, f := range all {
		if priority(f.status) > priority(status) {
			status = f.status
		}
	}
	return status
}

// priority orders statuses: unhealed, a signal, usage, refused, fail, inconclusive, pass. Usage errors
// come before refusals, because fixing them may change what is refused.
func priority(status int) int {
	switch status {
	case exitUnhealed:
		return 6
	case exitUsage:
		return 4
	case exitRefused:
		return 3
	case exitFail:
		return 2
	case exitInconclusive:
		return 1
	case ExitPass:
		return 0
	}
	return 5
}

// outcome returns nil if a campaign passed.
func outcome(result runner.Result, signal os.Signal) error {
	return errors.Join(verdictFailure(result.Summary.Verdict), stopFailure(result.StopReason, signal))
}

func verdictFailure(v metrics.Verdict) error {
	switch v {
	case metrics.Pass:
		return nil
	case metrics.Fail:
		return &failure{status: exitFail}
	}
	return &failure{status: exitInconclusive}
}

// stopFailure returns nil if a campaign ran to its end, or if its verdict explains the early stop.
func stopFailure(s *event.StopReason, signal os.Signal) error {
	if s == nil {
		return nil
	}
	err := errors.New(s.Message)
	switch s.Code {
	case event.FailedFast, event.EnoughEvidence:
		return nil
	case event.HealUnproven:
		return &failure{exitUnhealed, codeUnhealed, err}
	case event.Interrupted:
		return &failure{signalStatus(signal), codeInterrupted, err}
	case event.WriteRefused:
		return &failure{exitInconclusive, codeWriteRefused, err}
	case event.Unhealthy:
		return &failure{exitInconclusive, codeUnhealthy, err}
	case event.PortConflict:
		return &failure{exitRefused, codeNoLab, err}
	case event.NotReady:
		return &failure{exitInconclusive, codeNotReady, err}
	}
	return &failure{exitInconclusive, codeHarness, err}
}

// signalStatus returns the status that a shell reports for a process that the signal ended.
func signalStatus(signal os.Signal) int {
	if s, ok := signal.(syscall.Signal); ok {
		return 128 + int(s)
	}
	return exitInconclusive
}

func is[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}
