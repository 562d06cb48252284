package history

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"chaosctl/internal/input/bounded"

	"github.com/klauspost/compress/gzip"
)

// maxLine bounds a line after decompression. The longest line has the rows of a node, with about 100 bytes for each.
const maxLine = 120 << 20

// Decode reads a history that Encode wrote. Observations with equal rows share them, so callers must not
// change rows in place. Errors wrap ErrTruncated, ErrSchema, ErrCorrupt or the error of r.
func Decode(r io.Reader) (CycleInfo, History, error) {
	info, h, err := decode(r)
	if err != nil {
		return CycleInfo{}, History{}, fmt.Errorf("read a history: %w", err)
	}
	return info, h, nil
}

func decode(r io.Reader) (CycleInfo, History, error) {
	input := &inputReader{Reader: r}
	text, err := decompress(input)
	if err != nil {
		return CycleInfo{}, History{}, input.classify(err)
	}
	line := &bounded.Reader{In: text, What: "a line", Limit: maxLine}
	lines := &lineReader{input: input, lines: json.NewDecoder(line)}
	header, err := lines.header()
	if err != nil {
		return CycleInfo{}, History{}, err
	}
	d := &decoder{header: header, texts: []string{""}, lists: [][]Row{nil}, history: header.History}
	for {
		var chunk fileChunk
		line.Reset()
		err := lines.chunk(&chunk)
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil {
			err = d.add(chunk)
		}
		if err != nil {
			return CycleInfo{}, History{}, input.classify(err)
		}
	}
	if ops, observations := len(d.history.Operations), len(d.history.Observations); ops != header.Operations || observations != header.Observations {
		return CycleInfo{}, History{}, fmt.Errorf("%w: it has %d of %d operations and %d of %d observations",
			ErrTruncated, ops, header.Operations, observations, header.Observations)
	}
	return header.Info, d.history, nil
}

func decompress(input *inputReader) (io.Reader, error) { return gzip.NewReader(bufio.NewReader(input)) }

// inputReader remembers a read error, to distinguish it from damaged input.
type inputReader struct {
	io.Reader
	err error
}

func (r *inputReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		r.err = err
	}
	return n, err
}

// classify wraps an error of the decompressor or the JSON decoder.
func (r *inputReader) classify(err error) error {
	switch {
	case r.err != nil:
		return r.err
	case errors.Is(err, ErrCorrupt):
		return err
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("%w: %w", ErrTruncated, err)
	}
	return fmt.Errorf("%w: %w", ErrCorrupt, err)
}

func corrupt(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrCorrupt, fmt.Sprintf(format, args...))
}

// decoder holds the texts, rows and lists of all chunks read so far.
type decoder struct {
	header  fileHeader
	history History
	texts   []string
	rows    []Row
	lists   [][]Row
	err     error // a number was out of range
}

func (d *decoder) add(chunk fileChunk) error {
	for i, raw := range chunk.RawTexts {
		if i < 0 || i >= len(chunk.Texts) {
			return corrupt("raw text %d of %d", i, len(chunk.Texts))
		}
		chunk.Texts[i] = string(raw)
	}
	d.texts = append(d.texts, chunk.Texts...)
	d.addRows(chunk.Rows)
	for _, runs := range chunk.Lists {
		if err := d.addList(runs); err != nil {
			return err
		}
	}
	d.addOperations(chunk.Operations)
	d.addObservations(chunk.Observations)
	return d.err
}

// text reads the number of a text and returns the text.
func (d *decoder) text(r *columnReader) string { return d.texts[d.below(len(d.texts), r, "text")] }

// below reads a number from 0 to limit-1. An invalid number is an error and becomes 0.
func (d *decoder) below(limit int, r *columnReader, what string) int {
	number := r.next()
	if number < 0 || number >= int64(limit) {
		d.err = corrupt("%s %d of %d", what, number, limit)
		return 0
	}
	return int(number)
}

// checkCount rejects counts that a chunk cannot have, so that a damaged file does not allocate memory for
// them.
func (d *decoder) checkCount(n, limit int) bool {
	if n < 0 || n > limit {
		d.err = corrupt("%d records in a chunk of at most %d", n, limit)
	}
	return d.err == nil
}

func (d *decoder) addRows(c *rowColumns) {
	if c == nil || !d.checkCount(c.N, max(len(c.Key), len(c.ID), len(c.Hash), len(c.Version), 1)) {
		return
	}
	key, id, hash, version := c.Key.reader(), c.ID.reader(), c.Hash.reader(), c.Version.reader()
	for range c.N {
		d.rows = append(d.rows, Row{Key: d.text(key), ID: d.text(id), Hash: d.text(hash), Version: version.next()})
	}
}

// addList decodes the runs that encoder.list writes.
func (d *decoder) addList(runs []int64) error {
	if len(runs)%2 != 0 {
		return corrupt("a list of rows ends in the middle of a run")
	}
	next, total := int64(0), 0
	for i := 0; i < len(runs); i += 2 {
		from, n := next+runs[i], runs[i+1]
		if from < 0 || n < 1 || from > int64(len(d.rows)) || n > int64(len(d.rows))-from {
			return corrupt("a run of %d rows from %d of %d", n, from, len(d.rows))
		}
		next, total = from+n, total+int(n)
	}
	rows := make([]Row, 0, total)
	next = 0
	for i := 0; i < len(runs); i += 2 {
		from := next + runs[i]
		next = from + runs[i+1]
		rows = append(rows, d.rows[from:next]...)
	}
	d.lists = append(d.lists, rows)
	return nil
}

func (d *decoder) addOperations(c *operationColumns) {
	ops := &d.history.Operations
	if c == nil || !d.checkCount(c.N, min(chunkSize, d.header.Operations-len(*ops))) {
		return
	}
	*ops = grow(*ops, c.N, d.header.Operations)
	index, process, node, kind := c.Index.reader(), c.Process.reader(), c.Node.reader(), c.Kind.reader()
	namespace, key, hash, scheduled := c.Namespace.reader(), c.Key.reader(), c.Hash.reader(), c.Scheduled.reader()
	invoked, sent, returned, outcome := c.Invoked.reader(), c.Sent.reader(), c.Returned.reader(), c.Outcome.reader()
	expected, quorumNotMet, notFound, mismatch := c.Expected.reader(), c.QuorumNotMet.reader(), c.NotFound.reader(), c.Mismatch.reader()
	code, id, acks, failure, data := c.Code.reader(), c.ID.reader(), c.Acks.reader(), c.Error.reader(), c.Data.reader()
	probe, routed, version := c.Probe.reader(), c.Routed.reader(), c.Version.reader()
	for range c.N {
		began := time.Duration(invoked.next())
		*ops = append(*ops, Operation{
			Index: int(index.next()), Process: int(process.next()), Node: int(node.next()),
			Kind:      OpKind(d.below(len(kindNames), kind, "kind")),
			Namespace: d.text(namespace), Key: d.text(key), Hash: d.text(hash), Expected: d.text(expected),
			Scheduled: time.Duration(scheduled.next()), Invoked: began,
			Sent: began + time.Duration(sent.next()), Returned: began + time.Duration(returned.next()),
			Outcome:      Outcome(d.below(len(outcomeNames), outcome, "outcome")),
			QuorumNotMet: quorumNotMet.next() == 1, NotFound: notFound.next() == 1, Mismatch: mismatch.next() == 1,
			Code: int(code.next()), ID: d.text(id), Acks: int(acks.next()), Error: d.text(failure), Data: d.text(data),
			Probe: probe.next() == 1, Routed: routed.next() == 1, Version: version.next(),
		})
	}
}

func (d *decoder) addObservations(c *observationColumns) {
	observations := &d.history.Observations
	if c == nil || !d.checkCount(c.N, min(chunkSize, d.header.Observations-len(*observations))) {
		return
	}
	*observations = grow(*observations, c.N, d.header.Observations)
	node, stage, namespace, began, ended := c.Node.reader(), c.Stage.reader(), c.Namespace.reader(), c.Began.reader(), c.Ended.reader()
	list, pages, pageSize, failure, routed := c.List.reader(), c.Pages.reader(), c.PageSize.reader(), c.Error.reader(), c.Routed.reader()
	for range c.N {
		from := time.Duration(began.next())
		rows := d.lists[d.below(len(d.lists), list, "list")]
		*observations = append(*observations, Observation{
			Node: int(node.next()), Stage: Stage(d.text(stage)), Namespace: d.text(namespace),
			Began: from, Ended: from + time.Duration(ended.next()), Rows: slices.Clip(rows),
			Pages: int(pages.next()), PageSize: int(pageSize.next()), Error: d.text(failure), Routed: routed.next() == 1,
		})
	}
}

// grow makes room for n more elements. It does not trust the total of the header: the capacity grows with
// the number of elements that were read.
func grow[T any](all []T, n, total int) []T {
	if cap(all)-len(all) >= n {
		return all
	}
	capacity := min(total, max(4*len(all), len(all)+n))
	return append(make([]T, 0, capacity), all...)
}
