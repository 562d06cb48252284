package daemon

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/each"
)

// Record says how a node ran before the first fault.
type Record struct {
	Identity

	Unit       string   `json:"unit,omitempty"`       // whose main process it has
	Dependents []string `json:"dependents,omitempty"` // active units that stop with it
	Listens    place    `json:"listens,omitempty"`
	IsBound    bool     `json:"bound,omitempty"`     // it listens on exactly Service.Address
	IsManaged  bool     `json:"managed,omitempty"`   // systemd or a container engine chooses its user and its control groups
	OwnsFile   bool     `json:"owns_file,omitempty"` // its user has written the pid file
	Signatures []string `json:"signatures"`          // of its first process, and of those that listen

	// Keepers are the ancestors that ran nothing but the node. One that outlives it is its supervisor.
	Keepers []procs.ID `json:"keepers,omitempty"`

	First procs.ID      `json:"first"` // its first process at the time of the record
	Main  procs.ID      `json:"main"`  // that of the latest known run
	Seen  time.Duration `json:"seen"`  // when that run was found, since the start of the host
}

// Observe returns the service with a new record. It drops a Probe that does not work from this host.
func (s Service) Observe(ctx context.Context, start Starter) (Service, error) {
	s.Record = nil
	seen, err := s.look(ctx, start)
	if err != nil {
		return s, err
	}
	main := seen.ids[0]
	r := &Record{Listens: seen.listens, First: main, Keepers: keepersOf(seen.ids), Unit: s.Unit, Signatures: []string{signature(main.PID)}}
	if r.Identity, err = identityOf(main.PID); err != nil {
		return s, err
	}
	for _, id := range seen.ids[1:] {
		if text := signature(id.PID); !slices.Contains(r.Signatures, text) && slices.ContainsFunc(procs.ListenersIn(id.PID), s.hasPort) {
			r.Signatures = append(r.Signatures, text)
		}
	}
	r.IsBound = slices.ContainsFunc(s.listeners(), func(l procs.Listener) bool { return l.Address.String() == s.Address })
	var file unix.Stat_t
	r.OwnsFile = unix.Stat(s.PIDFile, &file) == nil && int(file.Uid) == r.UID
	if r.Unit == "" && s.Container == "" {
		r.Unit = unitOf(ctx, start, seen.ids)
	}
	if r.IsManaged = r.Unit != "" || hasOwnNamespace(main.PID, "pid"); r.Unit != "" {
		r.Dependents, r.ControlGroups = activeDependents(ctx, start, r.Unit), nil
	}
	if s.Record = r; s.probe(ctx) != nil {
		s.Probe = ""
	}
	return s.Follow(main), nil
}

func keepersOf(node []procs.ID) (keepers []procs.ID) {
	for _, pid := range procs.Lineage(node[0].PID) {
		if pid == node[0].PID {
			continue
		}
		t := procs.Trees([]int{pid})
		if pid == 1 || len(t) != len(node)+len(keepers)+1 || strings.HasPrefix(readLink(pid, "fd/0"), "/dev/pts/") { // a user's shell restarts nothing
			break
		}
		keepers = append(keepers, t[0])
	}
	return keepers
}

// awaitsSupervisor reports whether another program will probably start the node. The start command would then make a second one.
func (s Service) awaitsSupervisor() bool {
	return s.Record != nil && !s.HasStop && !s.Record.IsManaged && slices.ContainsFunc(s.Record.Keepers, procs.ID.Lives)
}

// Follow returns the service with another run as its latest one.
func (s Service) Follow(main procs.ID) Service {
	r := *s.Record
	r.Main, r.Seen, s.Record = main, uptime(), &r
	return s
}

// ForgetProcesses is for a record from before the last start of the host.
func (s Service) ForgetProcesses() {
	if r := s.Record; r != nil {
		r.First, r.Main, r.Seen, r.Keepers = procs.ID{}, procs.ID{}, 0, nil
	}
}

// HasPort reports whether the node was listening.
func (r *Record) HasPort() bool { return r.Listens != nowhere }

func (r *Record) isNew(id procs.ID) bool {
	id.Started++ // it is rounded down
	return id.SinceBoot() > r.Seen
}

func (r *Record) resembles(pid int) bool {
	text := signature(pid)
	return text != "" && slices.Contains(r.Signatures, text)
}

// lookalikes returns the latest known run, and all processes with a command line of the node.
func (r *Record) lookalikes() []int {
	return each.Filter(procs.All(), func(pid int) bool { return pid == r.Main.PID && r.Main.Lives() || r.resembles(pid) })
}

// mark is in the environment of everything that the start command runs itself.
func (s Service) mark() string { return "CHAOSCTL_STARTED=" + s.Address }

const probeTimeout = 2 * time.Second

func (s Service) probe(ctx context.Context) error {
	if s.Probe == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.Probe, http.NoBody)
	if err != nil {
		return err
	}
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return fmt.Errorf("its health check fails: %w", err)
	}
	defer response.Body.Close()
	if response.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("its health check responds with %d", response.StatusCode)
	}
	return nil
}
