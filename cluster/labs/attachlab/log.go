package attachlab

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/metrics/history"
)

const (
	logTimeout = 10 * time.Second
	maxLog     = 8 << 20 // bytes of one node in one cycle; the last ones are kept
)

// nodeLog reads what a node logs while chaosctl is attached: from its file, from the journal of its unit, or from its engine.
type nodeLog struct {
	mark    string // the size of the file or the time of the host; empty if there is no log
	final   []byte // at the end of the cluster
	failure error  // of that last reading; an empty log in its place would hide a crash
	ended   bool
	stream  logStream // of a container
}

// logStream keeps the last bytes of a log. It is safe for concurrent use.
type logStream struct {
	mu   sync.Mutex
	text []byte
}

func (s *logStream) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.text = append(s.text, p...)
	s.text = s.text[max(0, len(s.text)-maxLog):]
	return len(p), nil
}

func (s *logStream) bytes() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text
}

func script(ctx context.Context, n *node, text string, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, logTimeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	if err := n.agent().Run(ctx, agent.Command{Args: append([]string{"sh", "-c", text, "sh"}, args...)}, &stdout, &stderr); err != nil {
		return nil, fmt.Errorf("read its log: %w: %.200s", err, bytes.TrimSpace(stderr.Bytes()))
	}
	return stdout.Bytes(), nil
}

func (l *nodeLog) begin(ctx context.Context, n *node) (err error) {
	var mark []byte
	if n.Node.Log != "" {
		mark, err = script(ctx, n, `wc -c <"$1"`, n.Node.Log)
	} else if n.Unit != "" {
		mark, err = script(ctx, n, `date +%s`)
	}
	l.mark = strings.TrimSpace(string(mark))
	return err
}

func (l *nodeLog) read(ctx context.Context, n *node) ([]byte, error) {
	switch {
	case l.ended:
		return l.final, l.failure
	case l.mark == "":
		return l.stream.bytes(), nil
	case n.Node.Log == "": // a host may keep no journal
		return script(ctx, n, `journalctl --quiet --output=cat --unit="$1" --since="@$2" | tail -c "$3"`, n.Unit, l.mark, strconv.Itoa(maxLog))
	}
	const sinceMark = `skip=$2; [ "$(wc -c <"$1")" -ge "$2" ] || skip=0; tail -c "+$((skip + 1))" "$1" | tail -c "$3"` // a shorter file is a new one
	return script(ctx, n, sinceMark, n.Node.Log, l.mark, strconv.Itoa(maxLog))
}

// end reads the log for the last time, and stores it in a folder unless that is "".
func (l *nodeLog) end(ctx context.Context, n *node, dir string) error {
	if l.mark == "" && n.engine == nil || dir == "" {
		return nil
	}
	l.final, l.failure = l.read(ctx, n)
	if n.agent().Err() != nil { // the lab reports a host that is lost
		l.failure = nil
	}
	l.ended = true
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, history.NodeName(n.config.Index)+".log"), l.final, 0o600)
}
