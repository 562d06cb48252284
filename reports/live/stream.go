package live

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

// Intervals of the event stream.
const (
	updateInterval = 300 * time.Millisecond
	keepAlive      = 15 * time.Second // without changes, so that both sides notice a lost connection
	writeTimeout   = 30 * time.Second
)

// stream sends the changed parts of the page. The id of an event identifies the parts that the client then has. A client that
// reconnects returns it, and gets only what has changed since.
type stream struct {
	out             io.Writer
	status, results string // hashes
}

// serveEvents sends server-sent events until the client or the server ends.
func (s *Server) serveEvents(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/event-stream")
	connection := http.NewResponseController(w)
	out := stream{out: w}
	out.status, out.results, _ = strings.Cut(r.Header.Get("Last-Event-ID"), "-")
	fmt.Fprint(w, "retry: 1000\n\n")
	ticks := time.Tick(updateInterval)
	for last, ending := time.Now(), false; ; {
		v, err := s.view()
		_ = connection.SetWriteDeadline(time.Now().Add(writeTimeout))
		changed := false
		if err == nil { // else the next update may succeed, for example after a campaign was removed
			changed, err = out.send(v)
			if err != nil {
				return
			}
		}
		if !changed && time.Since(last) > keepAlive {
			fmt.Fprint(w, ":\n\n")
			changed = true
		}
		if ending {
			fmt.Fprint(w, "event: end\ndata:\n\n")
		}
		if changed || ending {
			last = time.Now()
		}
		if connection.Flush() != nil || ending {
			return
		}
		select {
		case <-ticks:
		case <-s.ending:
			ending = true
		case <-r.Context().Done():
			return
		}
	}
}

// send sends the parts that the client does not have.
func (s *stream) send(v view) (changed bool, err error) {
	if hash := hashOf(v.status); hash != s.status {
		s.status, changed = hash, true
		err = s.event("status", v.status)
	}
	if hash := hashOf(v.results); hash != s.results && err == nil {
		s.results, changed = hash, true
		err = s.event("results", v.results)
	}
	return changed, err
}

func (s *stream) event(name string, data []byte) error {
	var text bytes.Buffer
	fmt.Fprintf(&text, "id: %s-%s\nevent: %s\n", s.status, s.results, name)
	for line := range bytes.Lines(bytes.ReplaceAll(data, []byte("\r"), nil)) {
		text.WriteString("data: ")
		text.Write(bytes.TrimSuffix(line, []byte("\n")))
		text.WriteString("\n")
	}
	text.WriteString("\n")
	_, err := s.out.Write(text.Bytes())
	return err
}

func hashOf(part []byte) string {
	hash := sha256.Sum256(part)
	return fmt.Sprintf("%x", hash[:8])
}
