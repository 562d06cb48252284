package proxy_test

import (
	"testing"
	"time"

	"chaosctl/faults/proxy"
	"chaosctl/internal/stdlib/wait"
)

func TestStallNoticesACallerThatGivesUp(t *testing.T) {
	for _, kind := range []proxy.Kind{proxy.DelayRequests, proxy.DropAcks} {
		p, dial := relay(t, listen(t, (&streamServer{}).serve))
		idle := connect(t, dial)
		wantAnswer(t, idle, "before")
		f := inject(t, p, kind, time.Hour)
		idle.Close()
		calls := int64(0)
		for ; !wait.IsClosed(f.Abandoned()); calls++ { // on a busy host, the proxy may see a request and its end at once
			if calls == 50 {
				t.Fatalf("kind %d: the fault has not noticed", kind)
			}
			c := connect(t, dial)
			c.Write([]byte("during\n"))
			c.SetReadDeadline(time.Now().Add(150 * time.Millisecond))
			c.Read(make([]byte, 1))
			c.Close()
		}
		if gaveUp := heal(t, f)[proxy.CallersGaveUp]; gaveUp < 1 || gaveUp > calls {
			t.Errorf("kind %d: %d of %d callers gave up", kind, gaveUp, calls)
		}
	}
}
