package child

import (
	"encoding/json"

	"chaosctl/internal/input/secret"
	"chaosctl/runner/event"
)

// secretsMessage precedes the task of a child that has secrets. They are no part of the task, because tasks are stored and sent to
// workers, and they are not in the environment, because commands inherit it.
type secretsMessage struct {
	Values secret.Values `json:"secret_values"`
}

func sendTask(out *json.Encoder, task any, secrets secret.Values) error {
	if len(secrets) > 0 {
		if err := out.Encode(secretsMessage{secrets}); err != nil {
			return err
		}
	}
	return out.Encode(task)
}

func receiveTask(in *json.Decoder, task any) (secret.Values, error) {
	var first json.RawMessage
	if err := in.Decode(&first); err != nil {
		return nil, err
	}
	var m secretsMessage
	if json.Unmarshal(first, &m) == nil && m.Values != nil {
		return m.Values, in.Decode(task)
	}
	return nil, json.Unmarshal(first, task)
}

// redact keeps the findings of a record. They derive from a redacted history, and must equal those of a later evaluation.
func (p *Parent) redact(e event.Event) event.Event {
	record := e.Record
	e.Record = nil
	if e = secret.Fields(p.Redactor, e); record != nil {
		e.Record = new(*record)
		e.Record.HarnessError = secret.Fields(p.Redactor, record.HarnessError)
	}
	return e
}
