package adapter

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/internal/stdlib/each"
)

var _ cluster.Transactor = (*Adapter)(nil)

// Codes of errors in transactions.
const (
	serializationFailure = "40001"
	deadlock             = "40P01"
	notSupported         = "0A000" // a standby refuses to begin a transaction that may write
)

const (
	appendSQL = `INSERT INTO lists VALUES ($1, $2, ARRAY[$3::bigint])
		ON CONFLICT (namespace, key) DO UPDATE SET elements = lists.elements || excluded.elements`
	readSQL = "SELECT to_json(elements) FROM lists WHERE namespace = $1 AND key = $2"
	// localSQL reads many lists in one statement.
	localSQL = `SELECT json_agg(elements ORDER BY position) FROM unnest($2::bigint[]) WITH ORDINALITY AS keys (key, position)
		LEFT JOIN lists ON namespace = $1 AND lists.key = keys.key`
)

func isolationSetting() system.Setting {
	return system.Setting{
		Name: "isolation", Default: "serializable", Values: []string{"read-committed", "repeatable-read", "serializable"},
		Help: "the level that clients request for transactions",
	}
}

// Transact implements cluster.Transactor. Each step is a statement of its own, so that transactions interleave.
func (a *Adapter) Transact(ctx context.Context, n cluster.NodeConfig, t cluster.Transaction) cluster.TransactionResult {
	ctx, cancel := context.WithTimeout(ctx, a.options.Timeout)
	defer cancel()
	conn, err := a.connections.get(ctx, n.Address())
	if err != nil {
		return cluster.TransactionResult{WriteResult: cluster.WriteResult{Outcome: cluster.Refused, Err: err}}
	}
	defer a.connections.put(conn)
	var lists [][]int
	if t.Local {
		lists, err = conn.readLocally(ctx, t)
	} else if lists, err = conn.runSteps(ctx, t, cmp.Or(a.options.Isolation, isolationSetting().Default)); err == nil {
		if t.Sent != nil {
			conn.sent.Store(&t.Sent)
		}
		conn.mustNotCancel.Store(true)
		if err = conn.Exec(ctx, "COMMIT").Close(); err != nil && !isRolledBack(err) {
			conn.abandon()
			return cluster.TransactionResult{WriteResult: cluster.WriteResult{Err: err}}
		}
		conn.mustNotCancel.Store(false)
	}
	if err != nil {
		if conn.TxStatus() != 'I' && conn.Exec(ctx, "ROLLBACK").Close() != nil {
			conn.abandon()
		}
		return cluster.TransactionResult{WriteResult: aborted(err)}
	}
	return cluster.TransactionResult{WriteResult: cluster.WriteResult{Outcome: cluster.Acknowledged, Code: http.StatusOK, Acks: a.copies(n)}, Lists: lists}
}

// isRolledBack reports whether the error of a commit proves that it had no effect.
func isRolledBack(err error) bool {
	refusal, isAnswer := errors.AsType[*pgconn.PgError](err)
	return isAnswer && (refusal.Code == serializationFailure || refusal.Code == deadlock)
}

// aborted returns the result of a transaction that did not commit.
func aborted(err error) cluster.WriteResult {
	refusal, isAnswer := errors.AsType[*pgconn.PgError](err)
	if !isAnswer || refusal.SeverityUnlocalized != "ERROR" { // the session has ended
		return cluster.WriteResult{Outcome: cluster.Refused, Err: err}
	}
	return cluster.WriteResult{Outcome: cluster.Refused, Code: http.StatusConflict, Body: refusal.Error(), NotLeader: refusal.Code == notSupported}
}

// abandon closes a connection that may still be in a transaction.
func (c *connection) abandon() {
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	_ = c.Close(ended) // the server may be unreachable
}

func (c *connection) runSteps(ctx context.Context, t cluster.Transaction, level string) ([][]int, error) {
	if err := c.Exec(ctx, "BEGIN READ WRITE, ISOLATION LEVEL "+strings.ReplaceAll(level, "-", " ")).Close(); err != nil {
		return nil, err
	}
	var lists [][]int
	for _, s := range t.Steps {
		var list []int
		var err error
		if s.Append != 0 {
			err = c.query(ctx, nil, appendSQL, t.Namespace, strconv.Itoa(s.Key), strconv.Itoa(s.Append))
		} else {
			err = c.query(ctx, &list, readSQL, t.Namespace, strconv.Itoa(s.Key))
			lists = append(lists, list)
		}
		if err != nil {
			return nil, err
		}
	}
	return lists, nil
}

func (c *connection) readLocally(ctx context.Context, t cluster.Transaction) (lists [][]int, err error) {
	keys := each.Map(t.Steps, func(s cluster.Step) string { return strconv.Itoa(s.Key) })
	err = c.query(ctx, &lists, localSQL, t.Namespace, "{"+strings.Join(keys, ",")+"}")
	return lists, err
}

// query runs a statement, and decodes the JSON in its first row, if it has one.
func (c *connection) query(ctx context.Context, result any, sql string, values ...string) error {
	rows, _, err := c.exec(ctx, sql, values...)
	if err != nil || len(rows) == 0 {
		return err
	}
	if err := json.Unmarshal([]byte(rows[0][0]), result); err != nil {
		return fmt.Errorf("decode a list: %w", err)
	}
	return nil
}
