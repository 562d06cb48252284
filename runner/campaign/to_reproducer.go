package campaign

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"chaosctl/cluster/system"
	"chaosctl/cluster/system/guarantee"
	"chaosctl/internal/input/secret"
	"chaosctl/runner/cycle"
	"chaosctl/runner/reproducer"
)

// describeSystem names the system of a plan for a reproducer, which may be published and run on another host.
func describeSystem(p *Plan, version string, file reproducer.File) reproducer.System {
	s := reproducer.System{Name: p.Service.Name}
	if !hasHostPath(version) {
		s.Version = version
	}
	if p.Definition != "" {
		s.Description = file.Refer(descriptionPath(p))
	} else if p.Service.Program != "" && filepath.IsAbs(p.Binary) && p.Binary != FindProgram("", p.Service.Program) {
		s.Program = file.Refer(p.Binary)
	}
	if next := cmp.Or(p.Upgrade.To, p.NextBinary); filepath.IsAbs(next) {
		s.NextProgram = file.Refer(next)
	} else {
		s.NextImage = next
	}
	for _, path := range faultFilePaths(p.Campaign) {
		s.FaultFiles = append(s.FaultFiles, file.Refer(path))
	}
	describeSet(p, &s)
	return s
}

// DescriptionPath returns the file that describes the system, or "" for a built-in one.
func DescriptionPath(p *Plan) string {
	if p.Definition == "" {
		return ""
	}
	return descriptionPath(p)
}

// descriptionPath guesses if the settings lack the name of the file.
func descriptionPath(p *Plan) string {
	if p.systemFile != "" {
		return filepath.Join(p.Folder, p.systemFile)
	}
	return cmp.Or(findFile(p.Folder, p.Definition), filepath.Join(p.Folder, p.System+".yaml"))
}

var rootedPath = regexp.MustCompile(`(?:^|[^\w.~-]|\B-\w)(/[\w.-]+)`)

func describeSet(p *Plan, s *reproducer.System) {
	s.Set = map[string]string{}
	s.SetPaths = map[string]string{}
	credentials := p.Credentials()
	for _, name := range slices.Sorted(maps.Keys(p.Set)) {
		value := p.Set[name]
		relative, err := filepath.Rel(p.Folder, value)
		isOnePath := err == nil && hasHostPath(value) && !strings.ContainsAny(value, " ,:")
		switch {
		case comesFromSource(p, name):
		case credentials.InVar(name):
			s.Withheld = append(s.Withheld, name)
		case isOnePath:
			s.SetPaths[name] = relative
		case hasHostPath(value) && name != system.TestCommand: // its programs, such as /usr/bin/python3, are on most hosts
			s.Withheld = append(s.Withheld, name)
		default:
			s.Set[name] = value
		}
	}
}

// hasHostPath tells a path such as /home/ann/app from one in a URL, such as /api/v1.
func hasHostPath(text string) bool {
	return slices.ContainsFunc(rootedPath.FindAllStringSubmatch(text, -1), func(match []string) bool {
		_, err := os.Stat(match[1])
		return err == nil
	})
}

// comesFromSource reports whether a setting has its value from the environment or a file, which a replay reads again.
func comesFromSource(p *Plan, name string) bool { return p.SourceOf(name) != secret.Source{Name: name} }

// describeSettings returns the size of the cycles, and the other settings that differ from those of the system. So a fix in the
// description, such as more copies, takes effect.
func describeSettings(p *Plan, s cycle.Settings) reproducer.Settings {
	d := defaultSettings(p.Service, Request{Nodes: s.Nodes})
	described := reproducer.Settings{
		Nodes:         unless(s.Nodes, p.Service.Roles.Size()),
		Quorum:        unless(s.Quorum, d.Quorum),
		Workload:      s.Workload,
		Writes:        s.Writes,
		Concurrency:   s.Concurrency,
		ProbeRate:     unless(s.ProbeRate, d.ProbeRate),
		Threshold:     unless(s.Threshold, d.Threshold),
		QuorumTimeout: unless(s.QuorumTimeout, d.QuorumTimeout),
		Isolation:     string(s.Isolation),
		Parallel:      unless(p.Parallel, 1),
	}
	if s.Rate != d.Rate {
		described.Rate = &s.Rate
	}
	if s.MaxRecovery != d.MaxRecovery {
		described.MaxRecovery = &s.MaxRecovery
	}
	described.SettleTimeout = unless(s.SettleTimeout, defaultSettings(p.Service, requestOf(described)).SettleTimeout)
	if s.Guarantees != d.Guarantees {
		described.Guarantees = guarantee.Flag(s.Guarantees)
	}
	if len(p.Hosts) == 0 && !p.Place.SharesHost { // another host may have a sandbox
		described.Lab = p.Lab
	}
	return described
}

func defaultSettings(service system.Kind, q Request) (s cycle.Settings) {
	_ = q.withDefaults(service.Campaign).setCycle(&s, service) // an invalid default differs from any valid setting
	return s
}

// unless returns a value, or zero if it is the default.
func unless[T comparable](value, byDefault T) (zero T) {
	if value == byDefault {
		return zero
	}
	return value
}
