-- With the origins in the index, a node need not read the memories that a peer has already.
DROP INDEX memories_seq;
CREATE INDEX memories_seq ON memories (seq, origin_epoch, origin_seq);
