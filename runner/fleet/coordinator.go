package fleet

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"chaosctl/cluster/process/child"
	"chaosctl/metrics"
	"chaosctl/runner"
	"chaosctl/runner/event"
)

// MaxWorkers bounds the local workers.
const MaxWorkers = 256

// DefaultTimeout is how long a campaign waits for a worker, or for an engine that it has lost.
const DefaultTimeout = time.Minute

const manifestObject = "manifest"

// Options say how a campaign uses workers.
type Options struct {
	Plan      *runner.Plan
	StartedAt time.Time // of the campaign's first run
	Engine    *Endpoint // nil for an embedded one
	Server    string    // an executable with ServerProgram, if Engine is nil
	Workers   int       // that are started on this host
	Limit     int       // of cycles at a time; 0 for as many as the workers offer
	Timeout   time.Duration
	Heal      *child.HealSignal // may be nil
	Notice    func(text string)
}

// Coordinator is the runner.Pool of a campaign with workers.
type Coordinator struct {
	Options
	store    *store
	settings object
	session  string
	local    *localProcesses
	changed  chan struct{}
	notices  chan string
	cancel   context.CancelFunc
	routines sync.WaitGroup

	mu       sync.Mutex // guards the fields below
	state    announcement
	launches map[int]*launch
	workers  map[string]*member
	late     []event.Event
	position uint64   // in the stream of results, of the last one that was passed on
	objects  []string // of those results
	failure  string   // why the campaign cannot go on
	stopped  chan struct{}
}

// Check returns an error if the engine cannot be used for a plan, or the files of the plan cannot be sent. It leaves nothing behind.
func Check(ctx context.Context, e Endpoint, p *runner.Plan) error {
	executable, err := os.Executable()
	if err == nil {
		_, err = listFiles(p, executable)
	}
	if err != nil {
		return &Error{err}
	}
	conn, err := Connect(ctx, e)
	if err == nil {
		conn.Close()
	}
	return err
}

// Start offers a campaign to workers. The caller must hold the lock of its folder, and call Close.
func Start(ctx context.Context, o Options) (_ *Coordinator, err error) {
	key := sha256.Sum256(fmt.Appendf(nil, "%s %d", o.Plan.Dir, o.StartedAt.UnixNano())) // a copy of the folder is another campaign
	c := &Coordinator{
		Options: o, store: &store{key: hex.EncodeToString(key[:8])}, session: rand.Text(), changed: make(chan struct{}, 1), notices: make(chan string, 1000),
		launches: map[int]*launch{}, workers: map[string]*member{}, stopped: make(chan struct{}),
	}
	c.Timeout = cmp.Or(o.Timeout, DefaultTimeout)
	c.state = announcement{Protocol: protocol, Key: c.store.key, Session: c.session, ID: o.Plan.ID, Host: hostname(), Platform: platform, State: preparing}
	if o.Plan.For == 0 {
		c.state.Planned = o.Plan.Cycles * len(o.Plan.Faults)
	}
	var lifetime context.Context
	lifetime, c.cancel = context.WithCancel(context.WithoutCancel(ctx))
	c.routines.Go(func() { c.passNotices(lifetime) })
	if err := c.open(ctx); err != nil {
		if _, ok := errors.AsType[*Error](err); !ok {
			err = &Error{fmt.Errorf("offer the campaign to workers: %w", err)}
		}
		return nil, errors.Join(err, c.close(false))
	}
	c.routines.Go(func() { c.readResults(lifetime) })
	c.awaitResults(ctx) // of an earlier run, so that their cycles do not run again
	c.update(func() { c.state.State = running })
	c.routines.Go(func() { c.watch(lifetime) })
	c.routines.Go(func() { c.watchEngine(lifetime) })
	if c.Engine != nil {
		c.routines.Go(func() { c.store.sweep(lifetime) })
	}
	return c, nil
}

func (c *Coordinator) open(ctx context.Context) (err error) {
	var m manifest
	if m.Executable, err = os.Executable(); err != nil {
		return err
	}
	if c.local, err = newLocalProcesses(c.Plan.Dir, c.notice); err != nil {
		return err
	}
	var endpoint Endpoint
	if c.Engine == nil {
		endpoint, err = c.local.startServer(ctx, c.Server)
	} else {
		endpoint = *c.Engine
		m.Files, err = listFiles(c.Plan, m.Executable)
	}
	if err != nil {
		return err
	}
	slots := 1
	if c.Engine == nil { // there are no other workers to reach the limit
		slots = max((c.Limit+c.Workers-1)/c.Workers, 1)
	}
	options := WorkerOptions{Slots: slots, Session: c.session, Secrets: c.Plan.Secrets}
	_, options.Credentials = c.Plan.WithoutVarCredentials()
	c.local.startWorkers(endpoint, m.Executable, c.Workers, options)
	if c.store.Conn, err = Connect(ctx, endpoint); err != nil {
		return err
	}
	replicas, err := c.store.create(ctx, c.Plan.ID, c.session)
	if err != nil {
		return err
	}
	if replicas == 1 && c.store.nats.ConnectedClusterName() != "" {
		c.notice("the engine has fewer than three usable servers, so the campaign depends on one of them")
	}
	err = errors.Join(
		subscribe(c.store.Conn, workersSubject, c.follow), subscribe(c.store.Conn, c.store.subject("live"), c.passLive),
		subscribe(c.store.Conn, pingCampaignsSubject, func(struct{}) { c.update(func() {}) }))
	if err != nil {
		return err
	}
	return c.offer(ctx, m)
}

func (c *Coordinator) offer(ctx context.Context, m manifest) (err error) {
	if c.settings, err = objectOf(c.Plan.Campaign); err != nil {
		return err
	}
	sent, _ := c.Plan.WithoutVarCredentials()
	if m.Campaign, err = json.Marshal(sent); err != nil {
		return err
	}
	if err := c.store.send(ctx, m.Files); err != nil {
		return err
	}
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return c.store.put(ctx, electionTimeout, manifestObject, bytes.NewReader(text))
}

// Close ends the campaign on all workers, and removes it from the engine.
func (c *Coordinator) Close() error { return c.close(true) }

func (c *Coordinator) close(wasOpen bool) error {
	c.cancel()
	c.routines.Wait()
	if conn := c.store.Conn; conn != nil {
		c.update(func() { c.state.State = ended })
		if c.Engine != nil {
			limit := electionTimeout
			if !wasOpen || !conn.nats.IsConnected() || c.failure != "" {
				limit = 0
			}
			if err := c.store.remove(context.Background(), limit); err != nil && wasOpen && c.failure == "" {
				c.Notice(fmt.Sprintf("the engine keeps the streams %s*: %v", c.store.bucket(), err))
			}
		}
		conn.Close()
	}
	return c.local.close()
}

// update changes the state of the campaign, and broadcasts it.
func (c *Coordinator) update(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
	c.state.Time, c.state.Open, c.state.Waiting = time.Now(), map[int]int{}, 0
	for number, l := range c.launches {
		if c.state.Open[number] = l.next; l.host == "" {
			c.state.Waiting++
		}
	}
	c.store.broadcast(campaignsSubject, c.state)
}

// Count adds a stored record to the progress that chaosctl status shows. A revised one has replaced a record that had not failed.
func (c *Coordinator) Count(r metrics.Record, isRevised bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !isRevised {
		c.state.Finished++
	}
	if r.Verdict == metrics.Fail && !metrics.HasOnlyKnownFailures(r) {
		c.state.Failed++
	}
}

// Capacity implements runner.Pool.
func (c *Coordinator) Capacity() (slots, backlog int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range c.workers {
		if m.State == ready {
			slots += m.slots
		}
	}
	limit := cmp.Or(c.Limit, maxSlots)
	if slots <= limit && c.Engine == nil { // a waiting shard cannot exceed the limit
		return slots, 2 * slots
	}
	return min(slots, limit), min(2*slots, limit)
}

// Late implements runner.Pool.
func (c *Coordinator) Late() (late []event.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	late, c.late = c.late, nil
	return late
}

// Changed implements runner.Pool.
func (c *Coordinator) Changed() <-chan struct{} { return c.changed }

// notice never blocks, because heartbeats must not wait for a terminal.
func (c *Coordinator) notice(format string, args ...any) {
	select {
	case c.notices <- fmt.Sprintf(format, args...):
	default:
	}
}

func (c *Coordinator) passNotices(ctx context.Context) {
	for ctx.Err() == nil || len(c.notices) > 0 {
		select {
		case text := <-c.notices:
			c.Notice(text)
		case <-ctx.Done():
		}
	}
}
