package simservice

import (
	"hash/crc32"
	"slices"

	"chaosctl/metrics/history"
)

// FirstSharded is the first seed of the services with sharded rows. They store a change on any nodes that they reach, and move it to
// its owners while they settle.
const FirstSharded = 1 << 40

// ShardedDefects returns the defects of those services.
func ShardedDefects() []Defect {
	return []Defect{
		readsGarbage, notLinearizable, listsGarbage, listsPhantom, listsTwice, losesWrite, losesUpdate, losesDelete, keepsOneCopy,
		staysBehind, agreesSlowly, acksAlone, staysUnavailable, noFailover, locksShard, locksKey,
	}
}

func (s *simulation) shard(d Design) Design {
	d.Family, d.Nodes, d.Replicas, d.RelaysReads = history.Rows, pick(s, 3, 4, 5, 6), pick(s, 1, 2, 2, 3), true
	d.Copies = 1 + s.IntN(d.Replicas)
	return d
}

func (d Design) isSharded() bool { return d.Replicas > 0 }

// owners returns the running nodes that should hold a key.
func (s *simulation) owners(key string) nodeSet {
	up := s.running()
	if len(up) <= s.Replicas {
		return setOf(up...)
	}
	return setOf(slices.Concat(up, up)[crc32.ChecksumIEEE([]byte(key))%uint32(len(up)):][:s.Replicas]...)
}

// spoilShard removes a change from holders that have settled.
func (s *simulation) spoilShard() {
	if len(s.running()) < s.Nodes {
		return
	}
	from := func(e *entry) nodeSet {
		switch one := e.shown & -e.shown; s.bug {
		case keepsOneCopy:
			return allNodes &^ one
		case staysBehind:
			return one
		}
		return allNodes
	}
	e := s.victim(func(e *entry) bool {
		leavesOlder := s.value(e.Key, func(other *entry) bool { return other != e && other.shown&from(e) != 0 }) != ""
		switch s.bug {
		case losesWrite, keepsOneCopy:
			return e.Kind == history.Write && !leavesOlder && s.losses(e) == 0
		case losesUpdate:
			return e.Kind == history.Write && leavesOlder
		case losesDelete: // without catching up, it looks like a holder that lags
			return e.Kind == history.Delete && leavesOlder && s.CatchesUp
		}
		return s.bug == staysBehind && leavesOlder
	})
	if e != nil {
		e.drop(from(e))
		s.reveal(true)
	}
}
