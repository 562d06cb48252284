-- See sqlite/schema/migrations/0019_undo_log.sql.
CREATE TABLE undo_log (
	number    bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
	kind      text COLLATE "C" NOT NULL,
	namespace text COLLATE "C" NOT NULL,
	name      text COLLATE "C" NOT NULL,
	entry     text NOT NULL
);

ALTER TABLE records ADD COLUMN details text;
