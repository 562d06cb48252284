package describe

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"chaosctl/cluster"
	"chaosctl/describe/internal/jq"
	"chaosctl/describe/internal/request"
	"chaosctl/internal/input/stream"
	"chaosctl/metrics/history"
)

// watchSection describes the feed of the changes that write and delete make.
type watchSection struct {
	Events   *Operation `yaml:"events"`
	Position *Operation `yaml:"position"`
	Delivery string     `yaml:"delivery"`
}

// completeWatch sets the defaults of the section, and finds its mistakes.
func completeWatch(d *Definition, m *mistakes) {
	s := d.Watch
	if s == nil {
		return
	}
	if s.Events == nil && d.Client != nil {
		s.Events = &Operation{Method: "watch", Args: []string{"{{.Prefix}}", "{{.Position}}"}}
	}
	if s.Events == nil {
		m.add("watch.events", "it is missing: it asks for the changes after {{.Position}}")
	}
	if d.Write == nil && d.Client == nil {
		m.add("watch", "it needs write, which makes the changes")
	}
	if s.Delivery != "" && s.Delivery != atLeastOnce && s.Delivery != exactlyOnce {
		m.add("watch.delivery", "%q must be %s or %s", s.Delivery, exactlyOnce, atLeastOnce)
	}
}

// feedAdapter watches the changes of a service.
type feedAdapter struct{ *session }

var _ cluster.Feed = (*adapter)(nil)

// FeedSettings implements cluster.Feed.
func (a feedAdapter) FeedSettings() cluster.FeedSettings {
	return cluster.FeedSettings{IsOffered: a.requests.events != nil, HasDeletes: !a.Facts().LacksDelete, MayRepeat: a.mayRepeatEvents}
}

// Position implements cluster.Feed.
func (a feedAdapter) Position(ctx context.Context, n cluster.NodeConfig) (int64, error) {
	if a.requests.position == nil {
		return 0, errors.ErrUnsupported
	}
	text, err := a.exchange(ctx, a.requests.position, a.variables(n), nil).Value(ctx)
	position, isNumber := wholeNumber(text)
	if err == nil && !isNumber {
		err = fmt.Errorf("%w: watch.position must find a whole number, not %.100q", cluster.ErrMalformed, text)
	}
	return position, err
}

// Watch implements cluster.Feed. An HTTP request has no timeout unless it states one, because a stream has no end.
func (a feedAdapter) Watch(ctx context.Context, n cluster.NodeConfig, w cluster.Watch) error {
	r := a.requests.events
	call := request.Call{Variables: a.variables(n), Each: func(message request.Response) error { return a.deliver(ctx, message, w) }}
	call.Variables.Prefix = w.Namespace + separator
	call.Variables.Position = int(w.After)
	if r.Spec().Command != "" { // its output is read only after its end
		call.Timeout = a.timeout
	}
	return watchError(a.do(ctx, r, call))
}

func watchError(got request.Response) error {
	err := got.Err()
	switch {
	case got.Result.Mismatch:
		return &cluster.TooOldError{}
	case got.Result.NotLeader:
		return fmt.Errorf("%w: %w", cluster.ErrLeaderOnly, err)
	case errors.Is(err, stream.ErrSyntax), stream.IsWrongEncoding(err):
		return malformedEvents(err)
	}
	return err
}

func malformedEvents(err error) error {
	return fmt.Errorf("%w to watch.events: %w", cluster.ErrMalformed, err)
}

// deliver passes on the events of one message. An array stands for its elements.
func (a feedAdapter) deliver(ctx context.Context, message request.Response, w cluster.Watch) error {
	if !message.IsOK() {
		return watchError(message)
	}
	outputs, err := message.Values(ctx)
	if err != nil {
		return malformedEvents(err)
	}
	for _, output := range outputs {
		elements, isArray := output.([]any)
		if !isArray {
			elements = []any{output}
		}
		for _, element := range elements {
			if err := a.deliverEvent(element, message, w); err != nil {
				return err
			}
		}
	}
	return nil
}

func (a feedAdapter) deliverEvent(output any, message request.Response, w cluster.Watch) error {
	fields, _ := output.(map[string]any)
	position, hasPosition := wholeNumber(jq.Text(fields["position"]))
	key, hasKey := fields["key"].(string)
	isChange := fields["key"] != nil || fields["value"] != nil || !jq.IsFalse(fields["deleted"])
	switch {
	case !jq.IsFalse(fields["too_old"]):
		return &cluster.TooOldError{ResumeAfter: position}
	case !hasPosition || isChange && (!hasKey || key == "" || position == 0):
		return malformedEvents(fmt.Errorf("found %.100s in the message %.200q, but an event needs a key and a whole position from 1; "+
			"let result drop other messages with select", jq.Encode(output), message.Text))
	case !isChange:
		return w.Deliver(history.WatchEvent{Position: position})
	}
	name, isInNamespace := strings.CutPrefix(key, w.Namespace+separator)
	if !isInNamespace && !a.requests.events.Uses("Prefix") {
		w.Skip(position)
		return nil
	}
	if !jq.IsFalse(fields["deleted"]) || fields["value"] == nil {
		return w.Deliver(history.WatchEvent{Position: position, Key: name, Deleted: true})
	}
	return w.Deliver(history.WatchEvent{Position: position, Key: name, Value: jq.Text(fields["value"])})
}
