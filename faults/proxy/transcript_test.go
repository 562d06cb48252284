package proxy_test

import (
	"bytes"
	"io"
	"testing"

	"chaosctl/faults/proxy"
	"chaosctl/internal/stdlib/wait"
)

func TestTranscriptsHaveOnlyWhatTheServerHasRun(t *testing.T) {
	const request = "POST /charges/7 HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{}"
	for outcome, want := range map[proxy.Outcome]int{
		proxy.ResponseLost: 1, proxy.ResponseHalved: 1, proxy.ResponseFailed: 1, proxy.RequestLost: 0, proxy.RequestFailed: 0,
	} {
		p := newProvider(t)
		p.BeginLog()
		p.Transcribe(func(proxy.Link) bool { return true })
		p.apply(proxy.Rule{Outcome: outcome, Count: 1, Status: 503})
		c := p.send(t, request)
		succeeds(c)
		c.Close()
		p.Close()
		all := p.TakeTranscripts()
		if len(all) != want {
			t.Errorf("%s: got %d transcripts, want %d", outcome, len(all), want)
		}
		for _, got := range all {
			if string(got.Input) != request || !bytes.HasPrefix(got.Output, []byte("HTTP/1.1 20")) || got.Outcome != outcome {
				t.Errorf("%s: got %q and %q with the outcome %q", outcome, got.Input, got.Output, got.Outcome)
			}
		}
	}
}

func TestTranscriptBeginsBeforeItsRequestHasAName(t *testing.T) {
	const start, rest = "POST /charges/7 HTTP/1.1\r\n", "Host: x\r\nContent-Length: 0\r\n\r\n"
	p := newProvider(t)
	p.BeginLog()
	p.Transcribe(func(proxy.Link) bool { return true })
	c := p.send(t, start)
	wait.Poll(t.Context(), func(int) bool { return p.Messages(map[proxy.Link]bool{link: true}) > 0 })
	io.WriteString(c, rest)
	succeeds(c)
	if all := p.TakeTranscripts(); len(all) != 1 || string(all[0].Input) != start+rest {
		t.Errorf("got %+v", all)
	}
}
