package wait_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"chaosctl/internal/stdlib/wait"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestSleepEndsWithTheContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if !wait.Sleep(ctx, time.Second) || time.Since(began) != time.Second || wait.IsClosed(ctx.Done()) {
			t.Error("a short sleep did not take its time")
		}
		if wait.Sleep(ctx, time.Hour) || time.Since(began) != time.Minute || !wait.IsClosed(ctx.Done()) {
			t.Error("a long sleep did not end with the context")
		}
	})
}

func TestAfterFuncEndsWithTheContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		early, late, calls := make(chan struct{}), make(chan struct{}), ""
		ctx, cancel := context.WithCancel(t.Context())
		wait.AfterFunc(ctx, early, func() { calls += "early" })
		wait.AfterFunc(ctx, late, func() { calls += "late" })
		close(early)
		synctest.Wait()
		cancel()
		synctest.Wait()
		close(late)
		synctest.Wait()
		if calls != "early" {
			t.Errorf("called %q, want early", calls)
		}
	})
}

func TestNotifyKeepsOneNotificationForWithin(t *testing.T) {
	c := make(chan struct{}, 1)
	wait.Notify(c)
	wait.Notify(c)
	if !wait.Within(c, time.Minute) {
		t.Error("the notification was lost")
	}
	if wait.Within(c, time.Millisecond) {
		t.Error("a full channel took a second notification")
	}
}
