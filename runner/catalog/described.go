package catalog

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/labs/attachlab"
	"chaosctl/cluster/system"
	"chaosctl/describe"
	"chaosctl/faults/fault"
	"chaosctl/internal/input/textfile"
	"chaosctl/internal/input/userpath"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/joined"
	"chaosctl/runner"
)

// ReadFaultFiles returns fault files as a campaign stores them. Extend finds their mistakes.
func ReadFaultFiles(paths []string) (files []runner.FaultFile, err error) {
	for _, path := range paths {
		text, folder, err := readDescription(path)
		if err != nil {
			return nil, &runner.FieldError{Field: "fault-file", Problem: err.Error()}
		}
		file := runner.FaultFile{Name: filepath.Base(path), Text: text, Folder: folder}
		files = each.AppendNew(files, file)
	}
	return files, nil
}

// ReadKnownFiles reads the files of --known.
func ReadKnownFiles(paths []string) (all []system.KnownFailure, err error) {
	for _, path := range paths {
		text, _, err := readDescription(path)
		if err != nil {
			return nil, inField("known", err)
		}
		entries, err := describe.ParseKnown(text)
		if err != nil {
			return nil, inField("known", inFile(path, err))
		}
		all = append(all, entries...)
	}
	return all, nil
}

func readDescription(path string) (text, folder string, err error) {
	if path, err = userpath.Expand(path); err != nil {
		return "", "", err
	}
	if text, err = textfile.Read(path, describe.MaxFileSize); err != nil {
		return "", "", err
	}
	folder, err = filepath.Abs(filepath.Dir(path))
	return text, folder, err
}

// withDescribed returns a registry with the system and the faults that the files of a campaign describe.
func withDescribed(r runner.Registry, c runner.Campaign) (runner.Registry, error) {
	var d *describe.Definition
	if c.Definition != "" {
		var err error
		in := describe.Inputs{Set: c.Set, Services: c.Compose, Allowed: c.Allowed, NeedsNoWorkload: c.NeedsNoWorkload, IsStored: true}
		if d, err = describe.ParseWith(c.Definition, c.Folder, in); err != nil {
			return r, inField("system", err)
		}
		if d, err = d.WithImages(c.ImageFolders()).With(c.SetWithSecrets()); err != nil {
			return r, inField("set", err)
		}
		if d, err = d.WithDiscovery(c.Discovery); err != nil {
			return r, inField("system", err)
		}
		kinds, err := d.FaultKinds(r.TakenFaultNames())
		if err != nil {
			return r, inField("system", err)
		}
		described := d.Kind()
		described.Name = cmp.Or(c.System, described.Name)
		r.Systems = []system.Kind{described} // it may have the name of a built-in one
		r.Faults = slices.Concat(r.Faults, kinds)
		if service := d.Attached(); service != nil {
			r.Labs = []lab.Kind{attachlab.Kind(service, c.Agents)} // no other lab may start its nodes
		}
	}
	for _, file := range c.FaultFiles {
		service, err := r.System(c.System)
		if err != nil {
			return r, inField("system", err)
		}
		kinds, err := describe.ParseFaults(file.Text, file.Folder, d, service.Port, r.TakenFaultNames())
		if err != nil {
			return r, inField("fault-file", inFile(file.Name, err))
		}
		r.Faults = slices.Concat(r.Faults, kinds)
	}
	if d != nil { // a user's fault keeps its name
		isTaken := func(k fault.Kind) bool { return slices.Contains(r.FaultNames(), k.Spec.Name) }
		r.Faults = slices.Concat(r.Faults, slices.DeleteFunc(attachlab.Faults(d.Attached()), isTaken))
	}
	return r, nil
}

// inField turns each of several errors into one about a flag.
func inField(flag string, err error) error {
	return joined.Map(err, func(err error) error { return &runner.FieldError{Field: flag, Problem: err.Error()} })
}

// LocateDefault names the place of a key under defaults in the description of a campaign, if it has that key.
func LocateDefault(s runner.Selection, key string) (place string, ok bool) {
	d, err := describe.ParseWith(s.Definition, s.Folder, describe.Inputs{Services: s.Compose})
	if err != nil {
		return "", false
	}
	place, ok = d.Locate("defaults." + key)
	return fmt.Sprintf("%s: defaults.%s", place, key), ok
}

// Warnings returns the parts of a campaign's description and fault files that have no effect, or a surprising one.
func Warnings(c runner.Campaign) (all []error) {
	for _, warning := range append(describe.Warnings(c.Definition), describe.PathWarnings(c.Definition, c.Folder, c.Set)...) {
		all = append(all, fmt.Errorf("the description: %w", warning))
	}
	for _, file := range c.FaultFiles {
		for _, warning := range append(describe.Warnings(file.Text), describe.PathWarnings(file.Text, file.Folder, c.Set)...) {
			all = append(all, inFile(file.Name, warning))
		}
	}
	return all
}
