package adapter

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"chaosctl/cluster/systems/postgres/member"
	"chaosctl/internal/input/bounded"
)

// connections are the unused connections to each node.
type connections struct {
	mu   sync.Mutex
	idle map[string][]*connection // by address
}

// connection reports when it has sent a request. Only one goroutine may use it.
type connection struct {
	*pgconn.PgConn
	address string
	sent    atomic.Pointer[func()] // atomic, because pgconn writes in the background after a timeout
	// mustNotCancel stops the request to cancel that pgconn sends after a timeout. It would end the wait of a commit for its
	// standbys, and others could read appends that a failover then loses.
	mustNotCancel atomic.Bool
}

// exec runs a statement. It closes the connection if the answer is beyond a limit.
func (c *connection) exec(ctx context.Context, sql string, values ...string) (rows [][]string, tag pgconn.CommandTag, err error) {
	var size bounded.List
	answer := c.ExecParams(ctx, sql, parameters(values), nil, nil, nil)
	for err == nil && answer.NextRow() {
		row, length := make([]string, len(answer.Values())), 0
		for i, value := range answer.Values() {
			row[i], length = string(value), length+len(value)
		}
		rows, err = append(rows, row), size.Add(length, 1)
	}
	if err != nil {
		_ = c.Conn().Close() // otherwise the rest would be read
	}
	tag, closeErr := answer.Close()
	if _, isTooLong := errors.AsType[*pgproto3.ExceededMaxBodyLenErr](closeErr); isTooLong {
		err = &bounded.LimitError{What: "a row", Limit: bounded.MaxPage}
	}
	return rows, tag, cmp.Or(err, closeErr)
}

// sender is the network connection of a connection.
type sender struct {
	net.Conn
	owner *connection
}

// Write implements net.Conn. Each request is one call.
func (s sender) Write(request []byte) (int, error) {
	n, err := s.Conn.Write(request)
	if sent := s.owner.sent.Swap(nil); sent != nil && err == nil {
		(*sent)()
	}
	return n, err
}

// get returns an unused connection, or a new one.
func (c *connections) get(ctx context.Context, address string) (*connection, error) {
	if unused := c.takeIdle(address); unused != nil {
		return unused, nil
	}
	config, err := pgconn.ParseConfig(member.URL(address))
	if err != nil {
		return nil, err
	}
	config.MaxProtocolMessageBodyLen = bounded.MaxPage
	conn, dial := &connection{address: address}, config.DialFunc
	config.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		if conn.mustNotCancel.Load() {
			return nil, net.ErrClosed
		}
		socket, err := dial(ctx, network, address)
		return sender{socket, conn}, err
	}
	conn.PgConn, err = pgconn.ConnectConfig(ctx, config)
	return conn, err
}

func (c *connections) takeIdle(address string) *connection {
	c.mu.Lock()
	defer c.mu.Unlock()
	unused := c.idle[address]
	if len(unused) == 0 {
		return nil
	}
	c.idle[address] = unused[:len(unused)-1]
	return unused[len(unused)-1]
}

// put returns a connection after its use.
func (c *connections) put(conn *connection) {
	conn.sent.Store(nil)
	if conn.IsClosed() {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.idle == nil {
		c.idle = map[string][]*connection{}
	}
	c.idle[conn.address] = append(c.idle[conn.address], conn)
}

// closeAll closes all unused connections.
func (c *connections) closeAll() {
	c.mu.Lock()
	addresses := slices.Collect(maps.Keys(c.idle))
	c.mu.Unlock()
	for _, address := range addresses {
		c.close(address)
	}
}

// close closes the unused connections to a node.
func (c *connections) close(address string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, conn := range c.idle[address] {
		_ = conn.Conn().Close() // the server may have ended
	}
	delete(c.idle, address)
}
