package member

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"chaosctl/cluster/systems/postgres"
	"chaosctl/internal/stdlib/each"
)

// Port is the port of the PostgreSQL server of a member.
const Port = "5432"

const (
	queryTimeout  = 5 * time.Second
	pollInterval  = 10 * time.Millisecond
	quietPolls    = 5 // polls in a row without replication until it has stopped
	promotionWait = 10
)

// server is the PostgreSQL server of a member. Only one goroutine may use it.
type server struct {
	dir, address string
	maxWAL       string
	synchronous  int // standbys that must have a write on disk before it is acknowledged
	process      *postgres.Server
	conn         *pgconn.PgConn // nil or closed if there is none
}

// start starts the server as a standby that follows nobody.
func (s *server) start(ctx context.Context) error {
	for _, empty := range []string{"standby.signal", "postgresql.auto.conf"} { // the second one may name a former primary
		if err := os.WriteFile(filepath.Join(s.dataDir(), empty), nil, 0o600); err != nil {
			return err
		}
	}
	standbys := ""
	if s.synchronous > 0 {
		standbys = fmt.Sprintf("ANY %d (*)", s.synchronous)
	}
	process, err := postgres.StartWithLog(ctx, s.dir, os.Stderr,
		"port="+Port, "listen_addresses="+s.address, "unix_socket_directories=", "fsync=on", "max_connections=300", "shared_buffers=16MB",
		"synchronous_standby_names="+standbys, "wal_keep_size=1GB", "min_wal_size=2MB", "wal_recycle=off",
		"max_wal_size="+s.maxWAL, "checkpoint_warning=0",
		// A local network needs less than the defaults, and a lost connection is noticed sooner.
		"wal_retrieve_retry_interval=100ms", "wal_receiver_timeout=2s", "wal_sender_timeout=2s",
	)
	s.process = process
	return err
}

func (s *server) stop() {
	if s.conn != nil {
		_ = s.conn.Conn().Close() // the server ends anyway
	}
	if s.process != nil {
		s.process.Stop()
	}
	s.conn, s.process = nil, nil
}

// ended is closed when the server ends by itself. It is nil if the member has no data yet.
func (s *server) ended() <-chan struct{} {
	if s.process == nil {
		return nil
	}
	return s.process.Ended()
}

func (s *server) dataDir() string { return filepath.Join(s.dir, "data") }

// query returns the columns of the first row of an answer, if there is one.
func (s *server) query(ctx context.Context, sql string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	if s.conn == nil || s.conn.IsClosed() {
		conn, err := pgconn.Connect(ctx, URL(s.address))
		if err != nil {
			return nil, err
		}
		s.conn = conn
	}
	results, err := s.conn.Exec(ctx, sql).ReadAll()
	if err != nil || len(results[0].Rows) == 0 {
		return nil, err
	}
	columns := each.Map(results[0].Rows[0], func(column []byte) string { return string(column) })
	return columns, nil
}

// URL returns the address of the database of a member.
func URL(address string) string {
	return "postgres://postgres@" + net.JoinHostPort(address, Port) + "/postgres?sslmode=disable&connect_timeout=2"
}

// follow has the standby replicate from another member, or from nobody for "".
func (s *server) follow(ctx context.Context, address string) error {
	source := ""
	if address != "" {
		source = fmt.Sprintf("host=%s port=%s user=postgres connect_timeout=2", address, Port)
	}
	_, err := s.query(ctx, "ALTER SYSTEM SET primary_conninfo = '"+source+"'")
	if err == nil {
		_, err = s.query(ctx, "SELECT pg_reload_conf()")
	}
	return err
}

// endOfLog stops the replication and returns the end of the standby's log.
func (s *server) endOfLog(ctx context.Context) (position, error) {
	if err := s.follow(ctx, ""); err != nil {
		return 0, fmt.Errorf("stop the replication: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	ticks := time.Tick(pollInterval)
	for quiet := 0; ; {
		answer, err := s.query(ctx, `SELECT pg_last_wal_replay_lsn() - '0/0',
			EXISTS (SELECT FROM pg_stat_wal_receiver)
			OR NOT EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup'
				AND wait_event IN ('RecoveryRetrieveRetryInterval', 'RecoveryWalStream'))`)
		if err != nil {
			return 0, fmt.Errorf("find the end of the log: %w", err)
		}
		if quiet++; answer[1] == "t" {
			quiet = 0
		}
		if quiet >= quietPolls {
			end, err := strconv.ParseUint(answer[0], 10, 64)
			return position(end), err
		}
		select {
		case <-ctx.Done():
			return 0, errors.New("the replication does not stop")
		case <-ticks:
		}
	}
}

// progress returns how far the standby's log reaches, and whether it receives the log of a primary.
func (s *server) progress(ctx context.Context) (end position, replicates bool) {
	answer, err := s.query(ctx, `SELECT greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - '0/0',
		EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming')`)
	if err != nil {
		return 0, false
	}
	number, _ := strconv.ParseUint(answer[0], 10, 64)
	return position(number), answer[1] == "t"
}

// promote makes the standby a primary.
func (s *server) promote(ctx context.Context) error {
	answer, err := s.query(ctx, fmt.Sprintf("SELECT pg_promote(true, %d)", promotionWait))
	if err == nil && answer[0] != "t" {
		err = errors.New("the server is still a standby")
	}
	return err
}

// copyFrom replaces all data with those of the primary.
func (s *server) copyFrom(ctx context.Context, address string) error {
	s.stop()
	incoming := s.dataDir() + ".new"
	if err := os.RemoveAll(incoming); err != nil {
		return err
	}
	err := postgres.Run(ctx, s.dir, "pg_basebackup", "--pgdata", incoming, "--host", address, "--port", Port, "--username", "postgres",
		"--checkpoint", "fast", "--wal-method", "stream")
	if err == nil {
		err = os.RemoveAll(s.dataDir())
	}
	if err == nil {
		err = os.Rename(incoming, s.dataDir())
	}
	return err
}
