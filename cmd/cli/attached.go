package cli

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/cluster/hosts/attach"
	"chaosctl/internal/stdlib/each"
	"chaosctl/reports"
	"chaosctl/runner/campaign"
)

const (
	flagDryRun = "dry-run"
	flagYes    = "yes"
)

func attachFlags() []cli.Flag {
	return []cli.Flag{
		&cli.BoolFlag{Name: flagDryRun, DisableDefaultText: true, Usage: "print the hosts, processes and rules that would be touched on an existing service, and change nothing"},
		&cli.BoolFlag{Name: flagYes, DisableDefaultText: true, Usage: "do not ask before the first run of a fault on an existing service"},
	}
}

// admitPlan checks the host and the service. It returns false if the plan must not run.
func (env Env) admitPlan(c *cli.Context, plan *campaign.Plan) (bool, error) {
	server := plan.Attached()
	if server == nil && c.Bool(flagDryRun) {
		return false, usageError("--%s: it is for a description with attach; chaosctl starts and removes the nodes of %s itself", flagDryRun, plan.Service.Name)
	}
	if plan.Place.SharesHost { // before an image is fetched in vain
		if err := plan.Place.Check(c.Context); err != nil {
			return false, err
		}
	}
	if server == nil {
		err := env.fetchImages(c, &plan.Campaign, plan.Service)
		if err == nil {
			err = plan.Preflight(c.Context)
		}
		return err == nil, err
	}
	var err error
	plan.Confirmed, err = env.admit(c, func(ctx context.Context, consent attach.Consent) (attach.Survey, error) {
		plan.Consent = consent
		err := plan.Preflight(ctx)
		return plan.Survey, err
	})
	return plan.Confirmed, err
}

// admit surveys a service that runs already, and reports whether faults may follow.
func (env Env) admit(c *cli.Context, inspect func(context.Context, attach.Consent) (attach.Survey, error)) (bool, error) {
	var survey attach.Survey
	consent := attach.AsStored
	if c.Bool(flagDryRun) {
		consent = attach.Withheld
	} else if c.Bool(flagYes) {
		consent = attach.Given
	}
	signal, err := env.withSignals(c.Context, func(ctx context.Context) (err error) {
		survey, err = inspect(ctx, consent)
		return err
	})
	switch {
	case signal != nil:
		return false, interrupted(signal)
	case c.Bool(flagDryRun) && survey.Nodes != nil && slices.Contains([]string{formatJSON, formatJSONL}, c.String(flagOutput)):
		return false, errors.Join(err, outputError(printJSON(env.Stdout, survey)))
	case c.Bool(flagDryRun) && survey.Nodes != nil:
		return false, errors.Join(err, outputError(printSurvey(env.Stdout, survey)))
	case err != nil:
		return false, err
	case !c.Bool(flagYes) && !survey.IsConfirmed():
		if err := env.readOnly(func(*cli.Context) error { return env.ask(survey) })(c); err != nil {
			return false, err
		}
	}
	survey.Confirm()
	return true, nil
}

// ask returns nil if the user confirms a run.
func (env Env) ask(survey attach.Survey) error {
	if !env.StdinTTY {
		return fmt.Errorf("%w: see what it touches with --%s, then add --%s", attach.ErrUnconfirmed, flagDryRun, flagYes)
	}
	if err := printSurvey(env.Stderr, survey); err != nil {
		return outputError(err)
	}
	fmt.Fprintf(env.Stderr, "\nInject faults into %s? [y/N] ", oneLine(survey.Service))
	answer, _ := bufio.NewReader(env.Stdin).ReadString('\n') // the end of the input is no
	if !slices.Contains([]string{"y", "yes"}, strings.ToLower(strings.TrimSpace(answer))) {
		return fmt.Errorf("%w: nothing was changed", attach.ErrUnconfirmed)
	}
	return nil
}

func printSurvey(out io.Writer, s attach.Survey) error {
	var b strings.Builder
	line := func(label, format string, args ...any) {
		fmt.Fprintf(&b, "%-11s%s\n", label, oneLine(fmt.Sprintf(format, args...)))
	}
	line("service", "%s", s.Service)
	for _, f := range s.Faults {
		line("fault", "%s", f)
	}
	if s.Prefix != "" {
		line("keys", "only those that begin with %s", s.Prefix)
	}
	for i, n := range s.Nodes {
		byLab := ""
		if n.Lab != "" {
			byLab = "up to the lab " + n.Lab
		}
		b.WriteString("\n")
		line(fmt.Sprint("node ", i), "%s at %s", n.Name, n.Address)
		line("  host", "%s", cmp.Or(n.Host, n.Machine, byLab, "this one"))
		line("  health", "%s", cmp.Or(n.Problem, "passes"))
		line("  found by", "%s", foundBy(n.Node))
		for _, p := range n.Processes {
			line("  process", "%d %s", p.PID, p.Program)
		}
		if n.Signaled {
			line("  stop", "%s", cmp.Or(shellWords(n.Stop), "SIGTERM")+"; faults may also send SIGKILL, SIGSTOP and SIGCONT")
		}
		line("  start", "%s", cmp.Or(byLab, shellWords(n.Start), "by the kubelet"))
		for _, command := range n.Commands {
			line("  runs", "%s (it may change any data)", command)
		}
		for _, rule := range n.Rules {
			line("  rule", "%s", rule)
		}
		for _, step := range n.Steps {
			line("  step", "%s", step)
		}
	}
	_, err := io.WriteString(out, b.String())
	return err
}

func foundBy(n attach.Node) string {
	switch {
	case n.Lab != "":
		return "the lab " + n.Lab
	case n.Pod != nil:
		return fmt.Sprintf("the selector %s in the namespace %s of the context %q", n.Pod.Selector, n.Pod.Namespace, n.Pod.Context)
	case n.Container != "":
		return "the container " + n.Container
	case n.PIDFile != "":
		return "the pid file " + n.PIDFile
	case n.Unit != "":
		return "the unit " + n.Unit
	}
	return "the command " + shellWords(n.PIDs)
}

func shellWords(words []string) string {
	return strings.Join(each.Map(words, reports.ShellQuote), " ")
}
