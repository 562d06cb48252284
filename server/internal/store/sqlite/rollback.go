package sqlite

import (
	"cmp"
	"errors"
	"fmt"
)

// After an I/O error or with a full disk, SQLite may roll a transaction back by itself, even if the statement only read. It would then
// commit each further statement alone. So call.run refuses them until endWrite.

// reloadSchema also makes FTS5 drop what it has cached. After a failed read of its totals, it would go on with zeros: it would store
// wrong totals with the next insertion, and report a damaged database with the next deletion. The statement needs no I/O.
const reloadSchema = "PRAGMA writable_schema = RESET"

var errRolledBack = errors.New("SQLite has rolled the transaction back")

// beginWrite starts a transaction. Unless it fails, the caller must call endWrite, also after the commit.
func (c *connection) beginWrite() error {
	if err := run(c, "BEGIN IMMEDIATE", nil); err != nil {
		return fmt.Errorf("starting a transaction: %w", err)
	}
	c.isWriting = true
	return nil
}

// noticeRollback takes the result of a statement, and keeps it if the statement has ended the transaction. A COMMIT counts too, which
// is harmless: only endWrite follows it.
func (c *connection) noticeRollback(result error) {
	if c.isWriting && c.rolledBack == nil && c.AutocommitEnabled() {
		c.rolledBack = cmp.Or(result, errRolledBack)
	}
}

// endWrite cleans up if the transaction has failed. It returns that failure, joined with its own.
func (c *connection) endWrite(failure error) error {
	c.isWriting = false
	c.rolledBack = nil
	if failure == nil {
		return nil
	}
	cleanUp := "ROLLBACK"
	if c.AutocommitEnabled() {
		cleanUp = reloadSchema
	}
	if err := execute(c.Conn, cleanUp); err != nil {
		return errors.Join(failure, err)
	}
	return failure
}
