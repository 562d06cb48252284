package plugin

import (
	"cmp"
	"encoding/json"
	"time"

	"chaosctl/metrics/history"
)

// plainHistory is a history as checkers get it: one object per event. Every field is always there, and no list is null.
type plainHistory struct {
	Nodes       int                   `json:"nodes"`
	Quorum      int                   `json:"quorum"`
	Workload    string                `json:"workload"`
	Family      string                `json:"family"`
	Guarantees  history.Guarantees    `json:"guarantees"`
	Interrupted bool                  `json:"interrupted"`
	Routed      bool                  `json:"routed"`
	Operations  []plainOperation      `json:"operations"`
	Readings    []plainReading        `json:"readings"`
	Faults      []history.FaultWindow `json:"faults"`
	Exits       []plainExit           `json:"exits"`
	Restarts    []plainRestart        `json:"restarts"`
	Values      map[string]string     `json:"values"` // by hash
}

type plainOperation struct {
	Index     int      `json:"index"`
	Client    int      `json:"client"`
	Node      int      `json:"node"`
	Kind      string   `json:"kind"`
	Namespace string   `json:"namespace"`
	Key       string   `json:"key"`
	Hash      string   `json:"hash"`
	Expected  string   `json:"expected"`
	Outcome   string   `json:"outcome"`
	Invoked   *float64 `json:"invoked_ms"`
	Returned  *float64 `json:"returned_ms"`
	Code      int      `json:"code"`
	Error     string   `json:"error"`
	Data      any      `json:"data"`
	Routed    bool     `json:"routed"`
	Version   int64    `json:"version,omitempty"`
}

type plainReading struct {
	Node      int           `json:"node"`
	Stage     history.Stage `json:"stage"`
	Namespace string        `json:"namespace"`
	Began     *float64      `json:"began_ms"`
	Ended     *float64      `json:"ended_ms"`
	Rows      []plainRow    `json:"rows"`
	Error     string        `json:"error"`
	Routed    bool          `json:"routed"`
}

type plainRow struct {
	Key     string `json:"key"`
	ID      string `json:"id"`
	Hash    string `json:"hash"`
	Version int64  `json:"version,omitempty"`
}

type plainExit struct {
	Node     int      `json:"node"`
	At       *float64 `json:"at_ms"`
	Expected bool     `json:"expected"`
	Status   string   `json:"status"`
}

type plainRestart struct {
	Node    int      `json:"node"`
	Started *float64 `json:"started_ms"`
	Ready   *float64 `json:"ready_ms"`
	Error   string   `json:"error"`
}

func newPlainHistory(h *history.History) *plainHistory {
	e := h.Expectations
	p := &plainHistory{
		Nodes: e.Nodes, Quorum: e.Quorum, Workload: e.Workload, Family: e.WorkloadFamily(), Guarantees: e.Guarantees, Interrupted: h.Interrupted,
		Routed: e.Routed, Values: h.ValuesByHash(), Operations: make([]plainOperation, 0, len(h.Operations)),
		Readings: convert(h.Observations, func(o history.Observation) plainReading {
			rows := convert(o.Rows, func(r history.Row) plainRow { return plainRow(r) })
			return plainReading{o.Node, o.Stage, cmp.Or(o.Namespace, h.Namespace), milliseconds(o.Began), milliseconds(o.Ended), rows, o.Error, o.Routed}
		}),
		Faults: convert(h.FaultWindows, func(w history.FaultWindow) history.FaultWindow {
			w.Nodes, w.Stopped, w.Isolated = append([]int{}, w.Nodes...), append([]int{}, w.Stopped...), append([]int{}, w.Isolated...)
			if w.Facts == nil {
				w.Facts = map[string]int64{}
			}
			return w
		}),
		Exits: convert(h.Exits, func(e history.Exit) plainExit { return plainExit{e.Node, milliseconds(e.At), e.Expected, e.Status} }),
		Restarts: convert(h.Restarts, func(r history.Restart) plainRestart {
			return plainRestart{r.Node, milliseconds(r.Started), milliseconds(r.Ready), r.Error}
		}),
	}
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Invoked != history.Never {
			p.Operations = append(p.Operations, plainOperation{
				op.Index, op.Process, op.Node, op.Kind.String(), cmp.Or(op.Namespace, h.Namespace), op.Key, op.Hash, op.Expected,
				op.Outcome.String(), milliseconds(op.Invoked), milliseconds(op.Returned), op.Code, op.Error, plainData(op.Data), op.Routed, op.Version,
			})
		}
	}
	return p
}

func plainData(data string) any {
	switch {
	case data == "":
		return nil
	case json.Valid([]byte(data)):
		return json.RawMessage(data)
	}
	return data
}

func milliseconds(d time.Duration) *float64 {
	if d == history.Never {
		return nil
	}
	return new(float64(d) / float64(time.Millisecond))
}

func convert[From, To any](all []From, one func(From) To) []To {
	converted := make([]To, len(all))
	for i := range all {
		converted[i] = one(all[i])
	}
	return converted
}
