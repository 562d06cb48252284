// Package exchange carries the requests of a description and their responses to a caller that shows them, past adapters that return
// only an outcome.
package exchange

import (
	"context"
	"slices"
	"strings"
	"sync"
)

// Exchange is a request with its response.
type Exchange struct {
	Path     string // of the request in its description, such as operations.order
	Request  string
	Response string
	IsOK     bool
}

// Log keeps the last exchange of each request, and the last one that failed.
type Log struct {
	mu   sync.Mutex
	last []Exchange // in the order of time
}

type key struct{}

// Watch returns a context whose requests go to a new log.
func Watch(ctx context.Context) (context.Context, *Log) {
	log := &Log{}
	return context.WithValue(ctx, key{}, log), log
}

// Observe calls describe only if someone watches. A request that its caller has cancelled says nothing about the service.
func Observe(ctx context.Context, describe func() Exchange) {
	log, isWatched := ctx.Value(key{}).(*Log)
	if !isWatched || context.Cause(ctx) == context.Canceled { //nolint:errorlint // a cause that wraps it has more to say
		return
	}
	e := describe()
	log.mu.Lock()
	defer log.mu.Unlock()
	log.last = append(slices.DeleteFunc(log.last, func(other Exchange) bool { return other.Path == e.Path && other.IsOK == e.IsOK }), e)
}

// Find returns the last failed exchange at or below the first of some paths that has any exchange, or else its last one.
func (l *Log) Find(paths ...string) (found Exchange) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, path := range paths {
		for _, e := range l.last {
			isBelow := strings.HasPrefix(e.Path+".", path+".")
			if isBelow && (found.Path == "" || found.IsOK || !e.IsOK) {
				found = e
			}
		}
		if found.Path != "" {
			break
		}
	}
	return found
}
