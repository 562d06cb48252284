package redisfeed

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"
	"github.com/redis/go-redis/v9/push"

	"chaosctl/cluster/feed"
)

// connection gets the names of changed keys as pushes of RESP3, between the responses to its own commands.
type connection struct {
	socket  net.Conn
	client  *redis.Client
	session *redis.Conn
	pending report
}

// report says which keys may have changed.
type report struct {
	keys    []string
	isTotal bool // Any key may have changed, as after FLUSHALL or before the connection began.

	databases []int // They have keys now.
	keyCount  int
}

// connect returns no connection for a server that only copies or watches another one.
func connect(ctx context.Context, server feed.Server) (_ *connection, isReplica bool, _ error) {
	// The library must not dial by itself. It would lose pushes unnoticed, and print its failures.
	socket, err := server.Dial(ctx, "tcp", server.Address)
	if err != nil {
		return nil, false, err
	}
	c := &connection{socket: socket, pending: report{isTotal: true}}
	c.client = redis.NewClient(&redis.Options{
		Addr:                     server.Address,
		Dialer:                   func(context.Context, string, string) (net.Conn, error) { return socket, nil },
		Username:                 server.User,
		Password:                 server.Password,
		Protocol:                 3,
		MaxRetries:               -1,
		ReadTimeout:              takeTimeout,
		ContextTimeoutEnabled:    true,
		DisableIdentity:          true,
		MaintNotificationsConfig: &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
	})
	c.session = c.client.Conn()
	replication, err := c.session.Info(ctx, "replication").Result()
	isReplica = err == nil && !strings.Contains(replication, "role:master")
	if err == nil && !isReplica {
		err = c.track(ctx)
	}
	if err != nil || isReplica {
		c.close()
		return nil, isReplica, err
	}
	return c, false, nil
}

func (c *connection) track(ctx context.Context) error {
	if err := c.session.RegisterPushNotificationHandler("invalidate", c, true); err != nil {
		return err
	}
	if err := c.session.Do(ctx, "CLIENT", "TRACKING", "ON", "BCAST").Err(); err != nil {
		return fmt.Errorf("turn on CLIENT TRACKING: %w", err)
	}
	return nil
}

func (c *connection) close() {
	_ = c.session.Close()
	_ = c.client.Close()
	_ = c.socket.Close() // The library does not know it if its first command has failed early.
}

// HandlePushNotification implements push.NotificationHandler. The library calls it while it reads a response.
func (c *connection) HandlePushNotification(_ context.Context, _ push.NotificationHandlerContext, message []any) error {
	keys, hasKeys := message[len(message)-1].([]any)
	c.pending.isTotal = c.pending.isTotal || !hasKeys
	for _, key := range keys {
		c.pending.keys = append(c.pending.keys, fmt.Sprint(key))
	}
	return nil
}

// takeReport returns all that has changed since the last call.
//
// Its command is also a barrier. The server queues the pushes about a write before it sends the response to the writer. So if a writer
// has its response, the pushes precede the response to any later command on this connection.
func (c *connection) takeReport(ctx context.Context) (report, error) {
	keyspace, err := c.session.Info(ctx, "keyspace").Result()
	if err != nil {
		return report{}, err
	}
	r := c.pending
	c.pending = report{}
	for line := range strings.Lines(keyspace) {
		var database, keys int
		if _, err := fmt.Sscanf(line, "db%d:keys=%d", &database, &keys); err == nil {
			r.databases = append(r.databases, database)
			r.keyCount += keys
		}
	}
	return r, nil
}

// listKeys may return a key twice.
func (c *connection) listKeys(ctx context.Context, database int) ([]string, error) {
	if err := c.session.Select(ctx, database).Err(); err != nil {
		return nil, err
	}
	scan := c.session.Scan(ctx, 0, "", batchSize).Iterator()
	keys := slices.Collect(scan.Vals(ctx))
	return keys, scan.Err()
}
