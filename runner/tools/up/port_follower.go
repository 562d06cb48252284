package up

import (
	"context"
	"sync"
	"time"

	"chaosctl/internal/network/relay"
	"chaosctl/internal/stdlib/wait"
)

// portFollower lets the ports that lead to a node refuse connections while it is down, as its own port does. It is safe for concurrent use.
type portFollower struct {
	isRunning func(node int) bool

	mu    sync.Mutex // guards ports
	ports []*followedPort
}

type followedPort struct {
	relay.Port
	node       int
	mustAccept func() bool // although the node is down
	refuses    bool
}

func (f *portFollower) add(p followedPort) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ports = append(f.ports, &p)
}

func (f *portFollower) update() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, p := range f.ports {
		refuses := !f.isRunning(p.node) && !p.mustAccept()
		if refuses != p.refuses && p.SetOpen(!refuses) == nil { // else the next update tries again
			p.refuses = refuses
		}
	}
}

// watch notices the exits and restarts that no request to the API has caused.
func (f *portFollower) watch(ctx context.Context) {
	const interval = 10 * time.Millisecond
	for wait.Sleep(ctx, interval) {
		f.update()
	}
}
