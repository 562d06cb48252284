package checksystem

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// coordinationCheck tries watches and locks, so that a mistake in their description does not look like a bug of the service.
type coordinationCheck struct{ *testCluster }

// checkWatch makes one change at a time, and resumes after the one before.
func (c coordinationCheck) checkWatch(ctx context.Context) (string, error) {
	feed, ok := c.server.(cluster.Feed)
	if !ok || !feed.FeedSettings().IsOffered {
		return "", nil
	}
	node, err := c.primary(ctx)
	if err != nil {
		return "", err
	}
	w := cluster.Watch{Namespace: c.space + "-watch"}
	w.After, err = feed.Position(ctx, node)
	if err != nil && !errors.Is(err, errors.ErrUnsupported) {
		return "", fmt.Errorf("position: %w", err)
	}
	changes := []history.WatchEvent{{Key: "key", Value: "first"}, {Key: "key", Value: "second"}}
	if feed.FeedSettings().HasDeletes {
		changes = append(changes, history.WatchEvent{Key: "key", Deleted: true})
	}
	var result cluster.WriteResult
	for i, want := range changes {
		if want.Deleted {
			result = feed.Delete(ctx, node, cluster.Deletion{ID: result.ID})
		} else {
			result = feed.Write(ctx, node, cluster.Write{Namespace: w.Namespace, Key: want.Key, Value: want.Value})
		}
		if err := explain(result); err != nil {
			return "", fmt.Errorf("a change: %w", err)
		}
		got, err := nextEvent(ctx, feed, node, w, changes[:i])
		if err != nil {
			return "", err
		}
		want.Position = got.Position
		if got != want {
			return "", fmt.Errorf("the first event after position %d is %+v instead of %+v", w.After, got, want)
		}
		w.After = got.Position
	}
	return fmt.Sprintf("%d changes arrived in order, each after the position of the one before", len(changes)), nil
}

// nextEvent returns the first event of a watch. It skips the earlier ones of a feed that may repeat them.
func nextEvent(ctx context.Context, feed cluster.Feed, n cluster.NodeConfig, w cluster.Watch, earlier []history.WatchEvent) (next history.WatchEvent, _ error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	errFound := errors.New("an event has arrived")
	w.Skip = func(position int64) { w.After = max(w.After, position) }
	w.Deliver = func(e history.WatchEvent) error {
		next = e
		e.Position = 0
		if e.Key == "" || feed.FeedSettings().MayRepeat && slices.Contains(earlier, e) {
			w.Skip(next.Position)
			return nil
		}
		return errFound
	}
	for {
		err := feed.Watch(ctx, n, w)
		tooOld, isTooOld := errors.AsType[*cluster.TooOldError](err)
		switch {
		case errors.Is(err, errFound):
			return next, nil
		case !wait.Sleep(ctx, readInterval):
			return next, fmt.Errorf("no event for the changed key arrived within %v", readTimeout)
		case isTooOld && tooOld.ResumeAfter > w.After:
			w.Skip(tooOld.ResumeAfter)
		case err != nil:
			return next, err
		}
	}
}

// checkLock lets two owners ask for one lock.
func (c coordinationCheck) checkLock(ctx context.Context) (string, error) {
	locker, ok := c.server.(cluster.Locker)
	if !ok || locker.LockSettings().TTL == 0 {
		return "", nil
	}
	node, err := c.primary(ctx)
	if err != nil {
		return "", err
	}
	can := locker.LockSettings()
	first := &cluster.Lease{Namespace: c.space + "-lock", Lock: "lock", Owner: "first"}
	second := &cluster.Lease{Namespace: first.Namespace, Lock: first.Lock, Owner: "second"}
	began := time.Now()
	for _, s := range []struct {
		name      string
		isOffered bool
		send      func(context.Context, cluster.NodeConfig, *cluster.Lease, func()) cluster.WriteResult
		lease     *cluster.Lease
		explain   func(cluster.WriteResult) error
	}{
		{"acquire", true, locker.Acquire, first, explain},
		{"acquire by a second owner", true, locker.Acquire, second, explainDenial},
		{"renew", can.CanRenew, locker.Renew, first, explain},
		{"release", can.CanRelease, locker.Release, first, explain},
		{"renew after the release", can.CanRenew && can.CanRelease, locker.Renew, first, explainDenial},
	} {
		if !s.isOffered {
			continue
		}
		switch err := s.explain(s.send(ctx, node, s.lease, func() {})); {
		case err != nil && time.Since(began) > can.TTL:
			return "", fmt.Errorf("%s: %w; the lease of %v may have run out meanwhile: let the TTL exceed the latency", s.name, err, can.TTL)
		case err != nil:
			return "", fmt.Errorf("%s: %w", s.name, err)
		}
	}
	if first.Token == nil {
		return "one of two owners got the lock, without a fencing token", nil
	}
	return fmt.Sprint("one of two owners got the lock, with the fencing token ", *first.Token), nil
}

// explainDenial returns an error unless a request for a lock was denied.
func explainDenial(r cluster.WriteResult) error {
	if r.Mismatch {
		return nil
	}
	return fmt.Errorf("it must be denied, with a response under mismatch or the result false, but %w", cmp.Or(explain(r), errors.New("it was granted")))
}
