package proxy_test

import (
	"bufio"
	"io"
	"net"
	"slices"
	"strings"
	"testing"

	"chaosctl/faults/proxy"
)

func TestErrorThatNeverComesDoesNotUseUpItsRule(t *testing.T) {
	const deletion = "*2\r\n$3\r\nDEL\r\n$1\r\na\r\n"
	p, dial := relay(t, listen(t, func(c *net.TCPConn) {
		replies := []string{"-NOAUTH\r\n", "-ERR unknown command\r\n", ":1\r\n"}
		for lines := bufio.NewScanner(c); lines.Scan(); {
			if strings.HasPrefix(lines.Text(), "*") {
				io.WriteString(c, replies[0])
				replies = replies[1:]
			}
		}
	}))
	links := map[proxy.Link]bool{link: true}
	impossible := p.Apply(proxy.Rule{Links: links, Request: "*", Outcome: proxy.ServerError, Error: "oom"})
	rule := p.Apply(proxy.Rule{Links: links, Request: "*", Outcome: proxy.ServerError, Error: "any", Count: 1})
	c := connect(t, dial)
	replies := bufio.NewReader(c)
	for _, want := range []string{"-NOAUTH", "-READONLY", ":1"} {
		io.WriteString(c, deletion)
		if got, err := replies.ReadString('\n'); !strings.HasPrefix(got, want) {
			t.Fatalf("got %q, %v, want %s", got, err, want)
		}
	}
	<-rule.Done()
	if got := rule.Result(); got.Count != 1 || got.Hits[0].Outcome != "server error read-only" || len(got.Hits[0].Next) != 1 {
		t.Errorf("got %+v, want one hit and its next request", got)
	}
	if got := impossible.Result(); got.Count != 0 || !slices.Equal(got.WhyUnsuited, []string{"it can get only read-only, loading"}) {
		t.Errorf("got %+v, want a miss with its reason", got)
	}
}
