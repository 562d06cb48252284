package mysqllogin

import (
	"bytes"
	"strings"
	"sync"
	"testing"

	"chaosctl/internal/network/relay"
)

// Real servers and clients check each direction in test/suites/realclients. Here, each bridge undoes the other.
func TestPasswordCrossesTCP(t *testing.T) {
	const password = "a password that is longer than the nonce\x00"
	hello := greeting + "8.4\x00" + strings.Repeat("n", 44)
	switching := switchPlugin + "caching_sha2_password\x00" + strings.Repeat("m", nonceSize) + "\x00"
	for name, packets := range map[string][]string{
		"at once":        {hello, "user", needsPassword, password, "\x00ok"},
		"after a switch": {hello, "user", switching, "hash", needsPassword, password, "\x00ok"},
	} {
		t.Run(name, func(t *testing.T) {
			var near, far [3]relay.Stream
			for i := range near {
				var err error
				if near[i], far[i], err = relay.Pair(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			var tasks sync.WaitGroup
			defer tasks.Wait()
			tasks.Go(func() { ToTCP().Join(far[0], near[1]) })
			tasks.Go(func() { ToSocket().Join(far[1], near[2]) })
			client, server := &peer{Stream: near[0]}, &peer{Stream: far[2]}
			defer client.Close()
			defer server.Close()
			for i, packet := range packets {
				from, to := server, client
				if i%2 == 1 {
					from, to = client, server
				}
				from.send([]byte(packet))
				if got, err := to.receive(); err != nil || !bytes.Equal(got, []byte(packet)) || int(to.sequence) != i+1 {
					t.Fatalf("packet %d: got %q with the number %d and the error %v", i, got, to.sequence-1, err)
				}
			}
		})
	}
}
