package describe

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"chaosctl/cluster"
	"chaosctl/describe/internal/client"
	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/jq"
)

var _ cluster.Log = (*adapter)(nil)

// logAdapter produces and consumes the records of a log.
type logAdapter struct{ *session }

// LogSettings implements cluster.Log.
func (a logAdapter) LogSettings() cluster.LogSettings {
	s := cmp.Or(a.log, &logSection{})
	return cluster.LogSettings{Partitions: s.Partitions, Groups: s.Groups, Redelivery: a.redelivery}
}

func (a logAdapter) logVariables(n cluster.NodeConfig, log string) expand.Variables {
	v := a.variables(n)
	v.Queue = log
	return v
}

// DeclareLog implements cluster.Log.
func (a logAdapter) DeclareLog(ctx context.Context, n cluster.NodeConfig, log string) cluster.WriteResult {
	switch s := a.log; {
	case s.usesClient():
		return a.program.DeclareLog(ctx, n.Index, log, s.Partitions)
	case a.requests.declare != nil:
		return a.change(ctx, a.requests.declare, a.logVariables(n, log), nil)
	}
	return cluster.WriteResult{Outcome: cluster.Acknowledged}
}

// Produce implements cluster.Log.
func (a logAdapter) Produce(ctx context.Context, n cluster.NodeConfig, log string, partition int, message string, sent func()) (offset int64, result cluster.WriteResult) {
	a.ledger.record("enqueue", log, message, func() cluster.WriteResult {
		if a.log.usesClient() {
			offset, result = a.program.Produce(ctx, n.Index, log, partition, message, sent)
			return result
		}
		v := a.logVariables(n, log)
		v.Partition = partition
		v.Value = message
		offset, result = a.produce(ctx, v, sent)
		return result
	})
	return offset, result
}

func (a logAdapter) produce(ctx context.Context, v expand.Variables, sent func()) (int64, cluster.WriteResult) {
	program := a.requests.produce.Spec().Result
	got := a.exchange(ctx, a.requests.produce, v, sent)
	result := got.Result
	if result.Outcome != cluster.Acknowledged || program == "" {
		return cluster.NoOffset, result
	}
	text, err := got.Value(ctx)
	offset, isNumber := wholeNumber(text)
	if err == nil && !isNumber {
		err = fmt.Errorf("%s finds %.100q: want the offset, a whole number from 0", program, text)
	}
	if err != nil {
		return cluster.NoOffset, cluster.WriteResult{Code: got.Code, Err: fmt.Errorf("queue.produce.result: %w", err)}
	}
	return offset, result
}

// NewConsumer implements cluster.Log.
func (a logAdapter) NewConsumer(log, group string) cluster.Consumer {
	s := a.log
	if !s.usesClient() {
		return describedConsumer{a, log, group, rand.Text()}
	}
	return &client.Consumer{
		Client: a.program, Log: log, Group: group, IsRouted: a.isRouted,
		Decode: func(value json.RawMessage) ([]cluster.Record, error) {
			output, err := jq.Decode(string(value))
			if err != nil {
				return nil, fmt.Errorf("poll: %w", err)
			}
			return recordsOf([]any{output}, s.Partitions)
		},
	}
}

// describedConsumer is a member that sends requests or runs commands. The service knows it by its name.
type describedConsumer struct {
	adapter          logAdapter
	log, group, name string
}

func (c describedConsumer) variables(n cluster.NodeConfig) expand.Variables {
	v := c.adapter.logVariables(n, c.log)
	v.Group = c.group
	v.Consumer = c.name
	return v
}

func (c describedConsumer) Poll(ctx context.Context, n cluster.NodeConfig) ([]cluster.Record, cluster.WriteResult) {
	got := c.adapter.exchange(ctx, c.adapter.requests.poll, c.variables(n), nil)
	result := got.Result
	if result.NotFound {
		return nil, cluster.WriteResult{Outcome: cluster.Acknowledged, Code: got.Code}
	}
	if result.Outcome != cluster.Acknowledged || strings.TrimSpace(got.Text) == "" {
		return nil, result
	}
	outputs, err := got.Values(ctx)
	if err != nil {
		return nil, cluster.WriteResult{Code: got.Code, Err: fmt.Errorf("poll: %w", err)}
	}
	records, err := recordsOf(outputs, c.adapter.log.Partitions)
	if err != nil {
		return nil, cluster.WriteResult{Code: got.Code, Err: err}
	}
	return records, result
}

func (c describedConsumer) Commit(ctx context.Context, n cluster.NodeConfig, partition int, offset int64) cluster.WriteResult {
	v := c.variables(n)
	v.Partition = partition
	v.Offset = int(offset)
	return c.adapter.change(ctx, c.adapter.requests.commit, v, nil)
}

// Close sends nothing: the member stops polling, as a crashed one does.
func (describedConsumer) Close() {}

// recordsOf returns the records in the response to a poll. Each output of the jq program is a record, a list of records, or null.
func recordsOf(outputs []any, partitions int) (records []cluster.Record, _ error) {
	for _, output := range outputs {
		values, isList := output.([]any)
		if _, isRecord := toRecord(output); isRecord || !isList && output != nil {
			values = []any{output}
		}
		for _, value := range values {
			switch r, isRecord := toRecord(value); {
			case !isRecord:
				return nil, fmt.Errorf("poll returned %.200q: want records such as [0, 7, \"text\"], or objects with partition, offset and message", jq.Text(value))
			case r.Partition >= partitions:
				return nil, fmt.Errorf("poll returned a record of partition %d: queue.partitions allows 0 to %d", r.Partition, partitions-1)
			case len(records) == maxRecords:
				return nil, &cluster.LimitError{What: "a poll", Limit: maxRecords, Unit: "records"}
			default:
				records = append(records, r)
			}
		}
	}
	return records, nil
}

func toRecord(value any) (cluster.Record, bool) {
	fields, _ := value.([]any)
	if object, ok := value.(map[string]any); ok {
		fields = []any{object["partition"], object["offset"], object["message"]}
	}
	if len(fields) != 3 {
		return cluster.Record{}, false
	}
	partition, hasPartition := wholeNumber(jq.Text(fields[0]))
	offset, hasOffset := wholeNumber(jq.Text(fields[1]))
	message, hasMessage := fields[2].(string)
	return cluster.Record{Partition: int(partition), Offset: offset, Message: message}, hasPartition && hasOffset && hasMessage
}

func wholeNumber(text string) (int64, bool) {
	number, err := strconv.ParseInt(text, 10, 64)
	return number, err == nil && number >= 0
}
