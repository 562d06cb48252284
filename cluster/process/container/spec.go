// Package container runs an unpacked image in the network namespace and the cgroups of its caller. It needs a sandbox.
package container

import "time"

// Spec holds the settings that replace or extend those of an image. The zero value changes nothing.
type Spec struct {
	Entrypoint []string // nil keeps that of the image; any other value also drops the image's Cmd
	Cmd        []string // nil keeps that of the image
	Env        []string // NAME=VALUE, or NAME to remove that of the image
	User       string   // USER or USER:GROUP, as numbers or as names in the image
	Groups     []string // further ones
	WorkingDir string
	Hostname   string   // by default that of the node
	Domain     string   // follows Hostname in /etc/hosts
	Hosts      []string // further lines of /etc/hosts
	Health     *Health  // nil keeps that of the image
	ReadOnly   bool     // of the root file system
	ShmSize    int64    // in bytes; 0 for 64 MiB
	Ulimits    []Ulimit
	StopSignal string // a name or a number; it replaces SIGTERM
	Mounts     []Mount

	Init                bool     `json:",omitempty"` // PID 1 passes signals on to the program, and reaps orphans
	OpenInput           bool     `json:",omitempty"` // its standard input does not end
	Terminal            bool     `json:",omitempty"`
	DroppedCapabilities []string `json:",omitempty"` // of Capabilities
	NoNewPrivileges     bool     `json:",omitempty"`
	Limits              Limits   `json:",omitzero"`
}

// Health is a health check. Zero values keep those of the image.
type Health struct {
	Test    []string // NONE, CMD with arguments, or CMD-SHELL with a script
	Timeout time.Duration

	Interval, StartPeriod, StartInterval time.Duration
	Retries                              int
}

// Ulimit is a resource limit, such as nofile. A value of -1 means unlimited.
type Ulimit struct {
	Name       string
	Soft, Hard int64
}

// MountKind says where the files of a mount are.
type MountKind int

// The kinds of mounts. Campaigns store these numbers.
const (
	Volume MountKind = 0 // on a disk; it starts with the files of an image
	Bind   MountKind = 2 // a folder or file of the user; changes go to a disk
	Tmpfs  MountKind = 3 // in memory, and empty at each start
	Inline MountKind = 5 // a file whose content is in the settings
)

// Mount is a file system in a container.
type Mount struct {
	Kind     MountKind
	Source   string // the name of a volume, which may be empty, or the absolute path of a Bind
	Path     string `json:",omitempty"` // the part of the Source to mount
	Target   string
	ReadOnly bool
	Required bool     // the Source of a Bind has existed, so no empty folder may replace it
	NoCopy   bool     // a volume starts empty
	Options  []string // of a Tmpfs, such as size=1m
	File     File     `json:",omitzero"` // of Inline

	// Several containers share a Volume or a Bind that has a Home:
	Home  string `json:",omitempty"` // the name of the disk with its data, which lies beside that of the container
	Seeds []Seed `json:",omitempty"` // of a Volume, in place of the container's own image
}

// Seed is a folder of an image that can fill a new volume.
type Seed struct{ Image, Path string }

// File is the content of an Inline mount.
type File struct {
	Content  string
	Mode     uint32
	UID, GID int
	IsSecret bool `json:",omitempty"` // so a published report leaves the Content out
}
