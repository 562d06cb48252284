package sqlite

import (
	"crypto/rand"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"

	"zombiezen.com/go/sqlite"
	"zombiezen.com/go/sqlite/sqlitex"
)

// lineageLength is how many characters of the random id of a node stay when its database is restored. They are half of them.
const lineageLength = 13

func lineageOf(nodeID string) string { return nodeID[:min(len(nodeID), lineageLength)] }

// restoredNodeID returns a new id of the same lineage.
func restoredNodeID(former string) string { return lineageOf(former) + rand.Text()[lineageLength:] }

// ReadLineage returns a text that a database shares only with its copies and with the databases that were restored from them.
// It reads a snapshot, which no process may change meanwhile.
func ReadLineage(snapshot string) (string, error) {
	path, err := filepath.Abs(snapshot)
	if err != nil {
		return "", err
	}
	conn, err := sqlite.OpenConn("file:"+(&url.URL{Path: path}).EscapedPath()+"?immutable=1", sqlite.OpenReadOnly|sqlite.OpenURI)
	if err != nil {
		return "", fmt.Errorf("opening the snapshot %s: %w", snapshot, err)
	}
	id, err := queryNodeID(conn)
	return lineageOf(id), errors.Join(err, conn.Close())
}

func queryNodeID(conn *sqlite.Conn) (string, error) {
	stmt, err := conn.Prepare("SELECT id FROM node")
	if err != nil {
		return "", err
	}
	return sqlitex.ResultText(stmt)
}
