-- GET /sync/since merges the ranges of memories_priority instead, so that each write has one index less to update.
DROP INDEX memories_updated;
