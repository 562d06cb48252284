// Package runner runs campaigns. It splits the cycles of a plan into shards, runs each shard in a process of its own, and reports
// everything as one stream of events. It knows faults, systems, workloads and labs only through a Registry.
package runner

import (
	"encoding/json"
	"path/filepath"
	"time"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/process/image"
	"chaosctl/internal/files/private"
	"chaosctl/internal/input/secret"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/cycle"
	"chaosctl/runner/repeat"
	"chaosctl/runner/search"
)

// Course holds the settings that decide which cycles a campaign runs, and when it ends. All others describe the system and its cycles.
type Course struct {
	Faults   []string      `json:"faults"`        // schedules, as the user wrote them
	First    int           `json:"first"`         // number of the first cycle
	Cycles   int           `json:"cycles"`        // per fault, or of all faults with a time limit
	For      time.Duration `json:"for,omitempty"` // time limit, within which cycles with new outcomes are preferred; 0 for none
	Parallel int           `json:"parallel"`
	Elastic  bool          `json:"elastic,omitempty"` // a failure is repeated on more clusters while processors are idle
	Reuse    int           `json:"reuse,omitempty"`   // highest number of cycles on one cluster; 0 is 1
	Attempt  int           `json:"attempt,omitempty"` // first attempt of each cycle, for a replay; 0 is 1
	// Replayed are the attempts that ran on one cluster, up to the cycle that a replay is about.
	Replayed []history.Attempt `json:"replayed,omitempty"`
	// Drawn holds, by the id of their window, the parameters that faults drew in the cycles that run again.
	Drawn map[string]map[string]string `json:"drawn,omitempty"`
	// Search is set if the schedules are generated. Faults then lists the variants that they are made of.
	Search *search.Settings `json:"search,omitempty"`
	// Fitting has the settings that the first cycle fits to the service. A search with a survey has its own.
	Fitting profile.Fitting `json:"fitting,omitzero"`
	// Repeat is set if the campaign only looks for one failure again. It then decides which cycles run.
	Repeat *repeat.Task `json:"repeat,omitempty"`
	// Regressions are the failures that the campaign looks for first.
	Regressions []repeat.Task `json:"regressions,omitempty"`
	// OnlyRegressions means that the campaign runs nothing else, and passes only if each of those is fixed.
	OnlyRegressions bool `json:"only_regressions,omitempty"`
	// Sweep is set by the command crash-points.
	Sweep *Sweep `json:"sweep,omitempty"`

	FailFast bool     `json:"fail_fast"`
	StopWhen string   `json:"stop_when,omitempty"` // see metrics.ParseSequentialTest; empty runs every cycle
	Gates    []string `json:"gates,omitempty"`     // see metrics.ParseGate
	SeedLoss bool     `json:"seed_loss"`           // first check that the checkers find a loss
	// ControlsLoss makes that check follow the first cycle that claims durability. Only descriptions need it.
	ControlsLoss bool `json:"controls_loss,omitempty"`
}

// Sweep makes a cycle with crash points report each point as a step, and go on after a failed one.
type Sweep struct {
	Folder   string `json:"folder"`              // has the recording, and the log of each point that did not pass
	IsRepeat bool   `json:"is_repeat,omitempty"` // the folder has the recording already
	Point    int    `json:"point,omitempty"`     // the only one to check; 0 for all
	FullDisk bool   `json:"full_disk,omitempty"` // the errors include one
}

// Campaign holds all settings of a run. It is stored, sent to the shards, and can be run again.
type Campaign struct {
	ID string `json:"id"`
	Course
	Selection
	Binary     string            `json:"binary"`                // the program of the system, an absolute path
	NextBinary string            `json:"binary_next,omitempty"` // the program to upgrade to, an absolute path
	Set        map[string]string `json:"set,omitempty"`         // settings of the system that the user has changed
	FaultFiles []FaultFile       `json:"fault_files,omitempty"`
	Version    string            `json:"system_version,omitempty"` // as the program prints it
	Images     []image.Pin       `json:"images,omitempty"`
	Upgrade    ImageUpgrade      `json:"image_upgrade,omitzero"` // replaces NextBinary
	cycle.Settings
	Lab      string        `json:"lab,omitempty"`      // empty for the first one of the registry
	Checkers []string      `json:"checkers,omitempty"` // by name; empty for the built-in ones
	Plugins  []Plugin      `json:"plugins,omitempty"`
	Hosts    []string      `json:"hosts,omitempty"` // of the nodes; none for a lab of the registry
	Agents   agent.Options `json:"agents,omitzero"` // how to reach other hosts
	Dir      string        `json:"-"`               // the campaign's own folder, an absolute path

	// Allowed has the servers and the absolute paths of the host that a described service may really use.
	Allowed []string `json:"allow,omitempty"`
	// KeepData keeps the data of a failure even if the campaign has secrets.
	KeepData bool `json:"keep_data,omitempty"`

	// Known are the failures that neither fail nor stop the campaign, from its description and its request.
	Known []metrics.KnownFailure `json:"known,omitempty"`

	// Discovery holds the containers or pods that the description selects under attach.
	Discovery *attach.Discovery `json:"discovery,omitempty"`

	// SecretSources are stored in the place of Secrets, which are the settings of the system that Set leaves out.
	SecretSources secret.Sources `json:"secrets,omitempty"`
	Secrets       secret.Values  `json:"-"`
	// CredentialSources name the placeholders in the settings of Plan.Public. A campaign runs only once they are filled.
	CredentialSources secret.Sources `json:"credentials,omitempty"`

	copies    map[string]string // the files that a worker has received, by their paths on the coordinator
	isChecked bool              // the parent process has tried the workloads, which costs as much as planning all their operations
}

// Selection names the system of a campaign. The zero value selects the first one of the registry.
type Selection struct {
	System     string `json:"system,omitempty"`            // its name
	Definition string `json:"system_definition,omitempty"` // of a service that a file describes
	Folder     string `json:"system_folder,omitempty"`     // of that file
	Compose    string `json:"system_compose,omitempty"`    // the services of its Compose file, with variables resolved

	NeedsNoWorkload bool `json:"needs_no_workload,omitempty"` // for chaosctl up; never stored
}

// Plugin is a program that a campaign uses as a fault or a checker.
type Plugin struct {
	Type        string          `json:"type"` // fault or check
	Name        string          `json:"name"`
	Path        string          `json:"path"` // absolute
	SHA256      string          `json:"sha256"`
	Description json.RawMessage `json:"description"`        // its own, so that child processes need not ask again
	CrashAt     string          `json:"crash_at,omitempty"` // the verb in which a test of the plug-in simulates a crash
}

// FaultFile is a file that describes faults.
type FaultFile struct {
	Name   string `json:"name"`
	Text   string `json:"text"`
	Folder string `json:"folder"` // of the file, where its scripts are
}

// Defaults of a campaign.
const (
	DefaultFor           = 10 * time.Minute // of the search
	DefaultCycles        = 50
	DefaultWrites        = 100
	DefaultConcurrency   = 8
	DefaultParallel      = 1
	DefaultNodes         = 3
	DefaultQuorum        = 2
	DefaultQuorumTimeout = 200 * time.Millisecond
	DefaultSettleTimeout = 10 * time.Second
	DefaultMaxRecovery   = 5 * time.Second
	DefaultProbeRate     = 20
	DefaultThreshold     = 0.995
)

// MaxParallel is the highest number of clusters at a time.
const MaxParallel = 256

// planned is the number of cycles of all faults.
func (c Campaign) planned() int { return c.Cycles * len(c.Faults) }

func (c Campaign) firstAttempt() int { return max(c.Attempt, 1) }

// workRoot returns the folder with the data of all running nodes of a campaign.
func workRoot(campaignDir string) string { return filepath.Join(campaignDir, private.WorkFolder) }
