package proxy_test

import (
	"bytes"
	"testing"

	"chaosctl/faults/proxy"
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
