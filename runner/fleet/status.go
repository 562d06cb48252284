package fleet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"chaosctl/internal/stdlib/wait"
)

// Status is the state of an engine.
type Status struct {
	Campaigns []Campaign `json:"campaigns"`
	Workers   []Worker   `json:"workers"`
}

// Campaign is the state of a campaign and its queue.
type Campaign struct {
	ID       string `json:"id"`
	Host     string `json:"host"`    // of its coordinator
	State    string `json:"state"`   // preparing, running, stopping, ended, or "no coordinator"
	Planned  int    `json:"planned"` // cycles; 0 with a time limit
	Finished int    `json:"finished"`
	Failed   int    `json:"failed"`
	Running  int    `json:"running_shards"`
	Queued   int    `json:"queued_shards"`
}

// Worker is the state of a worker.
type Worker struct {
	ID       string   `json:"id"`
	Name     string   `json:"name"`
	PID      int      `json:"pid"`
	Platform string   `json:"platform"`
	Version  string   `json:"version"`
	Parallel int      `json:"parallel"`
	Finished int      `json:"finished"` // cycles
	Running  []Cycle  `json:"running"`
	Problems []string `json:"problems"` // why it refuses campaigns
}

// Cycle is a cycle that a worker runs.
type Cycle struct {
	Campaign string `json:"campaign"`
	Fault    string `json:"fault"`
	Cycle    int    `json:"cycle"`
	Stage    string `json:"stage"`
}

// ReadStatus asks all coordinators and workers of an engine. Their number is unknown, so it listens for one heartbeat.
func ReadStatus(ctx context.Context, conn *Conn) (Status, error) {
	var mu sync.Mutex // guards both maps
	campaigns, workers := map[string]Campaign{}, map[string]Worker{}
	err := errors.Join(
		subscribe(conn, campaignsSubject, func(a announcement) {
			mu.Lock()
			defer mu.Unlock()
			campaigns[a.Key] = Campaign{a.ID, a.Host, a.State, a.Planned, a.Finished, a.Failed, len(a.Open) - a.Waiting, a.Waiting}
		}),
		subscribe(conn, workersSubject, func(p presence) {
			mu.Lock()
			defer mu.Unlock()
			if workers[p.ID] = p.Worker; p.HasLeft {
				delete(workers, p.ID)
			}
		}))
	conn.broadcast(pingCampaignsSubject, struct{}{})
	conn.broadcast(pingWorkersSubject, struct{}{})
	stored, listErr := conn.stored(ctx)
	if err = errors.Join(err, listErr); err != nil {
		return Status{}, &Error{fmt.Errorf("read the state of the engine at %s: %w", conn.endpoint, err)}
	}
	wait.Sleep(ctx, heartbeat)
	mu.Lock()
	defer mu.Unlock()
	for key, info := range stored {
		if _, ok := campaigns[key]; !ok && info.TimeStamp.Sub(info.Created) > time.Second {
			campaigns[key] = Campaign{ID: strings.TrimPrefix(info.Config.Description, "campaign "), State: "no coordinator"}
		}
	}
	s := Status{slices.AppendSeq([]Campaign{}, maps.Values(campaigns)), slices.AppendSeq([]Worker{}, maps.Values(workers))}
	slices.SortFunc(s.Campaigns, func(a, b Campaign) int { return cmp.Compare(a.ID, b.ID) })
	slices.SortFunc(s.Workers, func(a, b Worker) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.PID, b.PID)) })
	return s, nil
}
