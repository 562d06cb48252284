package redis

import (
	"bufio"
	"context"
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

// serverError is an error that the server answered. It has not run the command.
type serverError string

func (e serverError) Error() string { return string(e) }

var errNil = errors.New("no such value")

// maxLevels bounds the nesting of an answer. Redis uses three.
const maxLevels = 16

// connection speaks RESP 2, the protocol of Redis. It is used for one exchange, so that no answer belongs to an earlier request.
type connection struct {
	net.Conn
	reader *bufio.Reader
	values int // in all lists so far
}

func dial(ctx context.Context, address string) (*connection, error) {
	var dialer net.Dialer
	conn, err := portguard.Dial(ctx, &dialer, address)
	if err != nil {
		return nil, err
	}
	if deadline, ok := ctx.Deadline(); ok {
		err = conn.SetDeadline(deadline)
	}
	return &connection{Conn: conn, reader: bufio.NewReader(&bounded.Reader{In: conn, What: "the response", Limit: bounded.MaxPage})}, err
}

// send sends commands together.
func (c *connection) send(commands ...[]string) error {
	var request strings.Builder
	for _, words := range commands {
		fmt.Fprintf(&request, "*%d\r\n", len(words))
		for _, word := range words {
			fmt.Fprintf(&request, "$%d\r\n%s\r\n", len(word), word)
		}
	}
	_, err := io.WriteString(c, request.String())
	return err
}

// receive returns the texts of the next answer. A single value is one text.
func (c *connection) receive() ([]string, error) { return c.receiveAt(1) }

func (c *connection) receiveAt(level int) ([]string, error) {
	raw, err := bounded.Line(c.reader, bounded.MaxAnswer)
	if err != nil {
		return nil, err
	}
	line := strings.TrimSuffix(string(raw), "\r\n")
	if line == "" {
		return nil, errors.New("an empty response")
	}
	kind, rest := line[0], line[1:]
	if kind == '+' || kind == ':' {
		return []string{rest}, nil
	}
	if kind == '-' {
		return nil, serverError(rest)
	}
	size, err := strconv.Atoi(rest)
	switch {
	case err != nil || kind != '$' && kind != '*':
		return nil, fmt.Errorf("a response of an unknown kind: %.100q", line)
	case size < 0:
		return nil, errNil
	case kind == '$' && size > bounded.MaxPage:
		return nil, &cluster.LimitError{What: "the response", Limit: bounded.MaxPage}
	case kind == '*' && size > bounded.MaxValues-c.values:
		return nil, &cluster.LimitError{What: "the response", Limit: bounded.MaxValues, Unit: "values"}
	case level > maxLevels:
		return nil, &cluster.LimitError{What: "the response", Limit: maxLevels, Unit: "levels"}
	case kind == '$':
		text := make([]byte, size+len("\r\n"))
		_, err := io.ReadFull(c.reader, text)
		return []string{string(text[:size])}, err
	}
	c.values += size
	texts := []string{}
	for range size {
		element, err := c.receiveAt(level + 1)
		if err != nil && !errors.Is(err, errNil) {
			return nil, err
		}
		texts = append(texts, strings.Join(element, " "))
	}
	return texts, nil
}

// ask runs one command on a new connection.
func ask(ctx context.Context, address string, words ...string) ([]string, error) {
	c, err := dial(ctx, address)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if err := c.send(words); err != nil {
		return nil, err
	}
	return c.receive()
}
