package schedule_test

import (
	"strings"
	"testing"

	"chaosctl/faults"
	"chaosctl/runner/schedule"
)

func TestStartsAndSetsKeepTheirText(t *testing.T) {
	for _, text := range []string{
		"kill(node=0) and pause(node=1)", "clock_skew(node=0) and kill(node=1+2,down=1s)", "kill(node=primary) and pause",
		"pause(node=1) and after 1s kill(node=1) with(load=3s)", `after 1s on log "a and \"b\"" after 5ms kill(node=majority) then on leader pause`,
		`on operation "check out" pause(node=1) then at once on operation "*" pause(node=1) with(burst=1)`,
	} {
		if s, err := schedule.Parse(faults.Builtin(), text); err != nil || s.Brief() != text || s.CheckNodes(3) != nil {
			t.Errorf("%s reads as %s: %v", text, s.Brief(), err)
		}
	}
}

func TestInvalidStartsAndConflicts(t *testing.T) {
	for text, want := range map[string]string{
		"after 2 kill": "give a duration", "after -1s kill": "give a duration", "after 1s": "a fault must follow", "on boot kill": "the events are",
		"on log kill": "the events are", `on log "(" kill`: "missing closing", "kill(down=soon)": "is not a duration",
		"kill(node=1) and pause(node=1)": "same time", "kill(node=all) and pause": "same time", "kill(node=0+1) and kill(node=majority)": "same time",
		"kill_primary_mid_write and pause(node=primary)": "same time",

		"on operation kill with(burst=1)": "the events are",
		`on operation "order" kill`:       "add with(burst=1)",
		`on operation "order" kill(node=0) and on operation "pay" pause(node=1) with(burst=1)`: "only one operation",
	} {
		s, err := schedule.Parse(faults.Builtin(), text)
		if err == nil {
			err = s.CheckNodes(3)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}
