package cluster

import (
	"context"
	"errors"

	"chaosctl/metrics/history"
)

// Feed is a System whose changes clients can watch. Each change has a position of its own, from 1, and later changes have higher ones.
type Feed interface {
	System

	// FeedSettings describes the feed.
	FeedSettings() FeedSettings
	// Watch delivers events from one response or stream. It returns nil if that ends in good order, a *TooOldError if the node has
	// discarded the events, and an error that wraps ErrLeaderOnly or ErrMalformed where those apply.
	Watch(ctx context.Context, n NodeConfig, w Watch) error
	// Position returns the position of the last change, or errors.ErrUnsupported.
	Position(ctx context.Context, n NodeConfig) (int64, error)
}

// FeedSettings describes a Feed.
type FeedSettings struct {
	IsOffered   bool // false for an adapter that has the methods, but whose service has no feed
	HasDeletes  bool
	HasVersions bool // the Version of a WriteResult is the position of its change, or 0
	MayRepeat   bool // it promises only at-least-once delivery
}

// Watch asks for the changes of a namespace.
type Watch struct {
	Namespace string
	After     int64 // the last position that the watcher has
	// Deliver gets each event, with the Key that its Write had. It may be slow. Its error ends the watch, which returns it.
	Deliver func(history.WatchEvent) error
	// Skip gets the position of each change outside the namespace, if the service sends those too.
	Skip func(position int64)
}

// TooOldError says that a node no longer has the events that a watch asked for.
type TooOldError struct {
	ResumeAfter int64 // the node has the events after this position; 0 if it did not say
}

func (*TooOldError) Error() string { return "the position is too old" }

// ErrLeaderOnly marks the refusal of a node that leaves watches to the leader.
var ErrLeaderOnly = errors.New("only the leader serves watches")

// ErrMalformed marks a response that an adapter cannot understand. It ends the campaign, because the adapter may be at fault.
var ErrMalformed = errors.New("malformed response")
