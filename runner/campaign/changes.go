package campaign

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"

	"chaosctl/cluster/hook/confine"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
)

// withChanges returns the plan of a replay with the system, the programs and the settings that the user has given.
func withChanges(base runner.Registry, stored *Plan, user Request) (*Plan, error) {
	c := stored.Campaign
	p := &Plan{systemFile: stored.systemFile}
	c.Allowed = slices.Concat(c.Allowed, confine.Exceptions(user.Allow))
	c.Set = map[string]string{}
	maps.Copy(c.Set, stored.SetWithSecrets())
	if user.System != "" {
		p.systemFile = filepath.Base(user.System)
		p.Warnings = dropRemovedVars(user.System, c.Set)
	}
	if user.System == "" && len(stored.ChangesIn(user.Set)) == 0 {
		user.Set = nil
	}
	maps.Copy(c.Set, user.Set)
	err := replaceSystem(base, stored, &c, user)
	if err == nil && len(user.FaultFiles) > 0 {
		c.FaultFiles, err = catalog.ReadFaultFiles(user.FaultFiles)
	}
	if err != nil {
		return nil, err
	}
	if user.Program != "" {
		c.Binary = FindProgram(user.Program, "")
	}
	if user.NextProgram != "" && c.Upgrade.To != "" {
		c.Upgrade, err = Request{Program: c.Upgrade.From, NextProgram: user.NextProgram}.imageUpgrade(stored.Service, c.Folder)
	} else if user.NextProgram != "" {
		c.NextBinary = FindProgram(user.NextProgram, "")
	}
	if err != nil {
		return nil, err
	}
	if user.Out != "" {
		if c.Dir, err = filepath.Abs(filepath.Join(user.Out, replaysFolder, c.ID)); err != nil {
			return nil, notWritable(user.Out, err)
		}
	}
	if p.Plan, err = catalog.Plan(base, c); err != nil {
		return nil, err
	}
	return p, checkProgramFlag(p.Plan, user)
}

// replaceSystem gives a campaign the user's system with its defaults, or keeps the stored one. It moves the secrets out of Set.
func replaceSystem(base runner.Registry, stored *Plan, c *runner.Campaign, user Request) error {
	if user.System == "" {
		if stored.Compose != "" && len(user.Set) > 0 {
			return inputError("--set: the campaign has stored its Compose file with all variables replaced: add --system %s", descriptionPath(stored))
		}
		c.Secrets = nil
		c.SecretSources = nil
		return asInputErrors(c.ReadSources(stored.Service))
	}
	q := requestOf(describeSettings(stored, stored.Settings))
	q.System = user.System
	q.Set = c.Set
	q.Seed = c.Seed.String()
	fresh, r, err := q.Resolve(base)
	if err != nil {
		return err
	}
	service, _ := r.System(fresh.System) // Resolve has found it
	if service.Program != stored.Service.Program {
		c.Binary = fresh.Binary
	}
	c.Selection = fresh.Selection
	c.Settings = fresh.Settings
	c.Fitting.Limits = c.Fitting.Limits && fresh.Fitting.Limits
	c.Set = fresh.Set
	c.Secrets = fresh.Secrets
	c.SecretSources = fresh.SecretSources
	c.Discovery = fresh.Discovery
	c.Images = nil // a tag may name a fixed image by now
	return nil
}

// checkProgramFlag rejects --bin if the system would ignore it. Otherwise the user would believe that the given program was tested.
func checkProgramFlag(p *runner.Plan, user Request) error {
	if user.Program != "" && p.Service.Program == "" && cmp.Or(p.NextBinary, p.Upgrade.To) == "" {
		return inputError("--bin: %s names its program itself: change it with --set or --system", p.Service.Name)
	}
	return nil
}
