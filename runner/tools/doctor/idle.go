package doctor

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// idleProgram is the name of the child process that calls ServeIdle.
const idleProgram = "idle-node"

const idlePort = 19077

// Time limits, in steps. A request may take longer than the message faults hold it.
const (
	dialSteps    = 2
	requestSteps = 30
)

// measureStep returns the time between two operations of an idle node. It is longer where system calls are emulated, because the nodes
// would take all CPU time there. The fastest call counts, so a busy host keeps the usual step.
func measureStep() time.Duration {
	const (
		usualStep    = 10 * time.Millisecond
		callsPerStep = 20_000
		samples      = 20
	)
	fastest := time.Second
	for range samples {
		began := time.Now()
		syscall.Getppid()
		fastest = min(fastest, time.Since(began))
	}
	return min(max(usualStep, callsPerStep*fastest), time.Second)
}

// IdleSystem is a cluster.Server whose nodes only send requests to each other.
type IdleSystem struct {
	usesNames  bool // the nodes resolve each other's host names for every request
	peerPrefix string
}

// IdleFor returns nodes that give a fault something to affect.
func IdleFor(f fault.Fault) IdleSystem {
	if f.Spec.Name == "server_error" {
		return IdleSystem{peerPrefix: grpcPrefix}
	}
	return IdleSystem{usesNames: slices.Contains(f.Spec.Needs.Lab, lab.Names)}
}

// Leader implements cluster.Server.
func (IdleSystem) Leader(context.Context, []cluster.NodeConfig) (int, error) {
	return cluster.AnyNode, nil
}

// Command implements cluster.Server.
func (s IdleSystem) Command(n cluster.NodeConfig) *exec.Cmd {
	args := []string{idleAddress(n, n.Index, n.Address())}
	for i, address := range n.Addresses {
		if s.usesNames {
			address = history.NodeName(i)
		}
		if i != n.Index {
			args = append(args, s.peerPrefix+idleAddress(n, i, address))
		}
	}
	return cluster.Self(idleProgram, args...)
}

// idleAddress adds the port of a node, unless the lab has chosen one. On other hosts, nodes may share an address.
func idleAddress(n cluster.NodeConfig, node int, host string) string {
	if _, _, err := net.SplitHostPort(host); err == nil {
		return host
	}
	port := idlePort
	if n.Remote {
		port += node
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}

// Ready implements cluster.Server.
func (IdleSystem) Ready(ctx context.Context, n cluster.NodeConfig) error {
	step := measureStep()
	return cluster.Await(ctx, step, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, dialSteps*step)
		defer cancel()
		return cluster.CheckListening(ctx, idleAddress(n, n.Index, n.Address()))
	})
}

// ServeIdle answers requests, keeps sending them to its peers, and keeps writing to a file in its working directory, so that
// every fault has something to affect. It returns when ctx ends.
func ServeIdle(ctx context.Context, listen string, peers []string) error {
	var config net.ListenConfig
	listener, err := config.Listen(ctx, "tcp", listen)
	if err != nil {
		return err
	}
	step := measureStep()
	go keepWriting(ctx, step) // ends with ctx
	server := http.Server{ReadHeaderTimeout: time.Minute}
	acceptGRPC(&server)
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	transport := &http.Transport{DialContext: (&net.Dialer{Timeout: dialSteps * step}).DialContext}
	transport.DisableKeepAlives = slices.ContainsFunc(peers, hasHostName)
	defer transport.CloseIdleConnections()
	client := &http.Client{Transport: transport, Timeout: requestSteps * step}
	var clients sync.WaitGroup
	defer clients.Wait()
	for _, peer := range peers {
		if address, isGRPC := strings.CutPrefix(peer, grpcPrefix); isGRPC {
			clients.Go(func() { sendCalls(ctx, address, step) })
			continue
		}
		for range 2 { // so that one request can overtake another
			clients.Go(func() { sendRequests(ctx, client, "http://"+peer, step) })
		}
	}
	if err := server.Serve(listener); ctx.Err() == nil {
		return err
	}
	return nil
}

func hasHostName(address string) bool {
	_, err := netip.ParseAddrPort(address)
	return err != nil
}

func sendRequests(ctx context.Context, client *http.Client, url string, step time.Duration) {
	ticks := time.Tick(step)
	for ctx.Err() == nil {
		_ = sendRequest(ctx, client, url) // a fault makes it fail
		wait.For(ctx, ticks)
	}
}

func sendRequest(ctx context.Context, client *http.Client, url string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader("a request"))
	if err != nil {
		return err
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	return response.Body.Close()
}

func keepWriting(ctx context.Context, step time.Duration) {
	for ctx.Err() == nil {
		if file, err := os.Create("idle"); err == nil {
			_, _ = file.WriteString("idle")
			_ = file.Sync() // a disk fault makes it fail
			_ = file.Close()
		}
		wait.Sleep(ctx, step)
	}
}
