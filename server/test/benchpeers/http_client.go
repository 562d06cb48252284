package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"
)

// dialTCP returns a connection that is closed when the context ends, so that no request outlasts it.
func dialTCP(ctx context.Context, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { conn.Close() })
	return conn, nil
}

// httpClient sends requests over one keep-alive connection. It costs a fraction of the CPU of net/http's
// client, which matters because client and servers share the processors.
type httpClient struct {
	net.Conn
	address string
	reader  *bufio.Reader
	request []byte
}

func dialHTTP(ctx context.Context, address string) (*httpClient, error) {
	conn, err := dialTCP(ctx, address)
	if err != nil {
		return nil, err
	}
	return &httpClient{Conn: conn, address: address, reader: bufio.NewReader(conn)}, nil
}

// do sends a body as JSON, unless it is nil, and returns the body of the response. Any status but the wanted one is an error.
func (c *httpClient) do(method, path string, body any, wantStatus int) ([]byte, error) {
	var text []byte
	if body != nil {
		var err error
		if text, err = json.Marshal(body); err != nil {
			return nil, err
		}
	}
	b := append(c.request[:0], method...)
	b = append(b, ' ')
	b = append(b, path...)
	b = append(b, " HTTP/1.1\r\nHost: "...)
	b = append(b, c.address...)
	b = append(b, "\r\nContent-Type: application/json\r\nContent-Length: "...)
	b = strconv.AppendInt(b, int64(len(text)), 10)
	b = append(b, "\r\n\r\n"...)
	b = append(b, text...)
	c.request = b
	if _, err := c.Write(b); err != nil {
		return nil, err
	}
	response, err := http.ReadResponse(c.reader, nil)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != wantStatus {
		return nil, fmt.Errorf("%s %s: %s: %.300s", method, path, response.Status, answer)
	}
	return answer, nil
}

// call sends one request over a connection of its own and decodes the response.
func call(ctx context.Context, address, method, path string, body, answer any) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	c, err := dialHTTP(ctx, address)
	if err != nil {
		return err
	}
	defer c.Close()
	text, err := c.do(method, path, body, http.StatusOK)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, answer)
}
