package fleet

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// store is the part of JetStream that belongs to one campaign: a work queue of shards, a stream of results and an object store.
type store struct {
	*Conn
	key     string
	objects jetstream.ObjectStore
}

const streamPrefix = "chaosctl-"

func (s *store) shardsStream() string       { return streamPrefix + s.key + "-shards" }
func (s *store) resultsStream() string      { return streamPrefix + s.key + "-results" }
func (s *store) bucket() string             { return streamPrefix + s.key }
func (s *store) subject(kind string) string { return "chaosctl." + s.key + "." + kind }

// create makes an empty queue. It keeps the results and objects of an earlier run. It returns the number of copies.
func (s *store) create(ctx context.Context, id, session string) (replicas int, err error) {
	if replicas = 1; s.nats.ConnectedClusterName() != "" {
		replicas = 3
	}
	began := time.Now()
	err = s.retry(ctx, electionTimeout, func(ctx context.Context) error {
		err := s.createStreams(ctx, id, session, replicas)
		if api, ok := errors.AsType[*jetstream.APIError](err); ok && isLackOfServers(api) && time.Since(began) > requestTimeout {
			replicas = 1
		}
		return err
	})
	return replicas, err
}

func isLackOfServers(err *jetstream.APIError) bool {
	const noPeers, notClustered = 10005, 10074
	return err.ErrorCode == noPeers || err.ErrorCode == notClustered
}

func (s *store) createStreams(ctx context.Context, id, session string, replicas int) (err error) {
	description := "campaign " + id
	if err := s.js.DeleteStream(ctx, s.shardsStream()); err != nil && !errors.Is(err, jetstream.ErrStreamNotFound) {
		return err
	}
	shards, err := s.js.CreateStream(ctx, jetstream.StreamConfig{
		Name: s.shardsStream(), Description: description, Subjects: []string{s.subject("shards")}, Replicas: replicas, Retention: jetstream.WorkQueuePolicy,
	})
	if err != nil {
		return err
	}
	// The name keeps the workers of an earlier run out of this queue.
	_, err = shards.CreateConsumer(ctx, jetstream.ConsumerConfig{Durable: session, AckWait: redeliverAfter, MaxAckPending: -1, MaxWaiting: maxSlots})
	if err != nil {
		return err
	}
	if _, err = s.js.Stream(ctx, s.resultsStream()); errors.Is(err, jetstream.ErrStreamNotFound) {
		_, err = s.js.CreateStream(ctx, jetstream.StreamConfig{
			Name: s.resultsStream(), Description: description, Subjects: []string{s.subject("results")}, Replicas: replicas,
		})
	}
	if err != nil {
		return err
	}
	if s.objects, err = s.files.ObjectStore(ctx, s.bucket()); errors.Is(err, jetstream.ErrBucketNotFound) {
		s.objects, err = s.files.CreateObjectStore(ctx, jetstream.ObjectStoreConfig{Bucket: s.bucket(), Description: description, Replicas: replicas})
	}
	return err
}

// remove deletes everything. The stream of results goes last, because sweep finds the others by it.
func (s *store) remove(ctx context.Context, limit time.Duration) error {
	return s.retry(ctx, limit, func(ctx context.Context) error {
		for _, name := range []string{s.shardsStream(), "OBJ_" + s.bucket(), s.resultsStream()} {
			if err := s.js.DeleteStream(ctx, name); err != nil && !errors.Is(err, jetstream.ErrStreamNotFound) {
				return err
			}
		}
		return nil
	})
}

// stored returns the streams of results of all campaigns, by key.
func (c *Conn) stored(ctx context.Context) (map[string]*jetstream.StreamInfo, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	found := map[string]*jetstream.StreamInfo{}
	streams := c.js.ListStreams(ctx, jetstream.WithStreamListSubject("chaosctl.*.results"))
	for info := range streams.Info() {
		if key := strings.TrimSuffix(strings.TrimPrefix(info.Config.Name, streamPrefix), "-results"); info.Config.Name == (&store{key: key}).resultsStream() {
			found[key] = info
		}
	}
	return found, streams.Err()
}

// abandonAfter is how long the streams of a killed coordinator wait for --resume.
const abandonAfter = 7 * 24 * time.Hour

// sweep removes the streams of other campaigns that have long been without a result.
func (s *store) sweep(ctx context.Context) {
	found, _ := s.stored(ctx) // the next campaign tries again
	for key, info := range found {
		if key != s.key && info.TimeStamp.Sub(info.Created) > abandonAfter && info.TimeStamp.Sub(info.State.LastTime) > abandonAfter {
			_ = (&store{Conn: s.Conn, key: key}).remove(ctx, 0)
		}
	}
}

// objectHeader names the object with the value of a message that would be too large.
const objectHeader = "Chaosctl-Object"

// publish returns once JetStream has stored a value. The result is its position in the stream.
func (s *store) publish(ctx context.Context, limit time.Duration, kind string, value any) (position uint64, err error) {
	m, id := nats.NewMsg(s.subject(kind)), rand.Text()
	text, err := json.Marshal(value)
	if err == nil && len(text) > s.inlineLimit() {
		m.Header.Set(objectHeader, id)
		text, err = nil, s.put(ctx, limit, id, bytes.NewReader(text))
	}
	if m.Data = text; err == nil {
		err = s.retry(ctx, limit, func(ctx context.Context) error {
			ack, err := s.js.PublishMsg(ctx, m, jetstream.WithMsgID(id))
			if err == nil {
				position = ack.Sequence
			}
			return err
		})
	}
	if err != nil {
		return 0, fmt.Errorf("the engine does not store %s: %w", kind, err)
	}
	return position, nil
}

// decode returns the value of a message from publish.
func (s *store) decode(ctx context.Context, m jetstream.Msg, value any) error {
	if name := m.Headers().Get(objectHeader); name != "" {
		return s.getJSON(ctx, name, value)
	}
	if err := json.Unmarshal(m.Data(), value); err != nil {
		return permanent{err}
	}
	return nil
}
