package custom

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"chaosctl/cluster"
	"chaosctl/cluster/custom/internal/client"
)

var _ cluster.Log = (*adapter)(nil)

// LogSettings implements cluster.Log.
func (a *adapter) LogSettings() cluster.LogSettings {
	s := cmp.Or(a.service.Queue, &logSection{})
	return cluster.LogSettings{Partitions: s.Partitions, Groups: s.Groups, Redelivery: cmp.Or(a.service.Guarantees.Redelivery, defaultRedelivery)}
}

func (a *adapter) logVariables(n cluster.NodeConfig, log string) variables {
	v := a.service.variables(n)
	v.Queue = log
	return v
}

// DeclareLog implements cluster.Log.
func (a *adapter) DeclareLog(ctx context.Context, n cluster.NodeConfig, log string) cluster.WriteResult {
	switch s := a.service.Queue; {
	case s.usesClient():
		return a.program.DeclareLog(ctx, n.Index, log, s.Partitions)
	case s.Declare != nil:
		return a.change(ctx, s.Declare, a.logVariables(n, log), nil)
	}
	return cluster.WriteResult{Outcome: cluster.Acknowledged}
}

// Produce implements cluster.Log.
func (a *adapter) Produce(ctx context.Context, n cluster.NodeConfig, log string, partition int, message string, sent func()) (offset int64, result cluster.WriteResult) {
	a.ledger.record("enqueue", log, message, func() cluster.WriteResult {
		if a.service.Queue.usesClient() {
			offset, result = a.program.Produce(ctx, n.Index, log, partition, message, sent)
			return result
		}
		v := a.logVariables(n, log)
		v.Partition, v.Value = partition, message
		offset, result = a.produce(ctx, v, sent)
		return result
	})
	return offset, result
}

func (a *adapter) produce(ctx context.Context, v variables, sent func()) (int64, cluster.WriteResult) {
	o := a.service.Queue.Produce
	got, result := a.exchange(ctx, o, v, a.timeout, sent)
	if result.Outcome != cluster.Acknowledged || o.Result == "" {
		return cluster.NoOffset, result
	}
	text, err := o.value(got)
	offset, isNumber := wholeNumber(text)
	if err == nil && !isNumber {
		err = fmt.Errorf("%s finds %.100q: want the offset, a whole number from 0", o.Result, text)
	}
	if err != nil {
		return cluster.NoOffset, cluster.WriteResult{Code: got.code, Err: fmt.Errorf("queue.produce.result: %w", err)}
	}
	return offset, result
}

// NewConsumer implements cluster.Log.
func (a *adapter) NewConsumer(log, group string) cluster.Consumer {
	s := a.service.Queue
	if !s.usesClient() {
		return describedConsumer{a, log, group, rand.Text()}
	}
	return &client.Consumer{
		Client: a.program, Log: log, Group: group, IsRouted: a.service.routing == driverRouting,
		Decode: func(value json.RawMessage) ([]cluster.Record, error) { return s.findRecords(".", string(value)) },
	}
}

// describedConsumer is a member that sends requests or runs commands. The service knows it by its name.
type describedConsumer struct {
	adapter          *adapter
	log, group, name string
}

func (c describedConsumer) variables(n cluster.NodeConfig) variables {
	v := c.adapter.logVariables(n, c.log)
	v.Group, v.Consumer = c.group, c.name
	return v
}

func (c describedConsumer) Poll(ctx context.Context, n cluster.NodeConfig) ([]cluster.Record, cluster.WriteResult) {
	s := c.adapter.service.Queue
	got, result := c.adapter.exchange(ctx, s.Poll, c.variables(n), c.adapter.timeout, nil)
	if result.NotFound {
		return nil, cluster.WriteResult{Outcome: cluster.Acknowledged, Code: got.code}
	}
	if result.Outcome != cluster.Acknowledged || strings.TrimSpace(got.text) == "" {
		return nil, result
	}
	records, err := s.findRecords(cmp.Or(s.Poll.Result, "."), got.text)
	if err != nil {
		return nil, cluster.WriteResult{Code: got.code, Err: err}
	}
	return records, result
}

func (c describedConsumer) Commit(ctx context.Context, n cluster.NodeConfig, partition int, offset int64) cluster.WriteResult {
	v := c.variables(n)
	v.Partition, v.Offset = partition, int(offset)
	return c.adapter.change(ctx, c.adapter.service.Queue.Commit, v, nil)
}

// Close sends nothing: the member stops polling, as a crashed one does.
func (describedConsumer) Close() {}

// findRecords returns the records in the response to a poll. Each output of the jq program is a record, a list of records, or null.
func (s *logSection) findRecords(program, response string) (records []cluster.Record, _ error) {
	outputs, err := find(program, answer{text: response})
	if err != nil {
		return nil, fmt.Errorf("poll: %w", err)
	}
	for _, output := range outputs {
		values, isList := output.([]any)
		if _, isRecord := toRecord(output); isRecord || !isList && output != nil {
			values = []any{output}
		}
		for _, value := range values {
			switch r, isRecord := toRecord(value); {
			case !isRecord:
				return nil, fmt.Errorf("poll returned %.200q: want records such as [0, 7, \"text\"], or objects with partition, offset and message", toText(value))
			case r.Partition >= s.Partitions:
				return nil, fmt.Errorf("poll returned a record of partition %d: queue.partitions allows 0 to %d", r.Partition, s.Partitions-1)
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
	partition, hasPartition := wholeNumber(toText(fields[0]))
	offset, hasOffset := wholeNumber(toText(fields[1]))
	message, hasMessage := fields[2].(string)
	return cluster.Record{Partition: int(partition), Offset: offset, Message: message}, hasPartition && hasOffset && hasMessage
}

func wholeNumber(text string) (int64, bool) {
	number, err := strconv.ParseInt(text, 10, 64)
	return number, err == nil && number >= 0
}
