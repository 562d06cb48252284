package nats

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"

	"chaosctl/cluster"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/network/portguard"
)

// inbox begins the subjects of answers. The rest is random for each connection: subscriptions reach the whole cluster, and
// connections to different nodes can have the same local port.
const inbox = "_INBOX.chaosctl."

// connection speaks the protocol of NATS (https://docs.nats.io/reference/reference-protocols/nats-protocol).
type connection struct {
	net.Conn
	reader *bufio.Reader
	inbox  string
	stored bounded.List // the messages of the stream that it has read
}

// message is an answer. The status and the headers are empty if it has none.
type message struct {
	status  int
	headers map[string]string
	payload []byte
	reply   string // the subject for an acknowledgement
}

func dial(ctx context.Context, address string) (*connection, error) {
	var dialer net.Dialer
	conn, err := portguard.Dial(ctx, &dialer, address)
	if err != nil {
		return nil, err
	}
	c := &connection{Conn: conn, reader: bufio.NewReader(conn), inbox: inbox + rand.Text()}
	defer c.closeAfter(ctx)()
	if deadline, ok := ctx.Deadline(); ok {
		err = conn.SetDeadline(deadline)
	}
	if err == nil {
		_, err = fmt.Fprintf(conn, "CONNECT {\"verbose\":false,\"headers\":true,\"no_responders\":true}\r\nSUB %s 1\r\nPING\r\n", c.inbox)
	}
	for line := ""; err == nil && line != "PONG"; {
		line, err = c.readLine()
	}
	if err != nil {
		_ = conn.Close()
		return nil, fmt.Errorf("connect to %s: %w", address, err)
	}
	return c, nil
}

// closeAfter closes the connection if ctx is canceled before stop is called. A deadline gives a clearer error by itself.
func (c *connection) closeAfter(ctx context.Context) (stop func() bool) {
	return context.AfterFunc(ctx, func() {
		if errors.Is(ctx.Err(), context.Canceled) {
			_ = c.Close()
		}
	})
}

// readLine returns the next line. It answers the server's pings.
func (c *connection) readLine() (string, error) {
	for {
		raw, err := bounded.Line(c.reader, bounded.MaxPage)
		line := strings.TrimSuffix(strings.TrimSuffix(string(raw), "\n"), "\r")
		switch {
		case err != nil:
			return "", err
		case line == "PING":
			if _, err := io.WriteString(c, "PONG\r\n"); err != nil {
				return "", err
			}
		case strings.HasPrefix(line, "-ERR"):
			return "", fmt.Errorf("the server reports %s", strings.TrimPrefix(line, "-ERR "))
		default:
			return line, nil
		}
	}
}

// publish sends a message to a subject. The answer comes to the inbox.
func (c *connection) publish(subject string, payload []byte) error {
	_, err := c.Write(c.publication(subject, payload))
	return err
}

func (c *connection) publication(subject string, payload []byte) []byte {
	return fmt.Appendf(nil, "PUB %s %s %d\r\n%s\r\n", subject, c.inbox, len(payload), payload)
}

// receive returns the next message.
func (c *connection) receive() (message, error) {
	for {
		line, err := c.readLine()
		if err != nil {
			return message{}, err
		}
		words := strings.Fields(line) // MSG subject sid [reply] size, or HMSG subject sid [reply] headers size
		if len(words) == 0 || words[0] != "MSG" && words[0] != "HMSG" {
			continue // INFO, when the cluster changes
		}
		size, err := strconv.Atoi(words[len(words)-1])
		if err != nil || size < 0 {
			return message{}, fmt.Errorf("an invalid message: %.100q", line)
		}
		if size > bounded.MaxPage {
			return message{}, &cluster.LimitError{What: "a message", Limit: bounded.MaxPage}
		}
		content := make([]byte, size+len("\r\n"))
		if _, err := io.ReadFull(c.reader, content); err != nil {
			return message{}, err
		}
		content = content[:size]
		if words[0] == "MSG" {
			m := message{payload: content}
			if len(words) == 5 {
				m.reply = words[3]
			}
			return m, nil
		}
		return parseHeaders(content, words[len(words)-2])
	}
}

func parseHeaders(content []byte, size string) (message, error) {
	end, err := strconv.Atoi(size)
	if err != nil || end < 0 || end > len(content) {
		return message{}, fmt.Errorf("invalid headers: %q", content)
	}
	m := message{headers: map[string]string{}, payload: content[end:]}
	first, rest, _ := strings.Cut(string(content[:end]), "\r\n")
	if _, status, ok := strings.Cut(first, " "); ok { // NATS/1.0 404 Message Not Found
		code, _, _ := strings.Cut(status, " ")
		m.status, _ = strconv.Atoi(code)
	}
	for line := range strings.Lines(rest) {
		if name, value, ok := strings.Cut(strings.TrimSpace(line), ":"); ok {
			m.headers[name] = strings.TrimSpace(value)
		}
	}
	return m, nil
}

// ask sends a question on a connection and returns the answer.
func (c *connection) ask(subject string, payload []byte) (message, error) {
	if err := c.publish(subject, payload); err != nil {
		return message{}, err
	}
	return c.receive()
}
