package contract

import (
	"context"
	"io"
	"os/exec"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
)

// The manual tells users to implement these interfaces. Each declaration fails to compile if one gains or changes a method.

var _ cluster.Server = interface {
	Command(n cluster.NodeConfig) *exec.Cmd
	Ready(ctx context.Context, n cluster.NodeConfig) error
	Leader(ctx context.Context, nodes []cluster.NodeConfig) (int, error)
}(nil)

var _ cluster.System = interface {
	cluster.Server
	Write(ctx context.Context, n cluster.NodeConfig, w cluster.Write) cluster.WriteResult
	Delete(ctx context.Context, n cluster.NodeConfig, d cluster.Deletion) cluster.WriteResult
	ReadAll(ctx context.Context, n cluster.NodeConfig, namespace string) (cluster.NodeContents, error)
}(nil)

var _ cluster.Membership = interface {
	Leave(ctx context.Context, c cluster.MemberChange) error
	Join(ctx context.Context, c cluster.MemberChange) error
}(nil)

var _ cluster.Feed = interface {
	cluster.System
	FeedSettings() cluster.FeedSettings
	Watch(ctx context.Context, n cluster.NodeConfig, w cluster.Watch) error
	Position(ctx context.Context, n cluster.NodeConfig) (int64, error)
}(nil)

var _ cluster.Locker = interface {
	cluster.Server
	LockSettings() cluster.LockSettings
	Acquire(ctx context.Context, n cluster.NodeConfig, l *cluster.Lease, sent func()) cluster.WriteResult
	Renew(ctx context.Context, n cluster.NodeConfig, l *cluster.Lease, sent func()) cluster.WriteResult
	Release(ctx context.Context, n cluster.NodeConfig, l *cluster.Lease, sent func()) cluster.WriteResult
}(nil)

var _ cluster.Transactor = interface {
	Transact(ctx context.Context, n cluster.NodeConfig, t cluster.Transaction) cluster.TransactionResult
}(nil)

var _ cluster.Queue = interface {
	Declare(ctx context.Context, n cluster.NodeConfig, queue string) cluster.WriteResult
	Enqueue(ctx context.Context, n cluster.NodeConfig, queue, message string, sent func()) cluster.WriteResult
	Dequeue(ctx context.Context, n cluster.NodeConfig, queue string) cluster.Delivery
	RedeliveryTimeout() time.Duration
}(nil)

var _ cluster.Log = interface {
	LogSettings() cluster.LogSettings
	DeclareLog(ctx context.Context, n cluster.NodeConfig, log string) cluster.WriteResult
	Produce(ctx context.Context, n cluster.NodeConfig, log string, partition int, message string, sent func()) (int64, cluster.WriteResult)
	NewConsumer(log, group string) cluster.Consumer
}(nil)

var _ cluster.Consumer = interface {
	Poll(ctx context.Context, n cluster.NodeConfig) ([]cluster.Record, cluster.WriteResult)
	Commit(ctx context.Context, n cluster.NodeConfig, partition int, offset int64) cluster.WriteResult
	Close()
}(nil)

var _ lab.Lab = interface {
	Address(node int) string
	Network() lab.Network
	Isolate(node int) error
	Rejoin(node int) error
	Reaches(ctx context.Context, l lab.Link) (bool, error)
	NewCluster(server cluster.Server, configs []cluster.NodeConfig, logDir string) (lab.Cluster, error)
	Close() error
}(nil)

var _ lab.Cluster = interface {
	Nodes() []lab.Node
	Start(ctx context.Context) error
	Close(ctx context.Context) error
}(nil)

var _ lab.Node = interface {
	Config() cluster.NodeConfig
	WrapCommand(change func(*exec.Cmd) error)
	Start(ctx context.Context) error
	Kill(ctx context.Context) error
	Running() bool
	Process() lab.Process
	Exits() []cluster.Exit
	Run(ctx context.Context, cmd *exec.Cmd) error
	Usage(ctx context.Context) lab.Usage
	Log() (io.ReadCloser, error)
}(nil)

var _ lab.Process = interface {
	PID() int
	PIDs() ([]int, error)
	Signal(sig syscall.Signal) error
	Exited() <-chan struct{}
	ThreadStates() ([]byte, error)
}(nil)

var _ lab.Remote = interface {
	Lost() <-chan struct{}
	Err() error
}(nil)

var _ lab.Guarded = interface {
	Guard(ctx context.Context, what string, undo *exec.Cmd) (forget func(context.Context) error, err error)
}(nil)

var _ lab.Watched = interface {
	Leak() error
}(nil)

var _ lab.Supervised = interface {
	SupervisorRestarts() []lab.Restart
}(nil)

var _ fault.Injector = interface {
	Inject(ctx context.Context, t fault.Target) (fault.Injection, error)
}(nil)

var _ fault.Preparer = interface {
	Prepare(ctx context.Context, s fault.Setup) (fault.Injector, error)
}(nil)

var _ fault.Softener = interface {
	Soften() (param, value string, milder fault.Injector)
}(nil)

var _ fault.Outlaster = interface {
	LastsUntilSettled() bool
}(nil)

var _ fault.DiskLoser = interface {
	DisksLost(quorum int) int
}(nil)
