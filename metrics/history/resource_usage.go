package history

import (
	"encoding/json"
	"time"
)

// ResourceUsage is the resource usage of a node at one moment. A node that does not run uses nothing.
type ResourceUsage struct {
	Node       string        `json:"node"`
	At         time.Duration `json:"-"`   // at_ms in JSON
	PID        int           `json:"pid"` // in the host's PID namespace
	RSSBytes   uint64        `json:"rss_bytes"`
	CPUSeconds float64       `json:"cpu_s"`
	OpenFiles  int           `json:"open_files"`
	DiskBytes  uint64        `json:"disk_bytes"` // of its data directory
	// PooledFiles counts those of OpenFiles that cannot pile up, such as the tables that each process of a database keeps open.
	PooledFiles int `json:"pooled_files,omitempty"`
	// AtFileLimit is set if a process has used nearly all file descriptors that it may have.
	AtFileLimit bool `json:"at_file_limit,omitempty"`
	// Repeated is set if the load was repeated without faults since the sample before, to see whether the usage keeps growing.
	Repeated bool `json:"repeated,omitempty"`
}

// MarshalJSON writes the time in milliseconds.
func (u ResourceUsage) MarshalJSON() ([]byte, error) {
	type others ResourceUsage
	return json.Marshal(struct {
		others
		AtMS milliseconds `json:"at_ms"`
	}{others(u), milliseconds(u.At)})
}

// UnmarshalJSON reads what MarshalJSON writes.
func (u *ResourceUsage) UnmarshalJSON(text []byte) error {
	type others ResourceUsage
	var j struct {
		others
		AtMS milliseconds `json:"at_ms"`
	}
	err := json.Unmarshal(text, &j)
	*u = ResourceUsage(j.others)
	u.At = time.Duration(j.AtMS)
	return err
}
