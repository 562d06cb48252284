package campaign

import (
	"fmt"
	"slices"

	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
)

// knownFailures returns the entries of a system and of some files, with kinds in place of aliases. An unknown fault is only a warning,
// because another campaign with these entries may have it from a plug-in or a fault file.
func knownFailures(r runner.Registry, service system.Kind, files []string) (all []metrics.KnownFailure, warnings []error, err error) {
	given, err := catalog.ReadKnownFiles(files)
	if err != nil {
		return nil, nil, err
	}
	for _, entry := range slices.Concat(service.Known, given) {
		k := metrics.KnownFailure{Signature: metrics.Signature(entry.Signature), Note: entry.Note}
		k.Scope = metrics.Scope{Disk: entry.Disk, Writes: entry.Writes, Operation: entry.Operation, Role: entry.Role}
		k.Request = failure.Request(entry.Request)
		for _, name := range entry.Faults {
			f, err := fault.Parse(r.FaultsFor(service), name)
			if err == nil {
				name = f.Spec.Name
			} else if name != "none" {
				warnings = append(warnings, fmt.Errorf("the known failure %q cannot match in this campaign: %w", entry.Signature, err))
			}
			k.Faults = append(k.Faults, name)
		}
		k.Faults = slices.Compact(slices.Sorted(slices.Values(k.Faults)))
		if !slices.ContainsFunc(all, k.Equals) {
			all = append(all, k)
		}
	}
	return all, warnings, nil
}
