// Package checksystem runs systems without faults: to find out whether chaosctl can use them, and to measure their speed.
package checksystem

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/process/child"
	"chaosctl/cluster/process/image"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/linux/claim"
	"chaosctl/internal/network/portguard"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner"
	"chaosctl/runner/cycle"
	"chaosctl/runner/event"
	"chaosctl/runner/profiler"
)

// program is the name of the child process that runs a task.
const program = "fault-free"

// workDir is on a file system of the sandbox, so that it ends with the sandbox.
const workDir = "/run/chaosctl-fault-free"

// Task describes a cluster and what to do with it.
type Task struct {
	runner.Selection
	cycle.Settings
	Binary     string             `json:"binary"`        // the program of the system, an absolute path
	Set        map[string]string  `json:"set,omitempty"` // settings of the system
	Discovery  *attach.Discovery  `json:"discovery,omitempty"`
	Images     []image.Pin        `json:"images,omitempty"`
	FaultFiles []runner.FaultFile `json:"fault_files,omitempty"`
	Allowed    []string           `json:"allow,omitempty"`       // as in runner.Campaign
	LogDir     string             `json:"log_dir,omitempty"`     // for the output of the nodes, an absolute path
	Attached   bool               `json:"attached,omitempty"`    // the service runs already
	MayDisturb bool               `json:"may_disturb,omitempty"` // a node of such a service may be restarted, and get faults
	Hosts      []string           `json:"hosts,omitempty"`       // of the nodes, in place of a sandbox
	Agents     agent.Options      `json:"agents,omitzero"`       // for those, or the hosts of such a service
	Lab        string             `json:"lab,omitempty"`         // as in runner.Campaign
	SharesHost bool               `json:"shares_host,omitempty"` // as in lab.Kind
	// Progress gets a line about what the task waits for. It may be nil.
	Progress      func(line string) `json:"-"`
	WantsProgress bool              `json:"progress,omitempty"` // set by Run
	DataDir       string            `json:"data_dir"`           // for a benchmark, an absolute path
	Clients       []int             `json:"clients,omitempty"`  // of a benchmark; empty for a check
	Time          time.Duration     `json:"time,omitempty"`     // of the measurement with each number of clients

	SecretSources secret.Sources   `json:"secrets,omitempty"` // as in runner.Campaign
	Secrets       secret.Values    `json:"-"`
	redactor      *secret.Redactor // nil outside the child
}

const (
	changeTimeout = 10 * time.Second
	leaderTimeout = 30 * time.Second
	// leaderInterval is the time between two questions for the leader.
	leaderInterval = 50 * time.Millisecond
)

// Run runs a task in a new sandbox and passes on its results. The executable is chaosctl. Closing stop ends the task in good order,
// the end of ctx at once. It returns an *event.StopReason if a node of a service that runs already stays stopped.
func Run[Result any](ctx context.Context, executable string, t Task, stop <-chan struct{}, handle func(Result)) error {
	t.WantsProgress = t.Progress != nil
	options := child.Options{
		Executable: executable, Program: program, Sandboxed: t.isSandboxed(), Stop: stop, Secrets: t.Secrets,
		Images: image.Dirs(t.Images), DataDir: t.DataDir, Marked: t.SharesHost,
	}
	if t.campaign().HasSecrets() { // even if this process is killed
		options.Temporary = t.logFiles()
	}
	running, err := child.Start(ctx, options, t)
	if err != nil {
		return err
	}
	var invalid error
	err = running.Events(func(e event.Event) {
		if line := ""; e.Type == event.StepStarted && json.Unmarshal(e.Step, &line) == nil {
			t.Progress(line)
			return
		}
		if e.Type == event.ShardStopped {
			invalid = e.StopReason
			return
		}
		var r Result
		if err := json.Unmarshal(e.Step, &r); err != nil {
			invalid = err
			return
		}
		handle(r)
	})
	return errors.Join(err, invalid, t.redactLogs())
}

func (t Task) campaign() runner.Campaign {
	return runner.Campaign{
		Selection: t.Selection, Set: t.Set, FaultFiles: t.FaultFiles, Agents: t.Agents, Hosts: t.Hosts, Binary: t.Binary, Images: t.Images,
		SecretSources: t.SecretSources, Secrets: t.Secrets, Discovery: t.Discovery, Allowed: t.Allowed,
	}
}

func (t Task) isSandboxed() bool { return !t.Attached && !t.SharesHost && len(t.Hosts) == 0 }

// Serve returns the child process that runs a task. The function returns the registry of a campaign.
func Serve(extend func(runner.Campaign) (runner.Registry, error)) cluster.Program {
	return child.Task(program, func(ctx context.Context, t Task, parent *child.Parent) error {
		t.Secrets = parent.Secrets
		t.redactor = parent.Redactor
		settings := t.campaign()
		t.redactor.LearnDetected(settings.Credentials())
		r, err := extend(settings)
		if err != nil {
			return err
		}
		t.Progress = func(line string) {
			if t.WantsProgress {
				_ = parent.EmitStep(event.StepStarted, line) // the next result fails too
			}
		}
		err = t.run(ctx, r, func(result any) error { return parent.EmitStep(event.StepFinished, result) })
		_ = t.redactLogs() // the parent tries again, and reports the error
		if conflict, ok := errors.AsType[*portguard.ConflictError](err); ok {
			return parent.Emit(event.Event{Type: event.ShardStopped, StopReason: &event.StopReason{Code: event.PortConflict, Message: conflict.Error()}})
		}
		if stop := fatal(err); stop != nil {
			return parent.Emit(event.Event{Type: event.ShardStopped, StopReason: stop})
		}
		if unhealed, ok := errors.AsType[*fault.UnhealedError](err); ok && t.Attached {
			return parent.Emit(event.Event{Type: event.ShardStopped, StopReason: &event.StopReason{Code: event.HealUnproven, Message: unhealed.Error()}})
		}
		return err
	})
}

// fatal returns the reason of a cycle that ends the whole check, or nil.
func fatal(err error) *event.StopReason {
	stop, _ := errors.AsType[*event.StopReason](err)
	return stop
}

func (t Task) run(ctx context.Context, r runner.Registry, emit func(any) error) (err error) {
	service, err := r.System(t.System)
	if err != nil {
		return err
	}
	place, err := r.Lab(t.Lab)
	if err != nil {
		return err
	}
	settings, err := runner.SystemSettings(service, t.Secrets.With(t.Set))
	if err != nil {
		return err
	}
	server := service.Open(system.Options{Program: t.Binary, Timeout: changeTimeout, Settings: settings, Progress: t.Progress})
	t.redactor.LearnFrom(server)
	rows, ok := server.(cluster.System)
	if !ok && !t.Attached {
		return fmt.Errorf("%s stores no rows: test it with chaosctl run --fault none", service.Name)
	}
	c := &testCluster{Task: t, server: server, system: rows, service: service, roles: service.Roles, space: checkedSpace}
	c.attached = attach.For(place, server)
	if !t.isSandboxed() { // no sandbox provides workDir
		if c.DataDir, err = os.MkdirTemp("", "chaosctl-check"); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, os.RemoveAll(c.DataDir)) }()
	}
	if c.lab, err = place.Open(ctx, t.Nodes); err != nil && t.Attached {
		return emit(Step{Name: "attach", Details: err.Error()})
	} else if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.lab.Close()) }()
	ctx = portguard.With(ctx, c.lab)
	defer func() { err = cmp.Or(portguard.Check(ctx), err) }()
	if err := t.removeLogs(); err != nil {
		return err
	}
	if len(t.Clients) > 0 {
		return c.withNodes(ctx, func() error { return c.measure(ctx, emit) })
	}
	return c.check(ctx, &runner.Plan{Registry: r, Service: service, Place: place}, emit)
}

// check runs the diagnoses on a cluster of its own. If they pass, cycles try the rest as a campaign would.
func (c *testCluster) check(ctx context.Context, p *runner.Plan, emit func(any) error) (err error) {
	release, err := attach.Hold(ctx, c.lab, p.Place.Attached, claim.Holder())
	if err != nil {
		return emit(Step{Name: "attach", Details: err.Error()})
	}
	prefix := ""
	if c.attached != nil {
		prefix = c.attached.Attached().Prefix(rand.Text(), "")
		c.space = prefix + "check"
	}
	var cleanup Step
	var hasPassed bool
	var functions []string
	err = c.withNodes(ctx, func() (err error) {
		hasPassed, err = c.runSteps(ctx, c.diagnoses(), emit)
		if hasPassed && profiler.Obstacle(p.Place) == "" {
			functions = describeFunctions(c.nodes.Nodes(), c.roles)
		}
		if c.isHealthy && c.system != nil {
			cleanup = c.removeKeys(context.WithoutCancel(ctx), prefix)
		}
		return err
	})
	release() // each cycle holds the service itself
	if hasPassed && err == nil {
		err = newCycleCheck(c, p, functions).run(ctx, emit)
	}
	if c.keysLeft != "" { // the cycles have a prefix of their own
		cleanup.Details += "; " + c.keysLeft
	}
	if cleanup.Name != "" {
		err = errors.Join(err, emit(cleanup))
	}
	return err
}

// withNodes creates a cluster for a function, which starts it.
func (c *testCluster) withNodes(ctx context.Context, use func() error) (err error) {
	configs := cycle.NodeConfigs(c.lab, c.Settings, cmp.Or(c.DataDir, workDir), c.roles...)
	if c.nodes, err = c.lab.NewCluster(c.server, configs, c.LogDir); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.closeClients(), c.nodes.Close(context.WithoutCancel(ctx))) }()
	return use()
}

// testCluster is a cluster without faults.
type testCluster struct {
	Task
	system     cluster.System // nil for a service that runs already and takes no workload
	server     cluster.Server
	nodes      lab.Cluster
	lab        lab.Lab
	service    system.Kind
	roles      history.Roles
	space      string            // the namespace of a check
	attached   attach.Server     // nil unless the service runs already
	leader     int               // of the cluster of the diagnoses
	isHealthy  bool              // such a service was so at first
	ids        map[string]string // of the keys that the diagnoses have written
	mayEvict   bool              // it is not durable, and has shown that it stores keys
	keysLeft   string            // the warning of a cycle that could not remove its keys from it
	disconnect func() error      // of a cluster.Connector
}

func (c *testCluster) start(ctx context.Context) error {
	if err := c.connect(ctx); err != nil {
		return err
	}
	ctx, cancel := c.ReadyContext(ctx)
	defer cancel()
	return c.nodes.Start(ctx)
}

func (c *testCluster) configs() []cluster.NodeConfig {
	return each.Map(c.nodes.Nodes(), lab.Node.Config)
}

// awaitLeader returns the leader, which a new cluster may still have to elect.
func (c *testCluster) awaitLeader(ctx context.Context) (leader int, err error) {
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	err = cluster.Await(ctx, leaderInterval, func(ctx context.Context) (err error) {
		leader, err = c.server.Leader(ctx, c.configs())
		return err
	})
	return leader, err
}

// primary returns the node that accepts writes.
func (c *testCluster) primary(ctx context.Context) (cluster.NodeConfig, error) {
	leader, err := c.awaitLeader(ctx)
	if leader < 0 || !c.roles.Of(leader).Serves {
		leader = c.roles.Serving(c.Nodes)[0]
	}
	return c.configs()[leader], err
}
