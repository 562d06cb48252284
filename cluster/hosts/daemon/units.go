package daemon

import (
	"context"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"chaosctl/internal/linux/hostcmd"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/each"
)

func systemctl(ctx context.Context, start Starter, args ...string) (string, error) {
	return output(ctx, hostcmd.Command{Args: append([]string{"systemctl"}, args...)}, start)
}

func mainPID(ctx context.Context, start Starter, unit string) ([]int, error) {
	text, err := systemctl(ctx, start, "show", "--property=MainPID", unit)
	if err != nil {
		return nil, err
	}
	return parsePIDs(strings.TrimPrefix(text, "MainPID="))
}

var serviceGroup = regexp.MustCompile(`(?m)/([^/\n-][^/\n]*\.service)$`)

// unitOf returns the unit whose main process is among some, or "". That of cron or of a supervisor does not count.
func unitOf(ctx context.Context, start Starter, ids []procs.ID) string {
	if m := serviceGroup.FindStringSubmatch(readProc(ids[0].PID, "cgroup")); m != nil {
		if main, _ := mainPID(ctx, start, m[1]); len(main) == 1 && slices.Contains(procs.PIDsOf(ids), main[0]) {
			return m[1]
		}
	}
	return ""
}

// activeDependents returns the units to which systemd spreads the stop of one. It does not spread the start.
func activeDependents(ctx context.Context, start Starter, unit string) (active []string) {
	kinds := []string{"RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf", "PropagatesStopTo"}
	for all, i := []string{unit}, 0; i < len(all); i++ {
		text, _ := systemctl(ctx, start, "show", "--property=ActiveState,"+strings.Join(kinds, ","), "--", all[i]) // an imitation may lack them
		for line := range strings.Lines(text) {
			name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
			if i > 0 && name == "ActiveState" && (value == "active" || value == "reloading") {
				active = append(active, all[i])
			}
			for other := range strings.FieldsSeq(value) {
				if plain, err := strconv.Unquote(other); err == nil { // a name with a backslash
					other = plain
				}
				if slices.Contains(kinds, name) && !slices.Contains(all, other) {
					all = append(all, other)
				}
			}
		}
	}
	return active
}

// startDependents starts those that are not active, and returns them.
func (r *Record) startDependents(ctx context.Context, start Starter, flags ...string) ([]string, error) {
	stopped := r.stoppedDependents(ctx, start)
	if len(stopped) == 0 {
		return nil, nil
	}
	_, _ = systemctl(ctx, start, append([]string{"reset-failed", "--"}, stopped...)...) // systemd refuses a start after a few quick ones
	_, err := systemctl(ctx, start, slices.Concat([]string{"start"}, flags, []string{"--"}, stopped)...)
	return stopped, err
}

func (r *Record) stoppedDependents(ctx context.Context, start Starter) []string {
	if r == nil {
		return nil
	}
	return each.Filter(r.Dependents, func(unit string) bool {
		state, _ := systemctl(ctx, start, "is-active", "--", unit) // its start reports the error
		return state != "active\n" && state != "reloading\n"
	})
}
