package model

import (
	"strings"
	"testing"
)

func TestEventsThatTestPromises(t *testing.T) {
	for name, test := range map[string]struct {
		changes []part
		want    string
	}{
		"no fault":                    {[]part{acked(0, 5)}, ""},
		"a crash before any data":     {[]part{killed(10, 20, 1), acked(0, 25)}, ""},
		"a crash without effect":      {[]part{acked(0, 5), killed(10, 20, 1), withoutEffect}, ""},
		"a crash of a follower":       {[]part{acked(0, 5), killed(10, 20, 1)}, "durable"},
		"it misses a change":          {[]part{acked(0, 5), killed(10, 20, 1), acked(0, 15)}, "durable catches-up"},
		"the leader is replaced":      {[]part{acked(0, 5), killed(10, 20, 0), acked(1, 15)}, "durable catches-up failover"},
		"the leader returns first":    {[]part{acked(0, 5), killed(10, 20, 0), acked(0, 25)}, "durable"},
		"peers hide a power cut":      {[]part{acked(0, 5), killed(10, 20, 1), withoutPower}, "durable"},
		"all lose power":              {[]part{acked(0, 5), killed(10, 20, 0, 1, 2), withoutPower}, "durable synced"},
		"a node returns without data": {[]part{acked(0, 5), killed(10, 20, 1), withEmptyDisk}, "durable rejoins"},
		"all data may be gone":        {[]part{acked(0, 5), killed(10, 20, 0, 1, 2), withEmptyDisk}, "rejoins"},
	} {
		e := Events{modelOf(append(test.changes, led(0))...)}
		isSynced, _ := e.PowerCut()
		catchesUp, _ := e.CatchUp()
		failsOver, _ := e.Failover()
		var got []string
		for i, isTested := range []bool{e.CrashedWithData(), isSynced, catchesUp, failsOver, e.RestartedWithoutData()} {
			if isTested {
				got = append(got, []string{"durable", "synced", "catches-up", "failover", "rejoins"}[i])
			}
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s: it tests %q, want %q", name, got, test.want)
		}
	}
}
