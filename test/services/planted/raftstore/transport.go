package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"planted/internal/bug"
	"planted/internal/disk"
)

const (
	batchBytes = 16 << 10
	// timePerByte lets a large message pass a slow link.
	timePerByte = 100 * time.Microsecond
)

var (
	dialer    = &net.Dialer{Timeout: 2 * time.Second}
	transport = &http.Transport{DialContext: dialer.DialContext, MaxIdleConnsPerHost: 8, MaxConnsPerHost: 64}
)

func (n *node) send(messages []pb.Message) {
	for _, message := range messages {
		if message.Type == pb.MsgSnap {
			go n.sendSnapshot(message)
			continue
		}
		if message.Type == pb.MsgHeartbeat && bug.Is("heartbeat_commits_unmatched") {
			message.Commit = n.storage.hard.Commit
		}
		select {
		case n.outboxes[message.To] <- message:
		default: // Raft repeats what is lost.
		}
	}
}

func (n *node) sendSnapshot(message pb.Message) {
	status := raft.SnapshotFinish
	if err := n.post(message.To, "/raft/snapshot", []pb.Message{message}); err != nil {
		log.Printf("send snapshot: %v", err)
		if bug.Is("snapshot_failure_unreported") {
			return
		}
		status = raft.SnapshotFailure
	}
	n.tasks <- func() { n.raft.ReportSnapshot(message.To, status) }
}

func (n *node) deliver(peer uint64) {
	outbox := n.outboxes[peer]
	for message := range outbox {
		batch := []pb.Message{message}
		size := message.Size()
		for len(outbox) > 0 && size < batchBytes {
			next := <-outbox
			batch = append(batch, next)
			size += next.Size()
		}
		if err := n.post(peer, "/raft/messages", batch); err != nil {
			for range len(outbox) {
				<-outbox
			}
			n.tasks <- func() { n.raft.ReportUnreachable(peer) }
		}
	}
}

func (n *node) post(peer uint64, path string, messages []pb.Message) error {
	var body []byte
	for _, message := range messages {
		data, err := message.Marshal()
		if err != nil {
			return err
		}
		body = append(body, disk.Frame(data)...)
	}
	timeout := min(time.Second+time.Duration(len(body))*timePerByte, 7*time.Second)
	if bug.Is("send_without_timeout") {
		timeout = 0
	}
	client := http.Client{Transport: transport, Timeout: timeout}
	response, err := request(&client, http.MethodPost, "http://"+n.addresses[peer-1]+path, body)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("member %d responded %s", peer, response.Status)
	}
	return nil
}

func (n *node) receive(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	records, _ := disk.Records(body)
	for _, record := range records {
		var message pb.Message
		if err := message.Unmarshal(record); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		n.tasks <- func() {
			if err := n.step(message); err != nil {
				log.Printf("drop message: %v", err)
			}
		}
	}
}

func (n *node) step(message pb.Message) error {
	if message.Type == pb.MsgHeartbeat && bug.Is("heartbeat_commits_unmatched") {
		// Store pending entries first, so that the storage knows the end of the log.
		if err := n.advance(); err != nil {
			log.Fatal(err)
		}
		last, err := n.storage.LastIndex()
		if err != nil {
			return err
		}
		message.Commit = min(message.Commit, last)
	}
	return n.raft.Step(message)
}

// request needs no context, because the client has a timeout.
func request(client *http.Client, method, url string, body []byte) (*http.Response, error) {
	r, err := http.NewRequestWithContext(context.Background(), method, url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	return client.Do(r)
}
