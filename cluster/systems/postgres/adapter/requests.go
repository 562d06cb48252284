package adapter

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/each"
)

func rowID(namespace, key string) string { return namespace + "/" + key }

// Write implements cluster.System. It sends the statement once.
func (a *Adapter) Write(ctx context.Context, n cluster.NodeConfig, w cluster.Write) cluster.WriteResult {
	result := a.change(ctx, n, w.Sent, `INSERT INTO rows VALUES ($1, $2, $3)
		ON CONFLICT (namespace, key) DO UPDATE SET value = excluded.value`, w.Namespace, w.Key, w.Value)
	result.ID = rowID(w.Namespace, w.Key)
	return result
}

// Delete implements cluster.System. It sends the statement once.
func (a *Adapter) Delete(ctx context.Context, n cluster.NodeConfig, d cluster.Deletion) cluster.WriteResult {
	namespace, key, _ := strings.Cut(d.ID, "/")
	return a.change(ctx, n, d.Sent, "DELETE FROM rows WHERE namespace = $1 AND key = $2", namespace, key)
}

// change runs a statement that must change a row. PostgreSQL has no status codes; the results have those that an HTTP server would use.
func (a *Adapter) change(ctx context.Context, n cluster.NodeConfig, sent func(), sql string, values ...string) cluster.WriteResult {
	ctx, cancel := context.WithTimeout(ctx, a.options.Timeout)
	defer cancel()
	conn, err := a.connections.get(ctx, n.Address())
	if err != nil {
		return cluster.WriteResult{Outcome: cluster.Refused, Err: err}
	}
	defer a.connections.put(conn)
	if sent != nil {
		conn.sent.Store(&sent)
	}
	_, tag, err := conn.exec(ctx, sql, values...)
	var refusal *pgconn.PgError
	switch {
	case err == nil && tag.RowsAffected() == 0:
		return cluster.WriteResult{Outcome: cluster.Refused, NotFound: true, Code: http.StatusNotFound}
	case err == nil:
		return cluster.WriteResult{Outcome: cluster.Acknowledged, Code: http.StatusOK, Acks: a.copies(n)}
	case errors.As(err, &refusal) && hadNoEffect(refusal):
		return cluster.WriteResult{
			Outcome: cluster.Refused, Code: http.StatusConflict, Body: refusal.Error(), NotLeader: refusal.Code == readOnlyTransaction,
		}
	case pgconn.SafeToRetry(err):
		return cluster.WriteResult{Outcome: cluster.Refused, Err: err}
	}
	return cluster.WriteResult{Err: err}
}

// copies is the number of nodes that have an acknowledged write on disk.
func (a *Adapter) copies(n cluster.NodeConfig) int {
	if a.options.Synchronous {
		return n.Quorum
	}
	return 1
}

// readOnlyTransaction is the code of a standby (https://www.postgresql.org/docs/current/errcodes-appendix.html).
const readOnlyTransaction = "25006"

// hadNoEffect reports whether an error proves that its transaction had no effect. After FATAL or PANIC, the commit may be in the
// log, and recovery completes it. Errors of the connection (08), of a shutdown (57P), of the system (58) and internal ones (XX)
// promise nothing either, and 40003 means "completion unknown".
func hadNoEffect(e *pgconn.PgError) bool {
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(e.Code, prefix) }
	return e.SeverityUnlocalized == "ERROR" && !slices.ContainsFunc([]string{"08", "40003", "57P", "58", "XX"}, hasPrefix)
}

func parameters(values []string) [][]byte {
	return each.Map(values, func(value string) []byte { return []byte(value) })
}

// Read implements cluster.RowReader. A standby answers from its own data.
func (a *Adapter) Read(ctx context.Context, n cluster.NodeConfig, id string) (row cluster.Row, found bool, err error) {
	namespace, key, _ := strings.Cut(id, "/")
	rows, err := a.read(ctx, n, "SELECT key, value FROM rows WHERE namespace = $1 AND key = $2", namespace, key)
	if err != nil || len(rows) == 0 {
		return cluster.Row{}, false, err
	}
	return rows[0], true, nil
}

// ReadAll implements cluster.System.
func (a *Adapter) ReadAll(ctx context.Context, n cluster.NodeConfig, namespace string) (cluster.NodeContents, error) {
	rows, err := a.read(ctx, n, "SELECT key, value FROM rows WHERE namespace = $1", namespace)
	return cluster.NodeContents{Pages: 1, Rows: rows}, err
}

func (a *Adapter) read(ctx context.Context, n cluster.NodeConfig, sql, namespace string, values ...string) ([]cluster.Row, error) {
	ctx, cancel := context.WithTimeout(ctx, a.options.Timeout)
	defer cancel()
	conn, err := a.connections.get(ctx, n.Address())
	if err != nil {
		return nil, fmt.Errorf("read node %d: %w", n.Index, err)
	}
	defer a.connections.put(conn)
	found, _, err := conn.exec(ctx, sql, append([]string{namespace}, values...)...)
	if err != nil {
		return nil, fmt.Errorf("read node %d: %w", n.Index, err)
	}
	rows := []cluster.Row{}
	for _, columns := range found {
		rows = append(rows, cluster.Row{Key: columns[0], ID: rowID(namespace, columns[0]), Value: columns[1]})
	}
	return rows, nil
}
