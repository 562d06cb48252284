package describe

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/sandbox"
	"chaosctl/describe/internal/request"
	"chaosctl/internal/input/clip"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/linux/userenv"
	"chaosctl/metrics/history"
)

// testDriver is a test that a team already has, such as a k6 script.
type testDriver struct {
	Operation

	When string `yaml:"when"`
}

// hasOnlyDrivers reports whether chaosctl has no load of its own to send.
func (d *Definition) hasOnlyDrivers() bool {
	return d.Drivers != nil && d.Operations == nil && d.Write == nil && d.Client == nil && d.Queue == nil
}

func checkDrivers(d *Definition, s *service, m *mistakes) {
	for name, r := range s.requests.drivers {
		checkVerdictName(m, r.Path(), name)
		checkWhen(m, r.Path(), r.when)
		if d.Invariants[name] != nil {
			m.add(r.Path(), "an invariant has this name: choose another one, such as %s_driver", name)
		}
		m.addFindings(request.CheckTemplates(r.Request, exampleClientVariables(s)))
	}
	for _, i := range s.requests.invariants {
		if d.hasOnlyDrivers() && usesLists(i.Condition()) {
			m.add(i.Path(), "chaosctl does not see the requests of drivers, so $acked, $refused and $unknown are empty: add operations")
		}
	}
}

// driverRunner runs the drivers of a description.
type driverRunner struct{ *session }

// Drivers implements application.DriverRunner.
func (d driverRunner) Drivers() (all []history.Driver) {
	for _, name := range slices.Sorted(maps.Keys(d.requests.drivers)) {
		if d.isTestCommand(name) && d.requests.tests.isBeside {
			continue
		}
		r := d.requests.drivers[name]
		usesOneNode := r.Uses("Address", "Host") && r.Spec().At == "" && !r.Uses("Nodes", "Hosts", "Roles", "Peers", "PeerHosts")
		all = append(all, history.Driver{Name: name, Always: r.when == always, Eventually: r.when == eventually, UsesOneNode: usesOneNode})
	}
	return all
}

// RunDriver implements application.DriverRunner.
func (d driverRunner) RunDriver(ctx context.Context, n cluster.NodeConfig, name string) history.DriverRun {
	run := d.RunWhole(ctx, n, name)
	run.Detail = clip.Tail(run.Detail, maxShownResponse) // test tools say last why they fail
	return run
}

func (d driverRunner) isTestCommand(name string) bool {
	return name == testsDriver && d.requests.tests != nil
}

// SweptDrivers implements application.DriverRunner.
func (d driverRunner) SweptDrivers() []string { return d.requests.swept }

// RunWhole implements application.DriverRunner.
func (d driverRunner) RunWhole(ctx context.Context, n cluster.NodeConfig, name string) history.DriverRun {
	r := d.requests.drivers[name].Request
	var credentials []string // a failed test may print them
	call := request.Call{Variables: d.variables(n), Replace: func(cmd *exec.Cmd) {
		cmd.Env = driverEnvironment()
		cmd.SysProcAttr = &syscall.SysProcAttr{}
		sandbox.KeepUser(cmd.SysProcAttr)
		credentials = secret.InEnvironment(cmd.Env)
		d.redactor.LearnDetected(secret.Credentials{Searched: credentials}) // A node may log what a test has sent.
		if d.isTestCommand(name) {
			cmd.Err = d.asTestCommand(cmd, n)
		}
	}}
	began := time.Now()
	got := d.do(ctx, r, call)
	got.Text = secret.NewPageRedactor(credentials...).Text(got.Text)
	if got.IsOK() {
		return history.DriverRun{Passed: true}
	}
	run := history.DriverRun{Detail: strings.TrimSpace(colorCode.ReplaceAllString(d.redactor.Text(got.Text), ""))}
	isCommand := r.Spec().Command != ""
	switch err := got.Result.Err; {
	case got.Rejection != nil:
		run.Error = r.Condition() + " is not true"
	case !isCommand:
		run.Error = failureOf(got.Result).Error()
	case err == nil:
		run.Error = fmt.Sprint("exit status ", got.Code)
	case !got.WasSent():
		run.Problem = "it did not start: " + err.Error()
	case time.Since(began) >= r.Timeout():
		run.Problem = fmt.Sprintf("it did not finish within %v (%s.timeout)", r.Timeout(), r.Path())
	default:
		run.Error = err.Error()
	}
	return run
}

// labVariable matches the variables whose values from the host do not work in a lab.
var labVariable = regexp.MustCompile(`^((?i:https?|all)_(?i:proxy)|PATH|TMPDIR)=`)

// driverEnvironment is that of the user, where the lab has passed it on.
func driverEnvironment() []string {
	user, _ := userenv.Load() // without it, the driver says what it lacks
	return append(os.Environ(), slices.DeleteFunc(user.WithoutSecrets(), labVariable.MatchString)...)
}

var colorCode = regexp.MustCompile("\x1b\\[[0-9;]*[A-Za-z]")
