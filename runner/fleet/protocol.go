// Package fleet runs the shards of a campaign on workers, over NATS JetStream.
//
// Shards, results and files are in JetStream, in streams that belong to one campaign. Everything else is state that its owner repeats
// every second over core NATS: a lost message does no harm, and Ctrl-C needs no leader. See docs/contributing/hosts.md.
package fleet

import (
	"encoding/json"
	"runtime"
	"time"
)

// protocol changes when coordinators and workers of different versions cannot work together. Shards and events need no new version:
// a worker passes them on as text, and the coordinator's own executable runs the shards.
const protocol = 1

const (
	heartbeat = time.Second
	// redeliverAfter is how long a worker may be silent before its shards go to others.
	redeliverAfter = 5 * time.Second
	// lease is the time in which a worker that has lost its coordinator heals all faults.
	lease = 10 * time.Second
)

// Subjects that all campaigns share.
const (
	campaignsSubject     = "chaosctl.campaigns"
	workersSubject       = "chaosctl.workers"
	pingCampaignsSubject = "chaosctl.ping.campaigns"
	pingWorkersSubject   = "chaosctl.ping.workers"
)

const platform = runtime.GOOS + "/" + runtime.GOARCH

// States of a campaign, and of a worker in a campaign.
const (
	running   = "running"
	stopping  = "stopping"
	ended     = "ended"
	preparing = "preparing"
	ready     = "ready"
	refused   = "refused"
)

// announcement is the state of a coordinator.
type announcement struct {
	Protocol int         `json:"protocol"`
	Key      string      `json:"key"`     // names the streams, which a resumed campaign takes over
	Session  string      `json:"session"` // names this run of the coordinator
	ID       string      `json:"id"`
	Host     string      `json:"host"`
	Platform string      `json:"platform"`
	State    string      `json:"state"`
	Time     time.Time   `json:"time"`
	Heals    int         `json:"heals"` // how often the user has asked to heal all faults
	Jobs     int         `json:"jobs"`  // the highest number of a job
	Open     map[int]int `json:"open"`  // the next cycle of each job that has not ended
	Waiting  int         `json:"waiting"`
	Planned  int         `json:"planned"`
	Finished int         `json:"finished"`
	Failed   int         `json:"failed"`
}

// hasClosed reports whether the coordinator no longer waits for a job.
func (a announcement) hasClosed(job int) bool {
	_, isOpen := a.Open[job]
	return job <= a.Jobs && !isOpen
}

// presence is the state of a worker.
type presence struct {
	Worker
	IsLocal  bool                  `json:"is_local"`
	HasLeft  bool                  `json:"has_left"`
	Sessions map[string]membership `json:"sessions"`
}

// membership is the state of a worker in one campaign.
type membership struct {
	State   string `json:"state"`
	Problem string `json:"problem,omitempty"`
}

// manifest describes a campaign and its files. A worker reads it before its first shard.
type manifest struct {
	Campaign   json.RawMessage `json:"campaign"`
	Executable string          `json:"executable"`
	Files      []file          `json:"files"` // none if all workers share the files of the coordinator
}

// job is a shard in the queue.
type job struct {
	Number  int    `json:"number"`
	Shard   object `json:"shard"`   // without its campaign
	Changes object `json:"changes"` // to the campaign of the manifest
}

// report is a message of a worker about a job. One without an event says that the job has begun or ended.
type report struct {
	Session string            `json:"session"`
	Job     int               `json:"job"`
	Host    string            `json:"host"`
	Event   json.RawMessage   `json:"event,omitempty"`
	Logs    map[string][]byte `json:"logs,omitempty"`
}

// object is a JSON object whose unknown keys survive.
type object map[string]json.RawMessage

func objectOf(value any) (o object, err error) {
	text, err := json.Marshal(value)
	if err == nil {
		err = json.Unmarshal(text, &o)
	}
	return o, err
}

// changesTo returns the keys that turn the object into another one.
func (o object) changesTo(other object) object {
	changes := object{}
	for key := range o {
		if other[key] == nil {
			changes[key] = json.RawMessage("null")
		}
	}
	for key, value := range other {
		if string(o[key]) != string(value) {
			changes[key] = value
		}
	}
	return changes
}

// with returns a copy with other values, for encoding.
func (o object) with(changes map[string]any) map[string]any {
	merged := map[string]any{}
	for key, value := range o {
		merged[key] = value
	}
	for key, value := range changes {
		merged[key] = value
	}
	return merged
}
