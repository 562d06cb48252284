// Package container runs an unpacked image in the network namespace and the cgroups of its caller. It needs a sandbox.
package container

import "time"

// Spec holds the settings that replace or extend those of an image. The zero value changes nothing.
type Spec struct {
	Entrypoint []string // nil keeps that of the image; any other value also drops the image's Cmd
	Cmd        []string // nil keeps that of the image
	Env        []string // NAME=VALUE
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
}

// Health is a health check. Zero values keep those of the image.
type Health struct {
	Test    []string // NONE, CMD with arguments, or CMD-SHELL with a script
	Timeout time.Duration
}

// Ulimit is a resource limit, such as nofile. A value of -1 means unlimited.
type Ulimit struct {
	Name       string
	Soft, Hard int64
}

// MountKind says where the files of a mount are.
type MountKind int

// The kinds of mounts.
const (
	Volume       MountKind = iota // on the node's disk; it starts with the files of the image
	SharedVolume                  // the same for all nodes of a cluster, and on the disk of none
	Bind                          // a folder or file of the user; changes go to the node's disk
	Tmpfs                         // in memory, and empty at each start
	SharedBind                    // a SharedVolume that starts as a copy of a folder or file of the user
)

// Mount is a file system in a container.
type Mount struct {
	Kind     MountKind
	Source   string // the name of a volume, which may be empty, or the absolute path of a Bind
	Target   string
	Within   string // a Bind or SharedBind takes its Source from the shared copy of this path, which contains it
	Disk     string // the folder of another node, if that has the Volume
	ReadOnly bool
	Required bool     // the Source of a Bind has existed, so no empty folder may replace it
	NoCopy   bool     // a volume starts empty
	Options  []string // of a Tmpfs, such as size=1m
}
