package watch

import (
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// endlessFeed sends progress marks as fast as it can.
type endlessFeed struct{ cluster.System }

func (endlessFeed) FeedSettings() cluster.FeedSettings { return cluster.FeedSettings{IsOffered: true} }

func (endlessFeed) Position(context.Context, cluster.NodeConfig) (int64, error) {
	return 0, errors.ErrUnsupported
}

func (endlessFeed) Write(context.Context, cluster.NodeConfig, cluster.Write) cluster.WriteResult {
	return resultOf(nil)
}

func (endlessFeed) Watch(ctx context.Context, _ cluster.NodeConfig, w cluster.Watch) error {
	for ctx.Err() == nil {
		if err := w.Deliver(history.WatchEvent{Position: 1}); err != nil {
			return err
		}
	}
	return nil
}

func TestEndlessStreamMeetsTheLimit(t *testing.T) {
	t.Parallel()
	w, err := Kind().New(load.Env{Server: endlessFeed{}, Nodes: []cluster.NodeConfig{{}}, Rand: rand.New(rand.NewPCG(1, 1))})
	if err != nil {
		t.Fatal(err)
	}
	do := func(load.Request) history.Operation { return history.Operation{} }
	w.WarmUp(t.Context(), cluster.NodeConfig{}, "warm-up", 1)
	w.Background(t.Context(), do)
	if err := w.Finish(t.Context(), do); err == nil || !strings.Contains(err.Error(), "more than the limit of 100000 events") {
		t.Errorf("got %v", err)
	}
}
