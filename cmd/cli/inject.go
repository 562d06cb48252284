package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/cli/termtext"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/campaign"
	"chaosctl/runner/catalog"
	"chaosctl/runner/event"
	"chaosctl/runner/tools/inject"
	"chaosctl/runner/tools/up/api"
)

const injectHelp = `Usage: chaosctl inject --system FILE [FLAGS] FAULT [-- COMMAND...]

FILE describes an existing service with the key attach. The fault lasts while COMMAND runs. Without a command, it lasts
as long as --for or its parameter for says, or else until Ctrl-C. Killed nodes stay down, except pods.
No key is written. If the service stays unhealthy, the fault is healed early and COMMAND gets SIGTERM.
Within chaosctl up, leave --system out: the fault then hits that cluster.

EXAMPLES
   chaosctl inject --system staging.yaml 'pause(node=primary)' --dry-run
   chaosctl inject --system staging.yaml 'kill(node=1)' --for 5m
   chaosctl inject --system staging.yaml 'partition(nodes=minority)' -- k6 run load.js

EXIT STATUS
   that of COMMAND, else 0 healed   2 usage error   3 no effect, or the service stayed unhealthy
   4 refused, nothing was injected   5 a fault may still be active   130, 143 interrupted`

// Statuses of a command that cannot be started, as in a shell.
const (
	exitNotExecutable = 126
	exitNotFound      = 127
)

func injectCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "inject",
		Usage:       "hold one fault on an existing service, without a workload",
		ArgsUsage:   "FAULT [-- COMMAND...]",
		Description: injectHelp,
		Flags: slices.Concat([]cli.Flag{
			&cli.StringFlag{Name: flagSystem, DefaultText: "the cluster of chaosctl up", Usage: "inject into the service that the file `SYSTEM` describes"},
			&cli.DurationFlag{Name: flagFor, DefaultText: "no limit", Usage: "heal the fault after `DURATION`, even if the command still runs"},
			&cli.StringFlag{Name: flagSeed, DefaultText: "random", Usage: "derive every random choice from `HEX`"},
			faultFileFlag(), setFlag(), outputFlag(formatText, formatJSON),
		}, attachFlags(), sshFlags()),
		Before: func(*cli.Context) error { return nil }, // the action checks the arguments
		Action: env.inject,
	}
}

func (env Env) inject(c *cli.Context) error {
	args := c.Args().Slice()
	switch {
	case len(args) == 0 || args[0] == "--":
		return usageError("give a fault, such as 'pause(node=1)': chaosctl faults lists them")
	case len(args) > 1 && (args[1] != "--" || len(args) == 2):
		return usageError("give one fault, and a command only after --, as in: chaosctl inject --system FILE pause -- sleep 10")
	case !c.IsSet(flagSystem) && env.Getenv(api.URLVariable) == "":
		return usageError("--%s is missing: it is the file that describes the service", flagSystem)
	case c.IsSet(flagFor) && c.Duration(flagFor) <= 0:
		return usageError("--%s: %v must be above 0", flagFor, c.Duration(flagFor))
	case !c.IsSet(flagSystem):
		return injectLive(env, c, api.Client(env.Getenv(api.URLVariable)))
	}
	settings, r, err := withHosts(c, campaign.Request{
		System: c.String(flagSystem), Set: systemSettings(c), FaultFiles: c.StringSlice(flagFaultFile), Seed: c.String(flagSeed),
	}).Resolve(env.Registry)
	if err != nil {
		return err
	}
	env.warn(catalog.Warnings(settings))
	settings.Faults = args[:1]
	plan, err := inject.New(r, settings)
	if err != nil {
		return err
	}
	h, err := newHeldFault(env, c)
	if err != nil {
		return err
	}
	if ok, err := env.admit(c, plan.Survey); !ok {
		return err
	}
	return h.run(c, plan)
}

func newHeldFault(env Env, c *cli.Context) (*heldFault, error) {
	h := &heldFault{env: env, limit: c.Duration(flagFor), stop: make(chan struct{})}
	if args := c.Args().Slice(); len(args) > 2 {
		h.command = exec.Command(args[2], args[3:]...)
		h.command.Stdin = env.Stdin
		h.command.Stdout = termtext.Unguarded(env.Stdout)
		h.command.Stderr = termtext.Unguarded(env.Stderr)
		if _, err := exec.LookPath(h.command.Path); err != nil {
			return nil, notStarted(err)
		}
	}
	return h, nil
}

func notStarted(err error) error {
	status := exitNotExecutable
	if errors.Is(err, exec.ErrNotFound) || errors.Is(err, fs.ErrNotExist) {
		status = exitNotFound
	}
	return &failure{status, codeUsage, fmt.Errorf("run the command: %w", err)}
}

// heldFault is a run of inject.
type heldFault struct {
	env     Env
	labels  func(nodes []int) string
	command *exec.Cmd     // nil without one
	limit   time.Duration // 0 for none

	isLive bool // within chaosctl up, Ctrl-C is the usual end, and a command does not pass without an effect

	stop      chan struct{} // closed to heal the fault
	stopOnce  sync.Once
	ended     chan struct{} // closed at the end of the command; nil before its start
	err       error         // of the command
	isAborted bool          // the fault has ended, but not because it was asked to
	signal    os.Signal     // the first one
}

func (h *heldFault) heal() { h.stopOnce.Do(func() { close(h.stop) }) }

// faultHolder holds faults on an existing service, or on the cluster of chaosctl up.
type faultHolder interface {
	Labels(nodes []int) string
	Duration() time.Duration
	Run(context.Context, inject.Options) (inject.Result, error)
}

func (h *heldFault) run(c *cli.Context, plan faultHolder) error {
	h.labels = plan.Labels
	if h.command == nil && h.limit == 0 {
		h.limit = plan.Duration()
	}
	ctx, cancel := context.WithCancelCause(c.Context)
	defer cancel(nil)
	injected, healing, done := make(chan []history.FaultWindow, 1), make(chan struct{}), make(chan struct{})
	var result inject.Result
	var err error
	go func() {
		defer close(done)
		result, err = plan.Run(ctx, inject.Options{
			Executable: h.env.Executable, Stop: h.stop, EndsAfterSteps: h.command == nil, Limit: h.limit, Expired: h.heal,
			Injected: func(windows []history.FaultWindow) { injected <- windows }, Healing: func() { close(healing) },
		})
	}()
	h.supervise(injected, healing, done, cancel)
	if context.Cause(ctx) != nil {
		return &failure{signalStatus(h.signal), codeInterrupted, errors.New("stopped at once; the agent on each host heals the fault")}
	}
	if err != nil {
		return err
	}
	return h.report(c, result)
}

// supervise returns once the fault is healed and the command has ended.
func (h *heldFault) supervise(injected <-chan []history.FaultWindow, healing, done <-chan struct{}, kill context.CancelCauseFunc) {
	var ended <-chan struct{}
	var signaled time.Time
	endsEarly := func() {
		if !wait.IsClosed(h.stop) {
			h.isAborted = true
			h.heal()
			h.send(syscall.SIGTERM)
		}
	}
	for done != nil || ended != nil || len(injected) > 0 {
		select {
		case windows := <-injected:
			h.begin(windows)
			ended = h.ended
		case <-ended:
			ended = nil
			h.heal()
		case <-healing:
			healing = nil
			fmt.Fprintln(h.env.Stderr, "Healing, and waiting until the service is healthy")
			endsEarly()
		case <-done:
			done = nil
			endsEarly()
		case signal := <-h.env.Signals:
			if h.signal == nil {
				h.signal, signaled = signal, time.Now()
				h.heal()
				h.send(signal)
			} else if time.Since(signaled) >= repeatWindow {
				kill(errSecondSignal)
				h.send(syscall.SIGKILL)
			}
		}
	}
}

// begin announces the active fault and starts the command.
func (h *heldFault) begin(windows []history.FaultWindow) {
	until := "until Ctrl-C"
	if h.command != nil {
		until = "while the command runs"
	} else if h.limit > 0 {
		until = "for " + h.limit.String()
	}
	for _, w := range windows {
		if len(w.Nodes) == 0 {
			fmt.Fprintf(h.env.Stderr, "Running the steps of %s\n", oneLine(faultName(w)))
			continue
		}
		fmt.Fprintf(h.env.Stderr, "Holding %s on %s %s\n", oneLine(faultName(w)), h.labels(w.Nodes), until)
	}
	if h.signal != nil || h.isAborted {
		return
	}
	if h.command == nil {
		return
	}
	if err := h.command.Start(); err != nil {
		h.err = notStarted(err)
		h.heal()
		return
	}
	h.ended = make(chan struct{})
	go func() {
		defer close(h.ended)
		h.err = h.command.Wait()
	}()
}

func faultName(w history.FaultWindow) string {
	return faultexpr.Read(w.Fault).Kind // its parameter for may not apply
}

func (h *heldFault) send(signal os.Signal) {
	if h.ended != nil {
		_ = h.command.Process.Signal(signal) // it may have ended
	}
}

func (h *heldFault) describeHold(w history.FaultWindow, lasted time.Duration) string {
	if ms, ok := w.Facts[inject.RestartFact]; ok {
		after := time.Duration(ms) * time.Millisecond
		return fmt.Sprintf("%s ended %s, but Kubernetes began a restart after %v of %v", faultName(w), h.labels(w.Nodes), after, lasted)
	}
	return fmt.Sprintf("%s was held on %s for %v", faultName(w), h.labels(w.Nodes), lasted)
}

// report prints the result. Problems of the fault or the service come before the status of the command.
func (h *heldFault) report(c *cli.Context, r inject.Result) error {
	type held struct {
		Fault      string           `json:"fault"`
		Nodes      []int            `json:"nodes"`
		Effective  bool             `json:"effective"`
		Reason     string           `json:"reason,omitempty"`
		DurationMS float64          `json:"duration_ms"`
		Facts      map[string]int64 `json:"facts"`
	}
	all, out := []held{}, h.env.Stdout
	if h.command != nil && c.String(flagOutput) == formatText { // stdout belongs to the command
		out = h.env.Stderr
	}
	var noEffect error
	for _, w := range r.Windows {
		lasted := w.HealStarted - w.ActiveFrom
		all = append(all, held{faultName(w), w.Nodes, w.Effective, w.Reason, metrics.Milliseconds(lasted), w.Facts})
		effect := ""
		if !w.Effective {
			effect, noEffect = ", without effect: "+w.Reason, &failure{status: exitInconclusive}
		}
		if c.String(flagOutput) == formatText {
			fmt.Fprintln(out, oneLine(h.describeHold(w, lasted.Round(time.Millisecond))+effect))
		}
	}
	if c.String(flagOutput) == formatJSON {
		if err := printJSON(out, all); err != nil {
			return outputError(err)
		}
	}
	exit, hasExited := errors.AsType[*exec.ExitError](h.err)
	switch {
	case r.StopReason != nil && (len(r.Windows) > 0 || h.signal == nil || r.StopReason.Code == event.HealUnproven):
		return stopFailure(r.StopReason, h.signal)
	case h.isLive && h.signal == os.Interrupt && h.command == nil:
		return noEffect
	case h.signal != nil:
		return interrupted(h.signal)
	case hasExited && exit.ExitCode() < 0:
		return &failure{status: signalStatus(exit.Sys().(syscall.WaitStatus).Signal())}
	case hasExited:
		return &failure{status: exit.ExitCode()}
	case h.err != nil, h.command != nil && !h.isLive:
		return h.err
	}
	return noEffect
}
