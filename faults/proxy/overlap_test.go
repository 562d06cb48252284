package proxy_test

import (
	"testing"
	"time"

	"chaosctl/faults/proxy"
)

func TestFaultsOnOneLinkHealIndependently(t *testing.T) {
	p, dial := relay(t, listen(t, new(streamServer).serve))
	conn := connect(t, dial)
	first, second := inject(t, p, proxy.DelayRequests, 2*time.Millisecond), inject(t, p, proxy.DelayRequests, 4*time.Millisecond)
	for i, f := range []*proxy.Fault{first, second} {
		if answer, err := ask(conn, "a"); answer != "ok a" {
			t.Fatalf("got %q, %v", answer, err)
		}
		if facts := heal(t, f); facts[proxy.MessagesDelayed] != int64(i+1) {
			t.Errorf("fault %d: %v, want %d delayed messages", i, facts, i+1)
		}
	}
}
