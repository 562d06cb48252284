package history_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"chaosctl/metrics/history"
)

func encode(t testing.TB, info history.CycleInfo, h *history.History) []byte {
	t.Helper()
	var file bytes.Buffer
	if err := history.Encode(&file, info, h); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// roundTrip decodes an encoded history, compares it, and encodes it again.
func roundTrip(t testing.TB, info history.CycleInfo, h *history.History) {
	t.Helper()
	file := encode(t, info, h)
	gotInfo, got, err := history.Decode(bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(info, gotInfo, cmpopts.EquateEmpty()); d != "" {
		t.Fatalf("info (-want +got):\n%s", d)
	}
	if d := cmp.Diff(*h, got, cmpopts.EquateEmpty()); d != "" {
		t.Fatalf("history (-want +got):\n%s", d)
	}
	if again := encode(t, gotInfo, &got); !bytes.Equal(file, again) {
		t.Fatal("the decoded history gives other bytes")
	}
}

// arbitrary returns a random history, possible or not.
func arbitrary(r *rand.Rand) *history.History {
	pick := func(words ...string) string { return words[r.IntN(len(words))] }
	number := func() int { return []int{0, 0, 1, -1, 7, 201, 503, 1 << 40}[r.IntN(8)] }
	at := func() time.Duration {
		return []time.Duration{history.Never, 0, time.Duration(r.Int64()), -time.Duration(r.Int64()), time.Duration(r.IntN(1e9))}[r.IntN(5)]
	}
	text := func() string {
		return pick("", "a", "c1-w1", "c1-w2", "\xff\xfe", "\u2028<&>\"\\\n\x00", "日本", fmt.Sprint(r.IntN(99)), "\xff\xfe")
	}
	h := arbitraryEvents(r, text, at)
	for range r.IntN(40) {
		h.Operations = append(h.Operations, history.Operation{
			Index: number(), Process: number(), Node: number(), Kind: history.OpKind(r.IntN(3)), Namespace: text(), Key: text(),
			Hash: text(), Scheduled: at(), Invoked: at(), Sent: at(), Returned: at(), Outcome: history.Outcome(r.IntN(3)),
			NotFound: number()%2 == 0, Mismatch: number()%2 == 0, Expected: text(), Code: number(), ID: text(), Acks: number(), Error: text(),
			Routed: r.IntN(2) == 0,
		})
	}
	for range r.IntN(12) {
		o := history.Observation{
			Node: number(), Stage: history.Stage(pick("start", "load", "final", "another")), Namespace: text(), Began: at(), Ended: at(),
			Pages: number(), PageSize: number(), Error: text(), Routed: r.IntN(2) == 0,
		}
		if n := len(h.Observations); n > 0 && r.IntN(3) == 0 {
			o.Rows = h.Observations[r.IntN(n)].Rows
		} else {
			for range r.IntN(20) {
				o.Rows = append(o.Rows, history.Row{Key: text(), ID: text(), Hash: text()})
			}
		}
		h.Observations = append(h.Observations, o)
	}
	return h
}

// arbitraryEvents returns a random history without operations and observations.
func arbitraryEvents(r *rand.Rand, text func() string, at func() time.Duration) *history.History {
	valid := func() string { return strings.ToValidUTF8(text(), "?") }
	flip := func() bool { return r.IntN(2) == 0 }
	h := &history.History{
		Expectations: history.Expectations{Nodes: r.IntN(5), Workload: valid(), Threshold: r.Float64(), SettleLimit: at(), Guarantees: history.Guarantees{Durable: flip(), Linearizable: flip()}},
		Namespace:    valid(), Interrupted: flip(),
	}
	for range r.IntN(3) {
		h.OtherNamespaces = append(h.OtherNamespaces, valid())
		h.FaultWindows = append(h.FaultWindows, history.FaultWindow{
			ID: valid(), Fault: valid(), Nodes: []int{0, 2}, Killed: flip(), Isolated: []int{r.IntN(3)}, Groups: [][]int{{r.IntN(3)}, {0, 1}}, Planned: at(), InjectStarted: at(),
			ActiveFrom: at(), HealStarted: at(), Healed: at(), Effective: flip(), Facts: map[string]int64{valid(): r.Int64()}, Reason: valid(),
		})
		h.Exits = append(h.Exits, history.Exit{Node: r.IntN(3), At: at(), Expected: flip(), OutOfMemory: flip(), Status: valid()})
		h.Restarts = append(h.Restarts, history.Restart{Node: r.IntN(3), Started: at(), Ready: at(), Rejoined: at(), Error: valid()})
		h.Stages = append(h.Stages, history.StageInterval{Name: valid(), Began: at(), Ended: at()})
		h.Integrity = append(h.Integrity, history.IntegrityCheck{Node: r.IntN(3), OK: flip(), Detail: valid()})
		h.CrashLines = append(h.CrashLines, history.CrashLine{Node: r.IntN(3), Line: valid()})
		h.Errors, h.HostErrors = append(h.Errors, valid()), append(h.HostErrors, valid())
	}
	return h
}

func TestRoundTrip(t *testing.T) {
	roundTrip(t, history.CycleInfo{}, &history.History{})
	roundTrip(t, cycleInfo(), partitioned())
	for seed := range uint64(300) {
		roundTrip(t, cycleInfo(), arbitrary(rand.New(rand.NewPCG(seed, 4))))
	}
}

func TestRoundTripOfLongHistories(t *testing.T) {
	h := long(3 * 4096)
	roundTrip(t, cycleInfo(), h)
	if got := len(encode(t, cycleInfo(), h)); got > 3*4096*60 {
		t.Errorf("%d bytes for 12288 operations", got)
	}
}

// long returns a cycle of n acknowledged writes that every node holds.
func long(n int) *history.History {
	h := partitioned()
	h.Expectations.Writes, h.Operations, h.Observations = n, nil, nil
	rows := make([]history.Row, n)
	for i := range n {
		o := write(i, time.Duration(i)*ms, history.OK, 201)
		o.ID = history.ContentHash("id" + o.Key)[:32]
		h.Operations = append(h.Operations, o)
		rows[i] = history.Row{Key: o.Key, ID: o.ID, Hash: o.Hash}
	}
	for _, stage := range []history.Stage{history.AtSettleA, history.AtFinal} {
		for node := range 3 {
			h.Observations = append(h.Observations, history.Observation{
				Node: node, Stage: stage, Began: time.Duration(n) * ms, Ended: time.Duration(n+2) * ms, Rows: rows, Pages: n / 200, PageSize: 200,
			})
		}
	}
	return h
}

func TestDecodeTruncated(t *testing.T) {
	file := encode(t, cycleInfo(), partitioned())
	for n := range len(file) {
		info, h, err := history.Decode(bytes.NewReader(file[:n]))
		if !errors.Is(err, history.ErrTruncated) {
			t.Fatalf("%d of %d bytes: %v", n, len(file), err)
		}
		diff(t, history.CycleInfo{}, info)
		diff(t, history.History{}, h)
	}
}

func TestDecodeDamaged(t *testing.T) {
	const gzipHeader = 10 // its time and system do not matter
	file := encode(t, cycleInfo(), partitioned())
	for i := gzipHeader; i < len(file); i++ {
		damaged := bytes.Clone(file)
		damaged[i] ^= 0x10
		_, h, err := history.Decode(bytes.NewReader(damaged))
		if err == nil { // a padding bit
			diff(t, "", cmp.Diff(*partitioned(), h, cmpopts.EquateEmpty()))
			continue
		}
		if !errors.Is(err, history.ErrTruncated) && !errors.Is(err, history.ErrCorrupt) && !errors.Is(err, history.ErrSchema) {
			t.Fatalf("byte %d: %v", i, err)
		}
		diff(t, history.History{}, h)
	}
}

func compress(t testing.TB, lines string) []byte {
	t.Helper()
	var file bytes.Buffer
	zip := gzip.NewWriter(&file)
	if _, err := zip.Write([]byte(lines)); err != nil {
		t.Fatal(err)
	}
	if err := zip.Close(); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func TestDecodeInvalid(t *testing.T) {
	const header = `{"schema":"chaosctl-history/1","operations":2,"observations":1}` + "\n"
	for name, test := range map[string]struct {
		lines string
		want  error
	}{
		"empty":                       {``, history.ErrTruncated},
		"a record":                    {`{"cycle":1}`, history.ErrSchema},
		"a newer schema":              {`{"schema":"chaosctl-history/2"}`, history.ErrSchema},
		"no JSON":                     {`schema`, history.ErrCorrupt},
		"wrong type":                  {`{"schema":"chaosctl-history/1","info":7}`, history.ErrCorrupt},
		"a schema of another type":    {`{"schema":7}`, history.ErrSchema},
		"a newer format":              {`{"schema":"chaosctl-history/1","format":1000,"info":7}`, history.ErrSchema},
		"no chunks":                   {header, history.ErrTruncated},
		"operations missing":          {header + `{"observations":{"n":1}}`, history.ErrTruncated},
		"incomplete line":             {header + `{"operations":{"n"`, history.ErrTruncated},
		"too many operations":         {header + `{"operations":{"n":3}}`, history.ErrCorrupt},
		"negative count":              {header + `{"operations":{"n":-1}}`, history.ErrCorrupt},
		"too many rows":               {header + `{"rows":{"n":9}}`, history.ErrCorrupt},
		"an unknown kind":             {header + `{"operations":{"n":2,"kind":[3]}}`, history.ErrCorrupt},
		"an unknown outcome":          {header + `{"operations":{"n":2,"outcome":[-1]}}`, history.ErrCorrupt},
		"an unknown text":             {header + `{"operations":{"n":2,"key":[1]}}`, history.ErrCorrupt},
		"an unknown list":             {header + `{"observations":{"n":1,"list":[1]}}`, history.ErrCorrupt},
		"not an integer":              {header + `{"operations":{"n":2,"code":[1.5]}}`, history.ErrCorrupt},
		"a number too large":          {header + `{"operations":{"n":2,"code":[9223372036854775808]}}`, history.ErrCorrupt},
		"not an array":                {header + `{"operations":{"n":2,"code":7}}`, history.ErrCorrupt},
		"an array of strings":         {header + `{"lists":[["a"]]}`, history.ErrCorrupt},
		"half a run":                  {header + `{"lists":[[0]]}`, history.ErrCorrupt},
		"a run of missing rows":       {header + `{"lists":[[0,1]]}`, history.ErrCorrupt},
		"a run with a negative start": {header + `{"texts":["a"],"rows":{"n":1,"key":[1]},"lists":[[-1,1]]}`, history.ErrCorrupt},
		"a run that is too long":      {header + `{"texts":["a"],"rows":{"n":1,"key":[1]},"lists":[[0,9223372036854775807]]}`, history.ErrCorrupt},
		"raw text without a text":     {header + `{"raw":{"0":"/w=="}}`, history.ErrCorrupt},
	} {
		_, _, err := history.Decode(bytes.NewReader(compress(t, test.lines)))
		if !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", name, err, test.want)
		}
	}
	if _, _, err := history.Decode(strings.NewReader("chaos, not compressed")); !errors.Is(err, history.ErrCorrupt) {
		t.Errorf("plain text: %v", err)
	}
	garbage := append(encode(t, cycleInfo(), partitioned()), "more"...)
	if _, _, err := history.Decode(bytes.NewReader(garbage)); err == nil {
		t.Error("accepted garbage after the end")
	}
	if _, _, err := history.Decode(iotest.ErrReader(io.ErrClosedPipe)); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("got %v, want the error of the reader", err)
	}
}

// limitedWriter fails after some bytes.
type limitedWriter struct{ left int }

func (w *limitedWriter) Write(p []byte) (int, error) {
	if w.left -= len(p); w.left < 0 {
		return 0, io.ErrShortWrite
	}
	return len(p), nil
}

func TestEncodeReturnsWriteErrors(t *testing.T) {
	for _, size := range []int{0, 100, 600} {
		if err := history.Encode(&limitedWriter{size}, cycleInfo(), partitioned()); !errors.Is(err, io.ErrShortWrite) {
			t.Errorf("after %d bytes: %v", size, err)
		}
	}
}

// Decode must return an error or a history that survives a round trip.
func FuzzDecode(f *testing.F) {
	for seed := range uint64(4) {
		zip, err := gzip.NewReader(bytes.NewReader(encode(f, cycleInfo(), arbitrary(rand.New(rand.NewPCG(seed, 5))))))
		if err != nil {
			f.Fatal(err)
		}
		lines, err := io.ReadAll(zip)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(string(lines))
	}
	f.Fuzz(func(t *testing.T, lines string) {
		info, h, err := history.Decode(bytes.NewReader(compress(t, lines)))
		if err != nil {
			diff(t, history.History{}, h)
			return
		}
		info.StartedAt = info.StartedAt.UTC()
		roundTrip(t, info, &h)
	})
}
