-- States that others have replaced, until no refused write can bring them back: see replication.UndoLog.
CREATE TABLE undo_log (
	number    INTEGER PRIMARY KEY AUTOINCREMENT,
	kind      TEXT NOT NULL,
	namespace TEXT NOT NULL,
	name      TEXT NOT NULL,
	entry     TEXT NOT NULL -- JSON of replication.UndoEntry
);
CREATE INDEX undo_log_key ON undo_log (name, namespace, kind);

-- Records need merge.Details for their withdrawn changes.
ALTER TABLE records ADD COLUMN details TEXT;
