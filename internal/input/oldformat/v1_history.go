package oldformat

import (
	"encoding/json"
	"fmt"
	"net/http"
	"time"
)

// decodeV1Header returns nil for the headers of other formats.
func decodeV1Header(line []byte) object {
	if o := decode(line, `"question"`); has(o, "question") && !has(o, "expectations") {
		return o
	}
	return nil
}

func convertHistoryHeader(line []byte) []byte {
	o := decodeV1Header(line)
	if o == nil {
		return line
	}
	names{
		"facts": "info", "question": "expectations", "others": "other_namespaces", "windows": "fault_windows", "panics": "crash_lines",
	}.renameKeys(o)
	if expectations := child(o, "expectations"); expectations != nil {
		convertGuarantees(expectations)
		names{"need_mid_write": "require_mid_write", "need_inside": "min_contained", "need_overlap": "min_overlapping"}.renameKeys(expectations)
	}
	faultNames().renameValues("fault", child(o, "info"))
	stageNames().renameValues("name", children(o, "stages")...)
	names{"ours": "expected"}.renameKeys(children(o, "exits")...)
	for _, w := range children(o, "fault_windows") {
		names{"why": "reason"}.renameKeys(w)
		for old, present := range (names{
			"asked": "planned_ms", "began": "inject_started_ms", "active": "active_from_ms", "heal_began": "heal_started_ms", "healed": "healed_ms",
		}) {
			w[present] = milliseconds(w[old])
			delete(w, old)
		}
	}
	usage := children(child(o, "info"), "nodes")
	for _, u := range usage {
		u["at_ms"] = milliseconds(stage(o, "load")["ended"])
	}
	o["usage"] = usage
	// The history has only the end of a restart. It began with its stage, because a cycle killed at most one node.
	for _, r := range children(o, "rejoins") {
		r["started"], r["ready"], r["rejoined"] = stage(o, "restart")["began"], r["at"], r["at"]
	}
	names{"rejoins": "restarts"}.renameKeys(o)
	return encode(o)
}

func stage(header object, name string) object {
	for _, s := range children(header, "stages") {
		if s["name"] == name {
			return s
		}
	}
	return nil
}

// integer returns -1 for everything but a whole number. As a time, that means never.
func integer(value any) int64 {
	number, _ := value.(json.Number)
	n, err := number.Int64()
	if err != nil {
		return -1
	}
	return n
}

// milliseconds converts nanoseconds without rounding, and never to null.
func milliseconds(nanoseconds any) any {
	d := time.Duration(integer(nanoseconds))
	if d < 0 {
		return nil
	}
	return json.Number(fmt.Sprintf("%d.%06d", d.Milliseconds(), (d % time.Millisecond).Nanoseconds()))
}

// ChunkMigration returns the migration for the lines after a header, or nil if they need none.
func ChunkMigration(header []byte) func(line []byte) ([]byte, error) {
	if decodeV1Header(header) == nil {
		return nil
	}
	return convertChunk
}

func convertChunk(line []byte) ([]byte, error) {
	var chunk map[string]json.RawMessage // columns are long, and stay as they are
	if err := json.Unmarshal(line, &chunk); err != nil {
		return nil, err
	}
	if texts, found := chunk["text"]; found {
		chunk["texts"] = texts
		delete(chunk, "text")
	}
	var operations map[string]json.RawMessage
	if text, found := chunk["operations"]; found {
		if err := json.Unmarshal(text, &operations); err != nil {
			return nil, err
		}
	}
	if text, found := operations["code"]; found {
		var codes []int64
		if err := json.Unmarshal(text, &codes); err != nil {
			return nil, err
		}
		operations["quorum_not_met"] = encode(quorumNotMet(codes))
		chunk["operations"] = encode(operations)
	}
	return encode(chunk), nil
}

// quorumNotMet derives a column from that of the status codes. Both hold the difference from each value to the next.
func quorumNotMet(codes []int64) []int64 {
	column := make([]int64, len(codes))
	var code, previous int64
	for i, difference := range codes {
		value := int64(0)
		if code += difference; code == http.StatusServiceUnavailable {
			value = 1
		}
		column[i], previous = value-previous, value
	}
	return column
}
