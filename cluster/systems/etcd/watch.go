package etcd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"chaosctl/cluster"
	"chaosctl/cluster/httpclient"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/stream"
	"chaosctl/metrics/history"
)

// feed is the part of an Adapter that watches keys.
type feed struct{ adapter *Adapter }

var _ cluster.Feed = (*Adapter)(nil)

// FeedSettings implements cluster.Feed. Positions are revisions.
func (feed) FeedSettings() cluster.FeedSettings {
	return cluster.FeedSettings{IsOffered: true, HasDeletes: true, HasVersions: true}
}

// Position implements cluster.Feed.
func (s feed) Position(ctx context.Context, n cluster.NodeConfig) (int64, error) {
	current, err := s.adapter.status(ctx, n)
	return current.Header.Revision, err
}

// Watch implements cluster.Feed. It asks for a progress mark at once, while the watch may still be catching up, and for regular ones.
func (s feed) Watch(ctx context.Context, n cluster.NodeConfig, w cluster.Watch) error {
	create, err := json.Marshal(map[string]any{
		"key": []byte(fullKey(w.Namespace, "")), "range_end": append([]byte(w.Namespace), separator+1),
		"start_revision": w.After + 1, "progress_notify": true,
	})
	if err != nil {
		return err
	}
	answer, err := s.adapter.client.Do(ctx, httpclient.Request{
		Method: http.MethodPost, URL: url(n.Address(), clientPort) + "/v3/watch", MaxAnswer: bounded.MaxAnswer, IsRead: true,
		Body: fmt.Appendf(nil, `{"create_request":%s}{"progress_request":{}}`, create),
		Stream: func(_ int, _ http.Header, body io.Reader) error {
			return stream.JSON(body, (&watchStream{Watch: w}).deliver)
		},
	})
	switch {
	case errors.Is(err, stream.ErrSyntax):
		return fmt.Errorf("%w: %w", cluster.ErrMalformed, err)
	case err == nil && answer.Code != http.StatusOK:
		return fmt.Errorf("status %d: %s", answer.Code, httpclient.Message(answer.Body))
	}
	return err
}

type watchResponse struct {
	Header            header
	Created, Canceled bool
	CompactRevision   int64 `json:"compact_revision,string"`
	Events            []struct {
		Type string
		KV   struct {
			pair
			Revision int64 `json:"mod_revision,string"`
		}
	}
}

// watchStream reads the messages of one watch.
type watchStream struct {
	cluster.Watch
	isCreated bool // a progress mark is for the whole stream, and says nothing about a watch that etcd has not confirmed yet
}

// deliver passes on the events of one message.
func (w *watchStream) deliver(message []byte) error {
	var envelope struct{ Result *watchResponse }
	if err := bounded.DecodeJSON(message, &envelope); err != nil {
		return fmt.Errorf("%w: %w", cluster.ErrMalformed, err)
	}
	r := envelope.Result
	switch {
	case r != nil && r.CompactRevision > 0: // a watch may start at that revision
		return &cluster.TooOldError{ResumeAfter: r.CompactRevision - 1}
	case r == nil || r.Canceled:
		return fmt.Errorf("the watch has ended: %s", httpclient.Message(message))
	case r.Created:
		w.isCreated = true
	case len(r.Events) == 0 && w.isCreated:
		return w.Deliver(history.WatchEvent{Position: r.Header.Revision})
	}
	for _, e := range r.Events {
		key := strings.TrimPrefix(string(e.KV.Key), fullKey(w.Namespace, ""))
		if err := w.Deliver(history.WatchEvent{Position: e.KV.Revision, Key: key, Value: string(e.KV.Value), Deleted: e.Type == "DELETE"}); err != nil {
			return err
		}
	}
	return nil
}
