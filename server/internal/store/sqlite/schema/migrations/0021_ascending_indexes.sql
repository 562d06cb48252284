-- New memories have the latest time. SQLite fills the pages of an index from its beginning, so an index that had them there moved
-- entries between pages after every few memories. Lists read these indexes backwards.
DROP INDEX memories_namespace;
DROP INDEX memories_priority;
CREATE INDEX memories_namespace ON memories (namespace, priority, updated_ns, rowid DESC);
CREATE INDEX memories_priority ON memories (priority, updated_ns, tier);
