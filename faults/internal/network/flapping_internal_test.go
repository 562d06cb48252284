package network

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/cluster/lab"
)

// slowFirewall takes a second for each change.
type slowFirewall struct {
	lab.Network
	lab.Impairment
}

func (f slowFirewall) Cut(ctx context.Context, _ []lab.Link) (lab.Impairment, error) {
	return f, f.Heal(ctx)
}

func (slowFirewall) Heal(context.Context) error {
	time.Sleep(time.Second)
	return nil
}

func TestFlappingEndsAfterTheCurrentChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for range 30 { // select chooses at random
			flapping, err := (&repeatedCut{network: slowFirewall{}, interval: 100 * time.Millisecond}).start(t.Context(), nil)
			if err != nil {
				t.Fatal(err)
			}
			time.Sleep(1500 * time.Millisecond)
			began := time.Now()
			if err := flapping.Heal(t.Context()); err != nil || time.Since(began) > 2*time.Second {
				t.Fatalf("healed after %v with %v, want the time of two changes at most", time.Since(began), err)
			}
		}
	})
}
