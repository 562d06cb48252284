package model

import (
	"fmt"
	"testing"

	"chaosctl/metrics/history"
)

func TestOverdueWaits(t *testing.T) {
	oneDown, twoDown := killed(10, 30, 2), killed(10, 30, 1, 2)
	manual := func(h *history.History) { h.Expectations.Guarantees.ManualFailover = true }
	for name, test := range map[string]struct {
		changes []part
		want    string
	}{
		"within the limit":         {[]part{oneDown, waited(0, 31, 36)}, "[]"},
		"beyond the limit":         {[]part{oneDown, waited(0, 31, 38)}, "[node0 did not serve order]"},
		"at the dead node":         {[]part{oneDown, waited(2, 11, 29)}, "[]"},
		"at a survivor":            {[]part{oneDown, waited(0, 11, 29)}, "[no failover from node2: node0 did not serve order]"},
		"without a majority":       {[]part{twoDown, waited(0, 11, 29)}, "[]"},
		"without the promise":      {[]part{manual, oneDown, waited(0, 11, 29)}, "[]"},
		"a return restarts it":     {[]part{oneDown, waited(0, 27, 35)}, "[]"},
		"declined for no reason":   {[]part{oneDown, waited(0, 31, 38), declined, causedBy(history.RefusedUnknown)}, "[]"},
		"declined by the load":     {[]part{oneDown, waited(0, 31, 38), declined, causedBy(history.RefusedByLoad)}, "[]"},
		"declined after the fault": {[]part{oneDown, waited(0, 31, 38), declined, causedBy(history.RefusedByFault)}, "[node0 did not serve order]"},
	} {
		var got []string
		for _, w := range Overdue(modelOf(test.changes...)) {
			got = append(got, w.What)
		}
		if fmt.Sprint(got) != test.want {
			t.Errorf("%s: got %v, want %s", name, got, test.want)
		}
	}
}

func TestBrokenUser(t *testing.T) {
	const broken = "[some users stay broken, while others are served: node0 did not serve order to a user]"
	crash := killed(10, 12, 0, 1, 2)
	ofUser := func(h *history.History) {
		h.Liveness[0].Waits[0].OfUser = true
		for i := range h.Refusals {
			h.Refusals[i].OfUser = true
		}
	}
	for name, test := range map[string]struct {
		changes []part
		want    string
	}{
		"within the limit":         {[]part{crash, waited(0, 13, 16), ofUser}, "[]"},
		"beyond the limit":         {[]part{crash, waited(0, 13, 20), ofUser}, broken},
		"after a lost disk":        {[]part{crash, withEmptyDisk, waited(0, 13, 20), ofUser}, "[]"},
		"declined by its quota":    {[]part{crash, waited(0, 13, 20), declined, causedBy(history.RefusedByLoad), ofUser}, "[]"},
		"declined after the fault": {[]part{crash, waited(0, 13, 20), declined, causedBy(history.RefusedByFault), ofUser}, broken},
	} {
		var got []string
		for _, w := range Overdue(modelOf(test.changes...)) {
			got = append(got, w.What)
		}
		if fmt.Sprint(got) != test.want {
			t.Errorf("%s: got %v, want %s", name, got, test.want)
		}
	}
}

func TestLastingRefusals(t *testing.T) {
	crash := killed(10, 12, 0, 1, 2)
	for name, test := range map[string]struct {
		changes []part
		want    string
	}{
		"a lasting one":         {[]part{crash, waited(0, 13, 20), declined}, "[order 70 400 ]"},
		"at two nodes":          {[]part{crash, waited(0, 13, 20), declined, waited(1, 13, 20), declined}, "[order 70 400 ]"},
		"a short one":           {[]part{crash, waited(0, 13, 16), declined}, "[]"},
		"an outage":             {[]part{crash, waited(0, 13, 20)}, "[]"},
		"while nothing is owed": {[]part{killed(10, 30, 1, 2), waited(0, 13, 20), declined}, "[]"},
		"after a lost disk":     {[]part{crash, withEmptyDisk, waited(0, 13, 20), declined}, "[order 70 400 unknown]"},
	} {
		var got []string
		for _, r := range LastingRefusals(modelOf(test.changes...)) {
			got = append(got, fmt.Sprintf("%s %d %d %s", r.Operation, r.Attempts, r.Status, r.Cause))
		}
		if fmt.Sprint(got) != test.want {
			t.Errorf("%s: got %q, want %s", name, got, test.want)
		}
	}
}

func TestOnlyDeclined(t *testing.T) {
	unserved := func(isListed bool) part {
		return func(h *history.History) {
			h.Liveness = []history.LivenessCheck{{Began: sec(14), Unserved: []history.Unserved{{Operation: "order", Listed: isListed}}}}
		}
	}
	for name, test := range map[string]struct {
		changes []part
		want    bool
	}{
		"nothing is served":       {[]part{unserved(false), answered(0, 15, 409)}, true},
		"a change is served":      {[]part{unserved(false), acked(0, 15)}, false},
		"only before the fault":   {[]part{unserved(false), acked(0, 5)}, true},
		"reads are served":        {[]part{unserved(false), answered(0, 15, 409), read(16)}, false},
		"the client is not known": {[]part{unserved(false), answered(0, 15, 401), read(16)}, true},
		"the refusal is listed":   {[]part{unserved(true), answered(0, 15, 409)}, false},
		"a control explains it":   {[]part{unserved(false), answered(0, 15, 409), causedBy(history.RefusedByLoad)}, false},
	} {
		if got := OnlyDeclined(modelOf(append(test.changes, killed(10, 12, 0))...)); (got != nil) != test.want {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}
