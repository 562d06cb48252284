package fleet

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"chaosctl/internal/input/secret"
	"chaosctl/internal/stdlib/buildinfo"
	"chaosctl/metrics"
)

// maxSlots bounds the shards that run at a time, on one worker and in a campaign.
const maxSlots = 4096

// WorkerOptions say how a worker runs.
type WorkerOptions struct {
	Name  string // for records; by default the host name
	Dir   string // in which it creates a folder of its own
	Slots int    // shards at a time
	// Session makes it a local worker: it serves only that run of a coordinator, and uses its files.
	Session string
	// Secrets and Credentials are those of that run. Other workers read them from their sources.
	Secrets, Credentials secret.Values

	Stop     <-chan struct{}      `json:"-"` // closed to heal all faults, hand the shards back and return
	Log      func(line string)    `json:"-"` // may be nil
	Finished func(metrics.Record) `json:"-"` // may be nil
}

// worker takes shards of all campaigns that are announced.
type worker struct {
	WorkerOptions
	conn       *Conn
	id         string
	executable string
	folder     *workFolder
	slots      chan struct{} // has a value for each one in use
	serving    sync.WaitGroup

	mu        sync.Mutex // guards the fields below, and those of sessions and tasks
	sessions  map[string]*session
	joined    int // sessions so far
	finished  int // cycles
	isLeaving bool
}

// Work runs shards until o.Stop is closed. The end of ctx kills them.
func Work(ctx context.Context, conn *Conn, o WorkerOptions) (err error) {
	w := &worker{WorkerOptions: o, conn: conn, id: rand.Text(), slots: make(chan struct{}, o.Slots), sessions: map[string]*session{}}
	w.Name = cmp.Or(w.Name, hostname())
	if w.executable, err = os.Executable(); err != nil {
		return fmt.Errorf("find this program: %w", err)
	}
	if w.folder, err = newWorkFolder(o.Dir); err != nil {
		return &Error{fmt.Errorf("a worker cannot use the folder %s: %w", o.Dir, err)}
	}
	defer func() { err = errors.Join(err, w.folder.remove()) }()
	ctx, kill := context.WithCancel(ctx)
	defer kill()
	err = errors.Join(
		subscribe(conn, campaignsSubject, func(a announcement) { w.follow(ctx, a) }),
		subscribe(conn, pingWorkersSubject, func(struct{}) { w.update(func() {}) }))
	if err == nil {
		w.log("ready=true name=%q engine=%s parallel=%d", w.Name, conn.endpoint, o.Slots)
		conn.broadcast(pingCampaignsSubject, struct{}{})
		err = w.watch(ctx)
	}
	w.update(func() {
		w.isLeaving = true
		for _, s := range w.sessions {
			s.stop()
		}
	})
	defer time.AfterFunc(lease, kill).Stop() // the engine may be gone
	w.serving.Wait()
	conn.broadcast(workersSubject, presence{Worker: Worker{ID: w.id}, HasLeft: true})
	return err
}

func hostname() string {
	name, _ := os.Hostname()
	return cmp.Or(name, "unknown")
}

// watch sends heartbeats and ends leases, until the worker has to end.
func (w *worker) watch(ctx context.Context) error {
	ticks := time.Tick(heartbeat)
	for wasConnected := true; ; {
		w.update(w.endLeases)
		if isConnected := w.conn.nats.IsConnected(); isConnected != wasConnected {
			w.log("connected=%v", isConnected)
			wasConnected = isConnected
		}
		select {
		case <-ticks:
		case <-w.Stop:
			return nil
		case <-ctx.Done():
			return nil
		case <-w.conn.closed:
			return w.conn.explain(errors.Join(w.conn.nats.LastError(), errors.New("the connection is closed")))
		}
	}
}

func (w *worker) endLeases() {
	for id, s := range w.sessions {
		if time.Since(s.heard) > lease-2*heartbeat { // it is checked once per heartbeat, and healing takes time
			s.stop()
			s.hasLapsed = true
		}
		if s.hasEnded && (s.hasLapsed || s.campaign.State == ended) { // the next announcement makes it join again
			delete(w.sessions, id)
		}
	}
}

// follow adapts the worker to the state of a coordinator.
func (w *worker) follow(ctx context.Context, a announcement) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if s := w.sessions[a.Session]; s != nil {
		s.follow(a)
		return
	}
	if a.State != running || w.isLeaving || w.Session != "" && w.Session != a.Session {
		return
	}
	for _, s := range w.sessions {
		if s.campaign.Key == a.Key { // the campaign was resumed
			s.stop()
		}
	}
	w.joined++
	s := newSession(ctx, w, a)
	w.sessions[a.Session] = s
	w.announce()
	w.serving.Go(s.serve)
}

// update changes the state of the worker, and broadcasts it.
func (w *worker) update(change func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change()
	w.announce()
}

func (w *worker) announce() {
	p := presence{IsLocal: w.Session != "", Sessions: map[string]membership{}, Worker: Worker{
		ID: w.id, Name: w.Name, PID: os.Getpid(), Platform: platform, Version: buildinfo.Read().Version, Parallel: w.Slots, Finished: w.finished,
		Running: []Cycle{}, Problems: []string{},
	}}
	for _, id := range slices.Sorted(maps.Keys(w.sessions)) {
		s := w.sessions[id]
		if p.Sessions[id] = s.membership; s.Problem != "" {
			p.Problems = append(p.Problems, s.campaign.ID+": "+s.Problem)
		}
		for t := range s.tasks {
			if t.cycle.Cycle > 0 {
				p.Running = append(p.Running, t.cycle)
			}
		}
	}
	w.conn.broadcast(workersSubject, p)
}

func (w *worker) log(format string, args ...any) {
	if w.Log != nil {
		w.Log(fmt.Sprintf(format, args...))
	}
}
