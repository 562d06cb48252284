package output_test

import (
	"strings"
	"testing"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/runner/cycle/output"
)

func TestExceptionKeepsOnlyItsOwnFrame(t *testing.T) {
	t.Parallel()
	for frame, log := range map[string]string{
		"store.Table.Get": "http: panic serving 127.0.0.1:4: nil map\ngoroutine 7 [running]:\nnet/http.(*conn).serve.func1()\n\t/go/server.go:1 +0x71\n" +
			"panic({0x1, 0x2})\n\t/go/panic.go:7 +0x2\nexample.org/store.(*Table).Get(0xc)\n\t/table.go:3 +0x1\n",
		"poll": "Exception in thread Thread-1:\nTraceback (most recent call last):\n  File \"/worker.py\", line 3, in poll\n    take()\n" +
			"ConnectionResetError: gone\n",
		"Pool.take": "TypeError: no client\n    at Pool.take (/pool.js:3:1)\n    at /main.js:4:2\n",
	} {
		s := output.Selection{Redact: func(text string) string { return text }}
		for line := range strings.Lines(log) {
			s.Add(output.Log{}, line, time.Second)
		}
		lines := s.Lines()
		if last := lines[len(lines)-1]; len(lines) > 2 || last.Frame != frame || last.Level != history.LevelError {
			t.Errorf("got %+v, want an error in %s", lines, frame)
		}
	}
}
