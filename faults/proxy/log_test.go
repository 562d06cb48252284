package proxy_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"chaosctl/faults/proxy"
)

func TestLogHasTheKeysAndTheFateOfEachRequest(t *testing.T) {
	p := newProvider(t)
	p.BeginLog()
	p.apply(proxy.Rule{Outcome: proxy.ResponseLost, Count: 1})
	for _, key := range []string{"chaos-c1.1", "chaos-c1.2"} {
		c := p.send(t, "POST /charges/7 HTTP/1.1\r\nHost: x\r\nContent-Length: 10\r\n\r\n"+key)
		succeeds(c)
		c.Close()
	}
	p.Close()
	var got []string
	for _, l := range proxy.WithoutHandshakes(p.LogSince(time.Time{})) {
		got = append(got, fmt.Sprintf("%s %v %q %q %v", l.Name, l.Keys, l.Response, l.Outcome, l.Ended.IsZero()))
	}
	want := []string{`POST /charges/* [chaos-c1.1] "" "response lost" false`, `POST /charges/* [chaos-c1.2] "ok" "" false`}
	if !slices.Equal(got, want) {
		t.Errorf("the log has %q, want %q", got, want)
	}
	p.BeginLog()
	if later := proxy.WithoutHandshakes(p.LogSince(time.Time{})); len(later) > 0 {
		t.Errorf("the next log begins with %+v", later)
	}
}

func TestLogHasTheTraceOfEachRequest(t *testing.T) {
	const id = "4bf92f3577b34da6a3ce929d0e0e4736"
	p := newProvider(t)
	p.BeginLog()
	for _, header := range []string{"traceparent: 00-" + id + "-00f067aa0ba902b7-01", "Accept: */*"} {
		c := p.send(t, "GET / HTTP/1.1\r\nHost: x\r\n"+header+"\r\n\r\n")
		succeeds(c)
		c.Close()
	}
	p.Close()
	if log := proxy.WithoutHandshakes(p.LogSince(time.Time{})); len(log) != 2 || log[0].TraceID != id || log[1].TraceID != "" {
		t.Errorf("the log has %+v", log)
	}
}
