// Package buildinfo identifies the build of a program. It reads the build information that Go stores in every binary.
package buildinfo

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
)

// sourceVersion is the number of this release, or that of the next one with "-dev". deploy/package/build reads this line.
const sourceVersion = "0.10.0-dev"

// untagged begins the version that Go makes up for a repository without tags.
const untagged = "v0.0.0-"

// Info identifies a build.
type Info struct {
	Version  string `json:"version"`  // of the source, unless the main module has a tag
	Revision string `json:"revision"` // of the source, with "+dirty" if files were changed; may be empty
	Time     string `json:"time"`     // of the revision, as in RFC 3339; may be empty
	Go       string `json:"go"`       // version of the Go toolchain
	Platform string `json:"platform"` // operating system and architecture
}

// Read returns the build of the running program.
func Read() Info {
	build, ok := debug.ReadBuildInfo()
	if !ok {
		build = &debug.BuildInfo{}
	}
	return from(build)
}

func from(build *debug.BuildInfo) Info {
	info := Info{Version: sourceVersion, Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH}
	if v := build.Main.Version; v != "" && v != "(devel)" && !strings.HasPrefix(v, untagged) {
		info.Version = v
	}
	dirty := ""
	for _, setting := range build.Settings {
		switch setting.Key {
		case "vcs.revision":
			info.Revision = setting.Value
		case "vcs.time":
			info.Time = setting.Value
		case "vcs.modified":
			if setting.Value == "true" {
				dirty = "+dirty"
			}
		}
	}
	if info.Revision != "" {
		info.Revision += dirty
	}
	return info
}

// String returns one line with version, revision, toolchain and platform.
func (i Info) String() string {
	if i.Revision == "" {
		return fmt.Sprintf("%s (%s, %s)", i.Version, i.Go, i.Platform)
	}
	return fmt.Sprintf("%s %s (%s, %s)", i.Version, i.Revision, i.Go, i.Platform)
}

// Writer names the build of chaosctl in the files that it stores.
func Writer() string { return "chaosctl " + Read().String() }
