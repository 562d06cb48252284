-- 1 after this node has merged the logs of all peers, or has founded the cluster: see replication.Start.HasJoined.
ALTER TABLE node ADD COLUMN joined INTEGER NOT NULL DEFAULT 0;
UPDATE node SET joined = EXISTS (SELECT 1 FROM cursors);
