package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"
	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/cluster/sandbox"
	"chaosctl/cluster/system"
	"chaosctl/internal/files/private"
	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/catalog"
	"chaosctl/runner/event"
	"chaosctl/runner/tools/checksystem"
)

const (
	flagClients  = "clients"
	flagCampaign = "campaign"
	flagLogs     = "logs"
	// faultFreeQuorumTimeout is longer than in a campaign, because no fault has to be noticed.
	faultFreeQuorumTimeout = 5 * time.Second
)

func checkSystemCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:      "check-system",
		Usage:     "try a system with single requests and short cycles, and say what works",
		ArgsUsage: "SYSTEM",
		Description: `SYSTEM is a name from chaosctl systems, or a file that describes your own service.

EXAMPLES
   chaosctl check-system my-service.yaml
   chaosctl check-system etcd --output json

EXIT STATUS
   0 everything works   1 something does not   2 usage error   4 refused, nothing was started`,
		Flags: append([]cli.Flag{
			nodesFlag(), binFlag(), setFlag(), faultFileFlag(), labFlag(env), allowFlag(), outputFlag(formatText, formatJSON),
			&cli.BoolFlag{Name: flagYes, DisableDefaultText: true, Usage: "on an existing service, also restart a node and try the described faults"},
			&cli.StringFlag{Name: flagLogs, Value: filepath.Join(campaign.DefaultOut, "check-system"), Usage: "keep the logs of the nodes in `FOLDER`"},
		}, hostFlags(hostsOfNodes)...),
		Before: argumentCount(1, 1, "one system"),
		Action: env.checkSystem,
	}
}

func benchCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:      "bench",
		Usage:     "measure the speed of a system without faults",
		ArgsUsage: "SYSTEM",
		Description: `Each client waits for its response before it writes again.

EXAMPLES
   chaosctl bench etcd
   chaosctl bench my-service.yaml --clients 1 --clients 32 --for 10s
   chaosctl bench etcd --campaign runs/nightly`,
		Flags: []cli.Flag{
			&cli.IntSliceFlag{Name: flagClients, Value: cli.NewIntSlice(1, 8, 64), Usage: "measure with `N` clients; repeat the flag for more numbers"},
			&cli.DurationFlag{Name: flagFor, Value: 3 * time.Second, Usage: "measure each number of clients for `DURATION`"},
			&cli.PathFlag{Name: flagCampaign, Usage: "store the result in the `FOLDER` of a campaign, so that its report shows it"},
			nodesFlag(), binFlag(), setFlag(), labFlag(env), allowFlag(), outputFlag(formatText, formatJSON),
		},
		Before: argumentCount(1, 1, "one system"),
		Action: env.bench,
	}
}

func nodesFlag() cli.Flag {
	return &cli.IntFlag{Name: flagNodes, Value: runner.DefaultNodes, DefaultText: ofSystem(runner.DefaultNodes) + " or one per host", Usage: "start `N` nodes"}
}

func binFlag() cli.Flag {
	return &cli.StringFlag{Name: flagBin, DefaultText: "that of the system next to chaosctl, else in PATH", Usage: "test the server `PROGRAM`"}
}

// faultFreeTask returns a task for the system that the first argument names.
func (env Env) faultFreeTask(c *cli.Context) (checksystem.Task, error) {
	q := campaign.Request{
		System: c.Args().First(), Program: c.String(flagBin), Set: systemSettings(c), FaultFiles: c.StringSlice(flagFaultFile),
		Nodes: given(c, flagNodes, c.Int), QuorumTimeout: faultFreeQuorumTimeout, Lab: c.String(flagLab), Allow: allowed(c),
	}
	q = withHosts(c, q)
	q.Explicit = slices.DeleteFunc(q.Explicit, func(flag string) bool { return flag != flagNodes && flag != flagLease })
	settings, r, err := q.Resolve(env.Registry)
	if err != nil {
		return checksystem.Task{}, err
	}
	env.warn(catalog.Warnings(settings))
	env.warn(catalog.ChooseLab(c.Context, r, &settings))
	place, err := r.Lab(settings.Lab)
	if err != nil {
		return checksystem.Task{}, usageError("--%s: %w", flagLab, err)
	}
	service, _ := r.System(settings.System)                  // Resolve has found it
	if settings.Definition != "" && takesWorkload(service) { // a campaign finds the mistakes in its defaults
		if len(service.Campaign.Faults) == 0 {
			q.Faults = []string{"none"}
		}
		q.Lab = r.Labs[0].Name // a default fault that the plain lab lacks is no mistake
		if _, err := campaign.New(c.Context, env.Registry, q); err != nil {
			return checksystem.Task{}, err
		}
	}
	if n := settings.Nodes; n < 1 || n > runner.MaxNodes {
		return checksystem.Task{}, usageError("--%s: %d must be from 1 to %d", flagNodes, n, runner.MaxNodes)
	}
	if err := runner.CheckProgram(service, settings.Binary); err != nil && filepath.IsAbs(settings.Binary) { // otherwise the hosts have it
		return checksystem.Task{}, err
	}
	if place.SharesHost { // before an image is fetched in vain
		if err := place.Check(c.Context); err != nil {
			return checksystem.Task{}, err
		}
	}
	if err := env.fetchImages(c, &settings, service); err != nil {
		return checksystem.Task{}, err
	}
	task := checksystem.Task{
		Selection: settings.Selection, Settings: settings.Settings, Binary: settings.Binary, Set: settings.Set, FaultFiles: settings.FaultFiles,
		Lab: settings.Lab, SharesHost: place.SharesHost, Allowed: settings.Allowed,
		Attached: !place.IsDisposable(), MayDisturb: c.Bool(flagYes), Agents: settings.Agents, Hosts: settings.Hosts,
		SecretSources: settings.SecretSources, Secrets: settings.Secrets, Images: settings.Images, Discovery: settings.Discovery,
	}
	if len(task.Hosts) > 0 {
		if err := place.CheckNodes(task.Nodes); err != nil {
			return task, usageError("--%s: %w", flagHosts, err)
		}
		return task, env.interruptible(c.Context, place.Check)
	}
	if nodes := place.Attached; task.Attached && task.Nodes != nodes {
		return task, usageError("--%s: %s has %d nodes under attach", flagNodes, service.Name, nodes)
	} else if task.Attached || task.SharesHost {
		return task, nil
	}
	return task, sandbox.Available(c.Context)
}

// takesWorkload reports whether a description says how to use its service.
func takesWorkload(service system.Kind) bool {
	_, ok := service.Open(system.Options{}).(cluster.System)
	return ok
}

func (env Env) checkSystem(c *cli.Context) error {
	task, err := env.faultFreeTask(c)
	if err != nil {
		return err
	}
	switch task.LogDir, err = logFolder(c.String(flagLogs)); {
	case err == nil:
		fmt.Fprintf(env.Stderr, "The logs of the nodes are in %s\n", oneLine(c.String(flagLogs)))
	case c.IsSet(flagLogs):
		return usageError("--%s: %w", flagLogs, err)
	default:
		fmt.Fprintf(env.Stderr, "The logs of the nodes are not kept: %v; choose a folder with --%s\n", err, flagLogs)
	}
	isShown := map[string]bool{} // each restart waits for the same things
	task.Progress = func(line string) {
		if !isShown[line] {
			isShown[line] = true
			fmt.Fprintln(env.Stderr, " ", oneLine(line))
		}
	}
	steps, failed := []checksystem.Step{}, false
	style := env.terminalStyle()
	err = runFaultFree(env, c, task, func(s checksystem.Step) {
		steps, failed = append(steps, s), failed || !s.OK
		if c.String(flagOutput) == formatText {
			verdict := metrics.Pass
			if !s.OK {
				verdict = metrics.Fail
			}
			fmt.Fprintf(env.Stdout, "%s %-10s %s\n", style.Sign(verdict), s.Name, oneLine(s.Details))
			printEvidence(env.Stdout, s)
		}
	})
	if err != nil {
		return err
	}
	if c.String(flagOutput) == formatJSON {
		if err := printJSON(env.Stdout, steps); err != nil {
			return outputError(err)
		}
	}
	if failed {
		return &failure{status: exitFail}
	}
	fmt.Fprintf(env.Stderr, "All steps passed. Next: %s run --system %s\n", env.program(), oneLine(reports.ShellPath(c.Args().First())))
	return nil
}

// printEvidence adds the request, the response and the logs of a failed step.
func printEvidence(w io.Writer, s checksystem.Step) {
	lines := [][2]string{{"request", s.Request}, {"response", s.Response}}
	for line := range strings.Lines(s.Logs) {
		lines = append(lines, [2]string{"log", strings.TrimSuffix(line, "\n")})
	}
	for _, line := range lines {
		if label, text := line[0], line[1]; text != "" {
			fmt.Fprintf(w, "    %-8s %s\n", label, oneLine(text))
		}
	}
}

// logFolder creates a folder in which this user can write, and returns its absolute path.
func logFolder(dir string) (string, error) {
	if err := private.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	if err := unix.Access(dir, unix.W_OK); err != nil {
		return "", fmt.Errorf("%s: %w", dir, err)
	}
	return filepath.Abs(dir)
}

func (env Env) bench(c *cli.Context) error {
	task, err := env.faultFreeTask(c)
	if err != nil {
		return err
	}
	if task.Attached {
		return usageError("%s is an existing service, and bench would overload it: use chaosctl run --fault none --rate OPS", c.Args().First())
	}
	if dir := c.String(flagCampaign); dir != "" {
		if _, err := os.Stat(dir); err != nil {
			return usageError("--%s: %w", flagCampaign, err)
		}
	}
	task.Clients, task.Time = c.IntSlice(flagClients), c.Duration(flagFor)
	for _, n := range task.Clients {
		if n < 1 || n > runner.MaxConcurrency {
			return usageError("--%s: %d must be from 1 to %d", flagClients, n, runner.MaxConcurrency)
		}
	}
	if task.DataDir, err = os.MkdirTemp("", "chaosctl-bench"); err != nil { // on a disk, unlike the files of a sandbox
		return outputError(err)
	}
	defer os.RemoveAll(task.DataDir)                      //nolint:errcheck // the system cleans its temporary directory
	if err := os.Chmod(task.DataDir, 0o755); err != nil { //nolint:gosec // as in a campaign, so that servers can drop root
		return outputError(err)
	}
	all := []metrics.Speed{}
	err = runFaultFree(env, c, task, func(m metrics.Speed) {
		all = append(all, m)
		fmt.Fprintf(env.Stderr, "%d clients: %.0f writes per second\n", m.Clients, m.PerSecond)
	})
	if err != nil {
		return err
	}
	if dir := c.String(flagCampaign); dir != "" {
		if err := reports.WriteBaseline(dir, reports.Baseline{System: c.Args().First(), Nodes: task.Nodes, Speeds: all}); err != nil {
			return outputError(err)
		}
	}
	if c.String(flagOutput) == formatJSON {
		return outputError(printJSON(env.Stdout, all))
	}
	var rows [][]string
	for _, m := range all {
		rows = append(rows, []string{
			strconv.Itoa(m.Clients), strconv.FormatFloat(m.PerSecond, 'f', 0, 64), strconv.FormatFloat(m.P50MS, 'f', 2, 64),
			strconv.FormatFloat(m.P95MS, 'f', 2, 64), strconv.FormatFloat(m.P99MS, 'f', 2, 64), strconv.Itoa(m.Failed),
		})
	}
	return outputError(reports.PrintTable(env.Stdout, []string{"CLIENTS", "WRITES/S", "P50 MS", "P95 MS", "P99 MS", "FAILED"}, rows, 0, 1, 2, 3, 4, 5))
}

// runFaultFree runs a task until its end or a signal.
func runFaultFree[Result any](env Env, c *cli.Context, t checksystem.Task, handle func(Result)) error {
	signal, err := env.withSignals(c.Context, func(ctx context.Context) error {
		if t.Attached { // its nodes do not end with the task, which has to clean up
			return checksystem.Run(context.WithoutCancel(ctx), env.Executable, t, ctx.Done(), handle)
		}
		return checksystem.Run(ctx, env.Executable, t, nil, handle)
	})
	if stop, ok := errors.AsType[*event.StopReason](err); ok {
		return stopFailure(stop, signal)
	}
	if signal != nil {
		return interrupted(signal)
	}
	return err
}
