package describe

import (
	"time"

	"chaosctl/cluster"
	"chaosctl/describe/internal/request"
)

const (
	readyInterval = 20 * time.Millisecond
	// askTimeout bounds a question to one node, which may be cut off.
	askTimeout = time.Second
)

// adapter implements cluster.System. Each part has one job, and owns the state for it. It is safe for concurrent use.
type adapter struct {
	*session
	*rowStore
	nodeFacts
	starter
	leaderFinder
	maintainer
	applicationAdapter
	auditor
	driverRunner
	logAdapter
	feedAdapter
	lockAdapter
	suiteProvider
}

func newAdapter(compiled *service, timeout time.Duration) *adapter {
	s := newSession(compiled, timeout)
	rows := newRowStore(s)
	return &adapter{
		session:            s,
		rowStore:           rows,
		nodeFacts:          nodeFacts{s},
		starter:            starter{session: s, containers: &containerStates{byDisk: map[string]*containerState{}}},
		leaderFinder:       leaderFinder{s},
		maintainer:         maintainer{s},
		applicationAdapter: applicationAdapter{s, &rows.pager.writes, &request.Baseline{}},
		auditor:            auditor{s, rows.pager},
		driverRunner:       driverRunner{s},
		logAdapter:         logAdapter{s},
		feedAdapter:        feedAdapter{s},
		lockAdapter:        lockAdapter{s},
		suiteProvider:      suiteProvider{s},
	}
}

// readingAdapter is an adapter for a service that can read one key.
type readingAdapter struct{ *adapter }

var _ cluster.RowReader = readingAdapter{}

// withCapabilities returns the adapter with the methods that the service supports.
func withCapabilities(a *adapter) cluster.System {
	switch {
	case a.hasQueues && a.log == nil:
		return queueAdapter{&clientAdapter{adapter: a}}
	case a.driver != nil:
		return &clientAdapter{adapter: a}
	case a.requests.swap != nil:
		return swappingAdapter{readingAdapter{a}}
	case a.requests.read != nil:
		return readingAdapter{a}
	}
	return a
}
