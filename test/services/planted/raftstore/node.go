package main

import (
	"encoding/json"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"planted/internal/bug"
)

type command struct {
	ID, Method, Key, Value string
}

type result struct {
	status int
	body   string
}

type waiter struct {
	key  string
	done chan result
}

// node is one member. Other goroutines reach its Raft state and rows only through tasks.
type node struct {
	id        uint64
	addresses []string
	tasks     chan func()
	outboxes  map[uint64]chan pb.Message
	leader    atomic.Uint64
	applied   atomic.Uint64
	waiters   sync.Map // from the ID of a command to its waiter

	raft    *raft.RawNode
	storage *storage
	rows    map[string]string
	reads   []raft.ReadState
}

func openNode(id uint64, addresses []string, dir string) (*node, error) {
	n := &node{id: id, addresses: addresses, tasks: make(chan func(), 1024), outboxes: map[uint64]chan pb.Message{}}
	var voters []uint64
	for i := range addresses {
		voter := uint64(i + 1)
		voters = append(voters, voter)
		n.outboxes[voter] = make(chan pb.Message, 1024)
	}
	var err error
	n.storage, err = openStorage(dir, voters)
	if err != nil {
		return nil, err
	}
	if err := n.restore(n.storage.snapshot); err != nil {
		return nil, err
	}
	n.raft, err = raft.NewRawNode(&raft.Config{
		ID: id, Storage: n.storage, ElectionTick: 10, HeartbeatTick: 1,
		MaxSizePerMsg: 8 << 10, MaxInflightMsgs: 256,
		CheckQuorum: true, PreVote: true, DisableProposalForwarding: true,
	})
	if err != nil {
		return nil, err
	}
	if err := n.advance(); err != nil {
		return nil, err
	}
	return n, nil
}

// run returns only after an error of the storage.
func (n *node) run() error {
	for peer := range n.outboxes {
		go n.deliver(peer)
	}
	ticks := time.Tick(50 * time.Millisecond)
	for {
		select {
		case <-ticks:
			n.raft.Tick()
		case task := <-n.tasks:
			task()
		}
		for range len(n.tasks) {
			task := <-n.tasks
			task()
		}
		if err := n.advance(); err != nil {
			return err
		}
	}
}

func (n *node) advance() error {
	for n.raft.HasReady() {
		ready := n.raft.Ready()
		if err := n.handleReady(ready); err != nil {
			return err
		}
		n.raft.Advance(ready)
	}
	if n.applied.Load() < n.storage.snapshot.Metadata.Index+snapshotEvery {
		return nil
	}
	rows, err := json.Marshal(n.rows)
	if err != nil {
		return err
	}
	return n.storage.compact(n.applied.Load(), rows)
}

func (n *node) handleReady(ready raft.Ready) error {
	if ready.SoftState != nil {
		n.leader.Store(ready.Lead)
	}
	if bug.Is("reply_before_sync") {
		n.send(ready.Messages)
		ready.Messages = nil
	}
	if err := n.storage.save(ready); err != nil {
		return err
	}
	n.send(ready.Messages)
	if !raft.IsEmptySnap(ready.Snapshot) {
		if err := n.restore(ready.Snapshot); err != nil {
			return err
		}
	}
	for _, entry := range ready.CommittedEntries {
		if err := n.apply(entry); err != nil {
			return err
		}
	}
	n.reads = append(n.reads, ready.ReadStates...)
	for len(n.reads) > 0 && n.reads[0].Index <= n.applied.Load() {
		n.answerRead(string(n.reads[0].RequestCtx))
		n.reads = n.reads[1:]
	}
	return nil
}

func (n *node) restore(snapshot pb.Snapshot) error {
	if !bug.Is("restore_merges") {
		clear(n.rows)
	}
	n.applied.Store(snapshot.Metadata.Index)
	return json.Unmarshal(snapshot.Data, &n.rows)
}

func (n *node) apply(entry pb.Entry) error {
	n.applied.Store(entry.Index)
	if len(entry.Data) == 0 {
		return nil
	}
	var c command
	if err := json.Unmarshal(entry.Data, &c); err != nil {
		return err
	}
	status := http.StatusOK
	if c.Method == http.MethodDelete {
		status = n.lookup(c.Key).status
		delete(n.rows, c.Key)
	} else {
		n.rows[c.Key] = c.Value
	}
	n.answer(c.ID, result{status: status})
	return nil
}

func (n *node) lookup(key string) result {
	if value, ok := n.rows[key]; ok {
		return result{http.StatusOK, value}
	}
	return result{http.StatusNotFound, "no such key"}
}

func (n *node) answer(id string, r result) {
	if w, ok := n.waiters.LoadAndDelete(id); ok {
		w.(waiter).done <- r
	}
}

func (n *node) answerRead(id string) {
	if w, ok := n.waiters.Load(id); ok {
		n.answer(id, n.lookup(w.(waiter).key))
	}
}

func (n *node) submit(c command) {
	switch {
	case n.raft.BasicStatus().RaftState != raft.StateLeader:
		n.answer(c.ID, result{status: http.StatusMisdirectedRequest})
	case c.Method == http.MethodPut || c.Method == http.MethodDelete:
		if err := n.propose(c); err != nil {
			n.answer(c.ID, result{http.StatusServiceUnavailable, err.Error()})
		}
	case bug.Is("read_without_quorum"):
		n.answerRead(c.ID)
	default:
		n.raft.ReadIndex([]byte(c.ID))
	}
}

func (n *node) propose(c command) error {
	data, err := json.Marshal(c)
	if err != nil {
		return err
	}
	return n.raft.Propose(data)
}
