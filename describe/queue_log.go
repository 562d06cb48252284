package describe

// logSection describes queues that have partitions, offsets and consumer groups. Without operations, the client has them.
type logSection struct {
	Partitions int `yaml:"partitions"`
	Groups     int `yaml:"groups"`

	Declare *Operation `yaml:"declare"`
	Produce *Operation `yaml:"produce"`
	Poll    *Operation `yaml:"poll"`
	Commit  *Operation `yaml:"commit"`
}

// The limits of a log.
const (
	maxPartitions = 64
	maxGroups     = 8
	maxRecords    = 100_000 // of one poll
)

// usesClient reports whether there is a log whose operations are methods of the persistent client.
func (s *logSection) usesClient() bool {
	return s != nil && s.Declare == nil && s.Produce == nil && s.Poll == nil && s.Commit == nil
}

// completeLog sets the defaults of a log, and finds the mistakes in its section.
func completeLog(d *Definition, m *mistakes) {
	s := d.Queue
	count := func(key string, value *int, limit int) {
		if _, isGiven := m.positions[key]; !isGiven {
			*value = 1
		} else if *value < 1 || *value > limit {
			m.add(key, "%d must be from 1 to %d", *value, limit)
		}
	}
	count("queue.partitions", &s.Partitions, maxPartitions)
	count("queue.groups", &s.Groups, maxGroups)
	if _, isStated := d.Guarantees.statement().Get("ordered"); !isStated {
		d.Guarantees.Ordered = true
	}
	if s.usesClient() && d.Client != nil {
		return
	}
	for key, o := range map[string]*Operation{"queue.produce": s.Produce, "queue.poll": s.Poll, "queue.commit": s.Commit} {
		if o == nil {
			m.add(key, "it is missing: give produce, poll and commit, or a client with these methods")
		}
	}
	if s.Poll != nil && s.Poll.NotFound == nil {
		s.Poll.NotFound = []string{} // a 404 may also mean a wrong path
	}
}
