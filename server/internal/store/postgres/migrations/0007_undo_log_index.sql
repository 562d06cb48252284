-- A name may be longer than a row of an index.
CREATE INDEX undo_log_key ON undo_log (hashtext(name), number);
