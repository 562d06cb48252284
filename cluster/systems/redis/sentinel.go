package redis

import (
	"context"
	"crypto/sha1" //nolint:gosec // a sentinel's id has 40 digits
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/google/renameio/v2"

	"chaosctl/cluster"
)

// groupName is the name under which sentinels watch the servers.
const groupName = "chaos"

// findPrimary returns the primary that the other sentinels know. If none answers, it returns the one that this node knew last.
func findPrimary(ctx context.Context, n cluster.NodeConfig) int {
	var others []int
	for i := range n.Addresses {
		if i != n.Index {
			others = append(others, i)
		}
	}
	if len(others) > 0 {
		if primary := vote(ctx, n.Addresses, others); primary >= 0 {
			return primary
		}
	}
	known, _ := os.ReadFile(sentinelConfig(n)) // missing at the first start
	_, after, _ := strings.Cut(string(known), "sentinel monitor "+groupName+" ")
	address, _, _ := strings.Cut(after, " ")
	return max(0, slices.Index(n.Addresses, address))
}

// While nodes start, a sentinel is patient: otherwise it would replace a primary that starts after it.
const (
	patience      = 10 * time.Second
	failoverAfter = 500 * time.Millisecond
)

func downAfter(d time.Duration) string {
	return fmt.Sprintf("sentinel down-after-milliseconds %s %d", groupName, d.Milliseconds())
}

// watchPrimary has the sentinel of a node that is ready replace a lost primary soon. It returns an error if the sentinel does not see
// the primary yet.
func watchPrimary(ctx context.Context, n cluster.NodeConfig) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	sentinel := net.JoinHostPort(n.Address(), sentinelPort)
	state, err := ask(ctx, sentinel, "SENTINEL", "MASTER", groupName)
	if err != nil {
		return fmt.Errorf("ask the sentinel: %w", err)
	}
	if i := slices.Index(state, "flags"); i < 0 || i+1 == len(state) || state[i+1] != "master" {
		return errors.New("the sentinel does not see the primary")
	}
	_, err = ask(ctx, sentinel, "SENTINEL", "SET", groupName, "down-after-milliseconds", strconv.FormatInt(failoverAfter.Milliseconds(), 10))
	return err
}

func sentinelConfig(n cluster.NodeConfig) string { return filepath.Join(n.Dir, "sentinel.conf") }

// writeSentinelConfig writes the configuration with which the sentinel knows all others from the start. A sentinel that starts again
// keeps the one that it has changed itself.
func writeSentinelConfig(n cluster.NodeConfig, primary int) (path string, err error) {
	path = sentinelConfig(n)
	if known, err := os.ReadFile(path); err == nil {
		patient := strings.ReplaceAll(string(known), downAfter(failoverAfter), downAfter(patience))
		_ = replaceFile(path, patient) // on a full or failing disk, the old one works too
		return path, nil
	}
	var text strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&text, format+"\n", args...) }
	if n.SharesHost {
		line("port 0\nunixsocket %s\nunixsocketperm 700\nsentinel announce-port %s", sentinelSocket, sentinelPort)
	} else {
		line("port %s", sentinelPort)
	}
	line("protected-mode no")
	line("bind %s", n.Address())
	line("dir %q", n.Dir)
	line("sentinel announce-ip %s", n.Address()) // it would announce 127.0.0.1 on other loopback addresses
	line("sentinel myid %s", sentinelID(n.Index))
	line("sentinel monitor %s %s %s %s", groupName, n.Addresses[primary], serverPort, quorum(n))
	line("%s", downAfter(patience))
	line("sentinel failover-timeout %s 2000", groupName)
	line("sentinel parallel-syncs %s %d", groupName, len(n.Addresses))
	for i, address := range n.Addresses {
		if i != primary {
			line("sentinel known-replica %s %s %s", groupName, address, serverPort)
		}
		if i != n.Index {
			line("sentinel known-sentinel %s %s %s %s", groupName, address, sentinelPort, sentinelID(i))
		}
	}
	return path, replaceFile(path, text.String())
}

// replaceFile leaves the old or the new text after a power cut. An empty configuration would look like a failure of Redis.
func replaceFile(path, text string) error {
	return renameio.WriteFile(path, []byte(text), 0o600, renameio.WithTempDir(filepath.Dir(path)))
}

func sentinelID(node int) string {
	sum := sha1.Sum(fmt.Appendf(nil, "sentinel %d", node)) //nolint:gosec // it only has to be unique
	return hex.EncodeToString(sum[:])
}
