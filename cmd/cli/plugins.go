package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/input/userpath"
	"chaosctl/reports"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/catalog"
	"chaosctl/runner/plugin"
)

const flagPlugins = "plugins"

func pluginsFlag() cli.Flag {
	return &cli.StringSliceFlag{
		Name: flagPlugins, Usage: "find plug-ins in `DIR`, before those in the PATH; repeat the flag for more folders",
	}
}

func pluginDirs(c *cli.Context) []string { return expandAll(c.StringSlice(flagPlugins)) }

func expandAll(paths []string) []string {
	var all []string
	for _, path := range paths {
		if expanded, err := userpath.Expand(path); err == nil { // else reading the folder fails
			path = expanded
		}
		all = append(all, path)
	}
	return all
}

// pluginUse says which plug-ins a command runs.
type pluginUse func(c *cli.Context, p plugin.Plugin) bool

func usesFaults(_ *cli.Context, p plugin.Plugin) bool { return p.Type == plugin.Fault }

// usesNamed selects the faults of --fault, and all checkers.
func usesNamed(c *cli.Context, p plugin.Plugin) bool {
	return p.Type == plugin.Checker || usesNamedFaults(c, p)
}

func usesNamedFaults(c *cli.Context, p plugin.Plugin) bool {
	return p.Type == plugin.Fault && campaign.NamesFault(append(c.StringSlice(flagFault), c.String(flagFault)), p.Name)
}

// withPlugins gives a command the flag --plugins, and an Env whose registry has the plug-ins that it uses. Broken ones are left
// out with a warning. Commands that run campaigns do not need it, because a plan finds its own.
func (env Env) withPlugins(uses pluginUse, newCommand func(Env) *cli.Command) *cli.Command {
	command := newCommand(env)
	command.Flags = append(command.Flags, pluginsFlag())
	command.Action = func(c *cli.Context) error {
		extended := env
		err := env.readOnly(func(c *cli.Context) (err error) {
			extended.plugins, err = catalog.FindPlugins(c.Context, env.Registry, pluginDirs(c), func(p plugin.Plugin) bool { return uses(c, p) })
			return err
		})(c)
		if err != nil {
			return err
		}
		if extended.Registry, err = catalog.WithPlugins(env.Registry, extended.plugins.Usable); err != nil {
			return err
		}
		env.warn(slices.Concat(extended.plugins.Warnings, extended.plugins.Broken, changedCheckers(extended.plugins.Usable, c.Args().Slice())))
		return newCommand(extended).Action(c)
	}
	return command
}

func (env Env) warn(warnings []error) {
	for _, w := range warnings {
		fmt.Fprintln(env.Stderr, "warning:", oneLine(w.Error()))
	}
}

// changedCheckers compares checkers with those of the campaigns at or directly below some paths. It returns each difference once.
func changedCheckers(found []runner.Plugin, paths []string) (warnings []error) {
	found = slices.DeleteFunc(slices.Clone(found), func(p runner.Plugin) bool { return p.Type != plugin.Checker })
	if len(found) == 0 {
		return nil
	}
	seen := map[[2]string]bool{}
	for _, dir := range campaignFolders(paths) {
		var stored struct {
			Plugins []runner.Plugin `json:"plugins"`
		}
		_ = reports.ReadCampaign(dir, &stored) // the command reports what it cannot read
		for _, s := range stored.Plugins {
			for _, p := range found {
				if key := [2]string{s.Name, s.SHA256}; p.Type == s.Type && p.Name == s.Name && p.SHA256 != s.SHA256 && !seen[key] {
					seen[key], warnings = true, append(warnings, fmt.Errorf("%q: %w", dir, plugin.Differs(plugin.Plugin(p), plugin.Plugin(s))))
				}
			}
		}
	}
	return warnings
}

func campaignFolders(paths []string) []string {
	var dirs []string
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && !info.IsDir() { // a records file
			dirs = append(dirs, filepath.Dir(path))
			continue
		}
		dirs = append(dirs, path)
		entries, _ := os.ReadDir(path)
		for _, e := range entries {
			if e.IsDir() {
				dirs = append(dirs, filepath.Join(path, e.Name()))
			}
		}
	}
	return dirs
}

// brokenFaults returns the errors of the fault plug-ins that were left out.
func (env Env) brokenFaults() []*plugin.Error {
	var broken []*plugin.Error
	for _, err := range env.plugins.Broken {
		if e, ok := errors.AsType[*plugin.Error](err); ok && e.Plugin.Type == plugin.Fault {
			broken = append(broken, e)
		}
	}
	return broken
}

// pluginFaultNames lists faults for completions. It runs no plug-in, and takes the folders from the unparsed arguments.
func (env Env) pluginFaultNames() []string {
	var dirs []string
	words := slices.DeleteFunc(slices.Clone(env.Args), func(word string) bool { return word == "=" }) // Bash splits at it
	for i, word := range words {
		if dir, ok := strings.CutPrefix(word, "--"+flagPlugins+"="); ok {
			dirs = append(dirs, dir)
		} else if i > 0 && words[i-1] == "--"+flagPlugins {
			dirs = append(dirs, word)
		}
	}
	given, _, _ := plugin.Find(expandAll(dirs))
	names := env.Registry.FaultNames()
	for _, p := range append(given, plugin.FindInPath()...) {
		if p.Type == plugin.Fault {
			names = append(names, p.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
