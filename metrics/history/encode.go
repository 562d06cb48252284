package history

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"hash/maphash"
	"io"
	"slices"
	"unicode/utf8"

	"chaosctl/internal/input/storedfile"
	"chaosctl/internal/stdlib/buildinfo"
)

// chunkSize is the largest number of operations or observations in a chunk.
const chunkSize = 4096

// Encode writes a history as compressed JSON lines. Decode returns an equal history, except that empty
// lists become nil, wall-clock times become UTC, and invalid UTF-8 is preserved only in operations and
// rows. Equal histories give equal bytes.
func Encode(w io.Writer, info CycleInfo, h *History) error {
	zip, err := gzip.NewWriterLevel(w, gzip.BestSpeed)
	if err != nil {
		return fmt.Errorf("compress a history: %w", err)
	}
	e := &encoder{
		out:   json.NewEncoder(zip),
		texts: map[string]int64{"": 0},
		rows:  map[Row]int64{},
		lists: map[uint64][]numberedList{},
		seed:  maphash.MakeSeed(),
	}
	e.out.SetEscapeHTML(false)
	if err := e.history(info, h); err != nil {
		return fmt.Errorf("write a history: %w", err)
	}
	if err := zip.Close(); err != nil {
		return fmt.Errorf("finish a history: %w", err)
	}
	return nil
}

// encoder numbers distinct texts, rows and lists of rows, and collects the next chunk.
type encoder struct {
	out       *json.Encoder
	texts     map[string]int64
	rows      map[Row]int64
	lists     map[uint64][]numberedList // by hash of the runs
	listCount int64
	seed      maphash.Seed
	chunk     fileChunk
	newRows   []Row // first used in this chunk
}

type numberedList struct {
	runs   []int64
	number int64
}

func (e *encoder) history(info CycleInfo, h *History) error {
	info.StartedAt = info.StartedAt.UTC()
	err := e.out.Encode(fileHeader{
		fileFormat: fileFormat{schema, storedfile.Format, buildinfo.Writer()},
		Info:       info, History: *h, Operations: len(h.Operations), Observations: len(h.Observations),
	})
	if err != nil {
		return err
	}
	for operations := range slices.Chunk(h.Operations, chunkSize) {
		e.chunk.Operations = e.operations(operations)
		if err := e.flush(); err != nil {
			return err
		}
	}
	for from := 0; from < len(h.Observations); {
		to, rows := from, 0
		for to < len(h.Observations) && to-from < chunkSize && rows < chunkSize { // at most one long list per chunk
			rows += len(h.Observations[to].Rows)
			to++
		}
		e.chunk.Observations = e.observations(h.Observations[from:to])
		if err := e.flush(); err != nil {
			return err
		}
		from = to
	}
	return nil
}

func (e *encoder) flush() error {
	if n, rows := len(e.newRows), e.newRows; n > 0 {
		e.chunk.Rows = &rowColumns{
			N:       n,
			Key:     newColumn(n, func(i int) int64 { return e.text(rows[i].Key) }),
			ID:      newColumn(n, func(i int) int64 { return e.text(rows[i].ID) }),
			Hash:    newColumn(n, func(i int) int64 { return e.text(rows[i].Hash) }),
			Version: newColumn(n, func(i int) int64 { return rows[i].Version }),
		}
	}
	err := e.out.Encode(e.chunk)
	e.chunk, e.newRows = fileChunk{}, nil
	return err
}

// text returns the number of a text.
func (e *encoder) text(s string) int64 {
	if number, known := e.texts[s]; known {
		return number
	}
	number := int64(len(e.texts))
	e.texts[s] = number
	if !utf8.ValidString(s) {
		if e.chunk.RawTexts == nil {
			e.chunk.RawTexts = map[int][]byte{}
		}
		e.chunk.RawTexts[len(e.chunk.Texts)], s = []byte(s), ""
	}
	e.chunk.Texts = append(e.chunk.Texts, s)
	return number
}

// list returns the number of a list of rows. A list is stored as runs of consecutive row numbers, two
// integers each: the distance from the end of the previous run, and the length.
func (e *encoder) list(rows []Row) int64 {
	if len(rows) == 0 {
		return 0
	}
	var runs []int64
	next := int64(0)
	for _, r := range rows {
		number, known := e.rows[r]
		if !known {
			number = int64(len(e.rows))
			e.rows[r] = number
			e.newRows = append(e.newRows, r)
		}
		if number == next && len(runs) > 0 {
			runs[len(runs)-1]++
		} else {
			runs = append(runs, number-next, 1)
		}
		next = number + 1
	}
	var hash maphash.Hash
	hash.SetSeed(e.seed)
	for _, n := range runs {
		maphash.WriteComparable(&hash, n)
	}
	sum := hash.Sum64()
	for _, l := range e.lists[sum] {
		if slices.Equal(l.runs, runs) {
			return l.number
		}
	}
	e.listCount++
	e.lists[sum] = append(e.lists[sum], numberedList{runs, e.listCount})
	e.chunk.Lists = append(e.chunk.Lists, runs)
	return e.listCount
}

func (e *encoder) operations(ops []Operation) *operationColumns {
	n := len(ops)
	return &operationColumns{
		N:            n,
		Index:        newColumn(n, func(i int) int64 { return int64(ops[i].Index) }),
		Process:      newColumn(n, func(i int) int64 { return int64(ops[i].Process) }),
		Node:         newColumn(n, func(i int) int64 { return int64(ops[i].Node) }),
		Kind:         newColumn(n, func(i int) int64 { return int64(ops[i].Kind) }),
		Namespace:    newColumn(n, func(i int) int64 { return e.text(ops[i].Namespace) }),
		Key:          newColumn(n, func(i int) int64 { return e.text(ops[i].Key) }),
		Hash:         newColumn(n, func(i int) int64 { return e.text(ops[i].Hash) }),
		Expected:     newColumn(n, func(i int) int64 { return e.text(ops[i].Expected) }),
		Scheduled:    newColumn(n, func(i int) int64 { return int64(ops[i].Scheduled) }),
		Invoked:      newColumn(n, func(i int) int64 { return int64(ops[i].Invoked) }),
		Sent:         newColumn(n, func(i int) int64 { return int64(ops[i].Sent - ops[i].Invoked) }),
		Returned:     newColumn(n, func(i int) int64 { return int64(ops[i].Returned - ops[i].Invoked) }),
		Outcome:      newColumn(n, func(i int) int64 { return int64(ops[i].Outcome) }),
		QuorumNotMet: newColumn(n, func(i int) int64 { return boolToInt(ops[i].QuorumNotMet) }),
		NotFound:     newColumn(n, func(i int) int64 { return boolToInt(ops[i].NotFound) }),
		Mismatch:     newColumn(n, func(i int) int64 { return boolToInt(ops[i].Mismatch) }),
		Code:         newColumn(n, func(i int) int64 { return int64(ops[i].Code) }),
		ID:           newColumn(n, func(i int) int64 { return e.text(ops[i].ID) }),
		Acks:         newColumn(n, func(i int) int64 { return int64(ops[i].Acks) }),
		Error:        newColumn(n, func(i int) int64 { return e.text(ops[i].Error) }),
		Probe:        newColumn(n, func(i int) int64 { return boolToInt(ops[i].Probe) }),
		Data:         newColumn(n, func(i int) int64 { return e.text(ops[i].Data) }),
		Routed:       newColumn(n, func(i int) int64 { return boolToInt(ops[i].Routed) }),
		Version:      newColumn(n, func(i int) int64 { return ops[i].Version }),
	}
}

func (e *encoder) observations(all []Observation) *observationColumns {
	n := len(all)
	return &observationColumns{
		N:         n,
		Node:      newColumn(n, func(i int) int64 { return int64(all[i].Node) }),
		Stage:     newColumn(n, func(i int) int64 { return e.text(string(all[i].Stage)) }),
		Namespace: newColumn(n, func(i int) int64 { return e.text(all[i].Namespace) }),
		Began:     newColumn(n, func(i int) int64 { return int64(all[i].Began) }),
		Ended:     newColumn(n, func(i int) int64 { return int64(all[i].Ended - all[i].Began) }),
		List:      newColumn(n, func(i int) int64 { return e.list(all[i].Rows) }),
		Pages:     newColumn(n, func(i int) int64 { return int64(all[i].Pages) }),
		PageSize:  newColumn(n, func(i int) int64 { return int64(all[i].PageSize) }),
		Error:     newColumn(n, func(i int) int64 { return e.text(all[i].Error) }),
		Routed:    newColumn(n, func(i int) int64 { return boolToInt(all[i].Routed) }),
	}
}
