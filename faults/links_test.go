package faults_test

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
)

func TestLinksOfNodePairs(t *testing.T) {
	tests := map[string]struct {
		links []lab.Link
		nodes []int
	}{
		"one_way_partition(from=0)":                 {[]lab.Link{{From: 0, To: 1}, {From: 0, To: 2}}, []int{0}},
		"one_way_partition(from=all,to=primary)":    {[]lab.Link{{From: 1, To: 0}, {From: 2, To: 0}}, []int{0, 1, 2}},
		"one_way_partition(from=2,to=1)":            {[]lab.Link{{From: 2, To: 1}}, []int{2}},
		"latency(nodes=1)":                          {[]lab.Link{{From: 0, To: 1}, {From: 1, To: 0}, {From: 1, To: 2}, {From: 2, To: 1}}, []int{1}},
		"latency(nodes=0,peers=2)":                  {[]lab.Link{{From: 0, To: 2}, {From: 2, To: 0}}, []int{0}},
		"packet_loss(nodes=all)":                    {[]lab.Link{{From: 0, To: 1}, {From: 0, To: 2}, {From: 1, To: 0}, {From: 1, To: 2}, {From: 2, To: 0}, {From: 2, To: 1}}, []int{0, 1, 2}},
		"packet_loss(nodes=0+1,peers=0+1,for=10ms)": {[]lab.Link{{From: 0, To: 1}, {From: 1, To: 0}}, []int{0, 1}},
	}
	for text, test := range tests {
		t.Run(text, func(t *testing.T) {
			target := newFakeCluster(3, 0).Target()
			network := &fakeCut{dropped: []uint64{0, 9}}
			target.Network = network
			injection := inject(t, text, target)
			heal(t, injection)
			slices.SortFunc(network.links, func(a, b lab.Link) int {
				return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To))
			})
			diff(t, test.links, network.links)
			w := injection.Window()
			diff(t, test.nodes, w.Nodes)
			diff(t, nil, w.Isolated)
		})
	}
}

func TestRandomPeerDiffers(t *testing.T) {
	for range 20 {
		target := newFakeCluster(3, 0).Target()
		network := &fakeCut{dropped: []uint64{0, 1}}
		target.Network = network
		heal(t, inject(t, "one_way_partition(from=any,to=any)", target))
		if len(network.links) != 1 {
			t.Fatalf("cut links %v, want one", network.links)
		}
	}
}

func TestPrimaryToItself(t *testing.T) {
	target := newFakeCluster(3, 0).Target()
	_, err := parse(t, "one_way_partition(from=primary,to=0)").Inject(t.Context(), target)
	var noTarget *fault.NoTargetError
	if !errors.As(err, &noTarget) {
		t.Errorf("got %v, want a *NoTargetError", err)
	}
}

func TestLinkEffects(t *testing.T) {
	target := newFakeCluster(3, 0).Target()
	network := &fakeCut{dropped: []uint64{2, 9, 2, 9}}
	target.Network = network
	delay := inject(t, "latency(delay=30ms,jitter=10ms)", target)
	diff(t, []time.Duration{30 * time.Millisecond, 10 * time.Millisecond}, []time.Duration{network.delay, network.jitter})
	heal(t, delay)
	diff(t, map[string]int64{
		"links": 4, "packets_delayed": 7, "packets_delayed_before": 2, "packets_delayed_after": 9,
	}, delay.Window().Facts)
	loss := inject(t, "packet_loss(percent=2.5)", target)
	diff(t, 0.025, network.probability)
	heal(t, loss)
	diff(t, 7, loss.Window().Facts["packets_dropped"])
}

func TestFlappingCutsRepeatedly(t *testing.T) {
	cluster := newFakeCluster(3, 0)
	injection := inject(t, "flapping(interval=1ms)", cluster.Target())
	wasCut, changes := true, 0
	for deadline := time.Now().Add(time.Minute); changes < 6 && time.Now().Before(deadline); time.Sleep(100 * time.Microsecond) {
		if isCut := cluster.Probe(t.Context(), nil) != nil; isCut != wasCut {
			wasCut = isCut
			changes++
		}
	}
	heal(t, injection)
	w := injection.Window()
	if cuts := w.Facts["cuts"]; changes < 6 || cuts < 3 || !w.Effective {
		t.Errorf("%d changes, %d cuts, effective = %v: %s", changes, cuts, w.Effective, w.Reason)
	}
	if err := cluster.Probe(t.Context(), nil); err != nil {
		t.Errorf("after the heal: %v", err)
	}
}

// TestFlappingThatStops fails the first heal between two cuts.
func TestFlappingThatStops(t *testing.T) {
	target := newFakeCluster(3, 0).Target()
	calls, failed := &interceptor{}, make(chan struct{})
	calls.set(3, func() error { close(failed); return errIntercepted }) // after the first cut and count
	injection := inject(t, "flapping(interval=1ms)", calls.wrap(target))
	<-failed
	heal(t, injection)
	if w := injection.Window(); w.Effective || !strings.Contains(w.Reason, "stopped flapping: "+errIntercepted.Error()) {
		t.Errorf("effective = %v, reason = %q", w.Effective, w.Reason)
	}
}
