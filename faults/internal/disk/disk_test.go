package disk

import (
	"context"
	"errors"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestPowerCutOfThePrimaryMustHitAWrite(t *testing.T) {
	for node, want := range map[string]bool{"primary": true, "all": true, "peer": false, "0": false} {
		f, err := fault.Parse([]fault.Kind{PowerCut()}, "power_cut(node="+node+")")
		if err != nil || f.Spec.Coverage != (fault.Coverage{MidWrite: want, Overlap: !want}) {
			t.Errorf("%s: got %+v, %v", node, f.Spec.Coverage, err)
		}
	}
}

func TestUnpreparedFaultsFail(t *testing.T) {
	for _, injector := range []fault.Injector{powerCut{}, filtered{}} {
		if _, err := injector.Inject(t.Context(), fault.Target{}); !errors.Is(err, errNotPrepared) {
			t.Errorf("%T: got %v, want %v", injector, err, errNotPrepared)
		}
	}
}

func TestPlacesAndOutcomesMustSuit(t *testing.T) {
	for text, want := range map[string]string{
		"disk_error(call=open+rename,file=*.tmp,during=start,away=1s)": "",
		"disk_error(operation=write,short=true)":                       "",
		"slow_disk(call=any,during=catch-up)":                          "",
		"disk_full(call=unlink)":                                       "is not accepted",
		"disk_full(call=read)":                                         "is not accepted",
		"disk_error(call=send)":                                        "is not accepted",
		"disk_error(call=read,operation=write)":                        "cannot be combined",
		"disk_error(call=sync,short=true)":                             "needs call=write",
		"disk_error(file=/data/wal)":                                   "is not relative",
		"disk_error(away=1s)":                                          "needs during=start",
		"slow_disk(short=true)":                                        "does not exist",
	} {
		_, err := fault.Parse([]fault.Kind{Error(), Full(), Slow()}, text)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestHitsInTextLogsAreNoEffect(t *testing.T) {
	for onData, want := range []bool{false, true} {
		w := history.FaultWindow{Facts: map[string]int64{}}
		countHits(&w, []*diskcalls.ActiveRule{
			{Remove: func() diskcalls.Hits { return diskcalls.Hits{Seen: 5, Affected: 5, OnData: onData} }},
		})
		if w.Effective != want || w.Facts["operations_affected"] != 5 || w.Facts["data_operations_affected"] != int64(onData) {
			t.Errorf("%d hits on data: got %+v", onData, w)
		}
	}
}

func TestCorruptFileCountsItsDisks(t *testing.T) {
	for node, want := range map[string]int{"any": 1, "peer": 1, "0+1": 2, "all": 2} {
		f, err := fault.Parse([]fault.Kind{Corrupt()}, "corrupt_file(node="+node+")")
		if err != nil || f.DisksLost(3) != want {
			t.Errorf("%s: %d of three copies are lost, want %d; %v", node, f.DisksLost(3), want, err)
		}
	}
}

func TestKernelIsTriedUntilThereIsAResult(t *testing.T) {
	tries := 0
	proof := kernelProof{try: func(ctx context.Context, _ string) (bool, error) {
		tries++
		return false, ctx.Err()
	}}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := proof.holds(ended, ""); err == nil {
		t.Error("an interrupted proof has a result")
	}
	for range 2 {
		if holds, err := proof.holds(t.Context(), ""); holds || err != nil || tries != 2 {
			t.Errorf("got %v, %v after %d tries", holds, err, tries)
		}
	}
}
