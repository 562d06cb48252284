package reproducer

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/runner/repeat"
)

// version is that of the format. Files of every version must stay readable.
const version = 1

// File is the content of a reproducer. docs/reference/reproducers.md describes it. Keys without omitempty are required.
type File struct {
	Version   int               `yaml:"reproducer"`
	Title     string            `yaml:"title,omitempty"`
	Signature metrics.Signature `yaml:"signature"`
	Disk      string            `yaml:"disk,omitempty"`
	Writes    string            `yaml:"writes,omitempty"`
	Operation string            `yaml:"operation,omitempty"`
	Request   failure.Request   `yaml:"request,omitempty"`
	Role      string            `yaml:"role,omitempty"`
	Checker   string            `yaml:"checker,omitempty"`
	FoundIn   string            `yaml:"found_in,omitempty"`
	Needs     []string          `yaml:"needs,omitempty"`
	Promised  repeat.Claim      `yaml:"promised,omitempty"`

	System   System   `yaml:"system"`
	Settings Settings `yaml:"settings,omitempty"`
	Before   []string `yaml:"before,omitempty"`
	Schedule string   `yaml:"schedule"`
	// Weakened says that it has also failed on a host that weakens its faults, so passes on such a host count.
	Weakened bool `yaml:"weakened,omitempty"`
	// CutOn lists the disks on which it has failed after a power cut: "drive", "model" or both.
	CutOn []string `yaml:"cut_on,omitempty"`

	// They come last, so that a file that was cut off is invalid.
	Cycles int `yaml:"cycles"`
	Failed int `yaml:"failed"`

	Path      string              `yaml:"-"` // absolute
	positions map[string]position // by the path of a key, such as system.name
}

// System names the service and its files.
type System struct {
	Name        string      `yaml:"name"`
	Version     string      `yaml:"version,omitempty"` // that has failed
	Description Reference   `yaml:"description,omitempty"`
	Program     Reference   `yaml:"program,omitempty"` // unless it is the default one
	NextProgram Reference   `yaml:"next_program,omitempty"`
	NextImage   string      `yaml:"next_image,omitempty"`
	FaultFiles  []Reference `yaml:"fault_files,omitempty"`

	Set      map[string]string `yaml:"set,omitempty"`
	SetPaths map[string]string `yaml:"set_paths,omitempty"` // relative to the description
	Withheld []string          `yaml:"withheld,omitempty"`  // settings whose values do not belong into the file

	// Fingerprint is a hash of the description, the settings, the images and the code, wherever they lie.
	Fingerprint string `yaml:"fingerprint,omitempty"`
	// ServiceHash is Fingerprint without the parts of the description that only judge the service. JudgingHash has those parts.
	ServiceHash string `yaml:"service_hash,omitempty"`
	JudgingHash string `yaml:"judging_hash,omitempty"`
	// Inputs are the other files beside the description that it names, without those that the service has written.
	Inputs []Reference `yaml:"inputs,omitempty"`
}

// Settings are those of the flags with these names. Missing ones have the defaults of the system.
type Settings struct {
	Nodes         int            `yaml:"nodes,omitempty"`
	Quorum        int            `yaml:"quorum,omitempty"`
	Workload      string         `yaml:"workload,omitempty"`
	Writes        int            `yaml:"writes,omitempty"`
	Concurrency   int            `yaml:"concurrency,omitempty"`
	Rate          *float64       `yaml:"rate,omitempty"`
	ProbeRate     float64        `yaml:"probe_rate,omitempty"`
	Threshold     float64        `yaml:"threshold,omitempty"`
	QuorumTimeout time.Duration  `yaml:"quorum_timeout,omitempty"`
	SettleTimeout time.Duration  `yaml:"settle_timeout,omitempty"`
	MaxRecovery   *time.Duration `yaml:"max_recovery,omitempty"`
	Guarantees    string         `yaml:"guarantees,omitempty"`
	Isolation     string         `yaml:"isolation,omitempty"`
	Lab           string         `yaml:"lab,omitempty"`
	Parallel      int            `yaml:"parallel,omitempty"`
}

// ID returns the identity of its failure.
func (f File) ID() failure.ID {
	scope := metrics.Scope{Disk: f.Disk, Writes: f.Writes, Operation: f.Operation, Request: f.Request, Role: f.Role}
	return failure.ID{Signature: f.Signature, Scope: scope}
}

// WithScope returns the file with another scope.
func (f File) WithScope(s metrics.Scope) File {
	f.Disk = s.Disk
	f.Writes = s.Writes
	f.Operation = s.Operation
	f.Request = s.Request
	f.Role = s.Role
	return f
}

// Rate returns how often the schedule has failed.
func (f File) Rate() repeat.Rate { return repeat.Rate{Failed: f.Failed, Cycles: f.Cycles} }

// Extension ends the name of a reproducer.
const Extension = ".yaml"

var word = regexp.MustCompile(`[a-z0-9]+`)

// Name returns the name of the file for a failure: the first words of its signature, and a hash that tells similar ones apart.
func Name(id failure.ID) string {
	heading := id.Heading(string(id.Signature))
	const maxWords = 24 // bytes, so that a command with the path fits on a line
	name := ""
	for _, w := range word.FindAllString(strings.ToLower(heading), -1) {
		if len(name)+len(w) > maxWords {
			break
		}
		name += w + "-"
	}
	sum := sha256.Sum256([]byte(heading + string(id.Request) + id.Role))
	return fmt.Sprintf("%s%x%s", name, sum[:3], Extension)
}
