ALTER TABLE node ADD COLUMN joined boolean NOT NULL DEFAULT false;
UPDATE node SET joined = EXISTS (SELECT 1 FROM cursors);
