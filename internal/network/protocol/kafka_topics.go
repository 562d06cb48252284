package protocol

import "sync"

const (
	kafkaTopicIDSize  = 16
	kafkaMaxTopics    = 4096
	kafkaMaxTopicName = 249 // as in the broker
)

// Topics knows the names behind Kafka's topic IDs. A client learns them on one connection and uses them on another, so the conversations
// of a cluster share one value. It is safe for concurrent use. The zero value is ready, and nil knows nothing.
type Topics struct {
	mu    sync.Mutex
	names map[string]string
}

// NewConversation returns a conversation that shares the topics.
func (t *Topics) NewConversation() Conversation { return Conversation{cursor: cursor{topics: t}} }

func (t *Topics) name(id []byte) string {
	if t == nil {
		return ""
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.names[string(id)]
}

func (t *Topics) add(id []byte, name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.names == nil {
		t.names = map[string]string{}
	}
	if id != nil && name != "" && len(name) <= kafkaMaxTopicName && len(t.names) < kafkaMaxTopics {
		t.names[string(id)] = name
	}
}

// learn reads a response to Metadata.
func (t *Topics) learn(f *kafkaFields, version int) {
	const firstWithIDs = 10
	if t == nil || version < firstWithIDs {
		return
	}
	f.take(4) // the throttle time
	f.each(func() {
		f.take(4) // a broker
		f.text()  // its host
		f.take(4) // its port
		f.text()  // its rack
	})
	f.text()  // the cluster
	f.take(4) // the controller
	f.each(func() {
		f.take(2) // an error code
		name := f.text()
		t.add(f.take(kafkaTopicIDSize), name)
		f.take(1) // whether it is internal
		f.each(func() {
			f.take(14)    // an error code, a partition, its leader and its epoch
			for range 3 { // all replicas, those in sync, and those offline
				f.take(4 * f.count())
			}
		})
		f.take(4) // the allowed operations
	})
}
