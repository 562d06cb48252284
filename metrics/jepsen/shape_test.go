package jepsen_test

import (
	"fmt"
	"strings"
	"testing"

	"chaosctl/metrics/jepsen"
)

// serial expands operations of the form "F|PLANNED|RESULT" or "F|VALUE", which follow each other.
func serial(operations ...string) string {
	var lines []string
	for _, o := range operations {
		part := strings.Split(o, "|")
		lines = append(lines, "0 invoke "+part[0]+" "+part[1], "0 ok "+part[0]+" "+part[len(part)-1])
	}
	return events(lines...)
}

func outcome(t *testing.T, model jepsen.Model, text string) string {
	t.Helper()
	result, err := jepsen.Check(t.Context(), strings.NewReader(text), model, "")
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint(result.Verdict, ": ", result.Reason)
}

func TestShapesAreUnderstoodOrRefused(t *testing.T) {
	t.Parallel()
	var crashes string
	for i := range 30 {
		crashes += events(fmt.Sprintf("%d invoke write %d", i+1, i))
	}
	for i := range 30 {
		crashes += serial(fmt.Sprint("read|nil|", i))
	}
	for _, test := range [][2]string{
		{crashes, "pass"},
		{crashes + serial("read|nil|0"), "fail"},
		{serial("write|1", "read|nil"), "reads of nil match every value: 1 ignored"},
		{serial("write|1 :key :a", "write|2 :key :b", "read|nil :key :a|1"), "pass"},
		{serial("write|1 :key :a", "read|nil :key :b|1"), "fail: the operations on key :b"},
		{serial("write|[1 2] :key :a", "write|[3 4] :key :a", "read|nil :key :a|[1 2]"), "fail"},
		{serial("write|1 :key :a", "read|nil|1"), "line 4: the operation has no :key"},
		{serial("write|1 :key :a|1 :key :b"), "line 2: the operation ends with the :key :b"},
		{serial("write|1|true"), "line 2: the operation ends with the :value true"},
		{serial("write|[:a 1]", "read|nil|[:a 1]"), "pass"},
		{serial("write|[:a 1]", "write|[:a 2]", "read|nil|[:a 1]"), "fail"},
		{serial("write|[:a 1]", "write|[:b 2]", "read|nil|[:a 1]"), "line 6: the history is valid if"},
		{serial("write|[:a 1]", "write|[:b 2]", "cas|[:b [2 3]]", "read|nil|[:a 1]"), "pass"},
		{serial("write|[1 2]", "cas|[[1 2] [3 4]]", "read|nil|[3 4]"), "pass"},
		{serial("write|1", "read|[:a nil]|[:a 1]"), "line 2: the :value must be [KEY VALUE]"},
		{serial("write|[:a 1]", "read|[:b nil]|[:a 1]"), "line 4: the read ends with another key"},
		{serial("read|nil|{0 50, 1 50}"), "line 2: the history does not fit"},
		{serial("write|1", "write|2", "read|nil|#{1 2}"), "line 6: the history does not fit"},
		{serial("write|[[:w 1 1]]", "read|[[:r 1 nil] [:r 2 nil]]|[[:r 1 1] [:r 2 nil]]"), "line 2: the model cas-register has no transactions"},
		{strings.ReplaceAll(serial("write|1"), ":value", ":val"), "line 1: the operation has no :value"},
		{serial("write|1") + strings.ReplaceAll(serial("read|nil|2"), ":value", ":result"), "line 4: no acknowledged read has a :value"},
		{serial("txn|[[:append 7 1]]", "txn|[[:r 7]]|[[:r 7 [1]]]"), "pass"},
		{serial("txn|[[:append 7 {:a 1 :b 2}]]", "txn|[[:r 7]]|[[:r 7 [{:b 2 :a 1}]]]"), "pass"},
		{serial("txn|[[:r 7]]"), "line 2: a step"},
	} {
		model := jepsen.CASRegister
		if strings.Contains(test[0], ":txn") {
			model = jepsen.ListAppend
		}
		if got := outcome(t, model, test[0]); !strings.Contains(got, test[1]) {
			t.Errorf("%sgot %s, want %s", test[0], got, test[1])
		}
	}
}

func TestValuesAreComparedByMeaning(t *testing.T) {
	t.Parallel()
	for format, classes := range map[string][][]string{
		`{"type":"ok","f":"write","value":%s} {"type":"ok","f":"read","value":%s}`: {
			{"1", "1.0", "10e-1", "0.1E+1"}, {"-1", "-1.00"}, {`"1"`}, {"0", "-0.0", "0e9"}, {"0.05", "5e-2"}, {"0.5"},
			{"9007199254740993", "9007199254740993.0"}, {"9007199254740992"}, {"100000000000000000000", "1e20"}, {"100000000000000000001"},
			{"1e400", "1" + strings.Repeat("0", 400)}, {`"ä/😀"`, `"\u00e4\/\ud83d\ude00"`},
			{`{"a":1,"b":{"c":2,"d":3}}`, `{"b":{"d":3,"c":2.0},"a":1}`},
		},
		"{:type :ok :f :write :value %s} {:type :ok :f :read :value %s}": {
			{"1", "1N", "+1"}, {"1.0", "1.00", "1e0"}, {"100000000000000000000", "100000000000000000000N"}, {`"a\n\""`, "\"a\n\\\"\""},
			{"#{1 2 3}", "#{3 1 2}"}, {"[1 2 3]", "(1 2 3)"}, {"[3 1 2]"}, {"{1 2 3 4}", "{3 4, 1 2}"}, {"{1 4 3 2}"}, {":a"}, {`"a"`},
		},
	} {
		for i, class := range classes {
			for j, others := range classes {
				for _, read := range others {
					if got := outcome(t, jepsen.CASRegister, fmt.Sprintf(format, class[0], read)); strings.HasPrefix(got, "pass") != (i == j) {
						t.Errorf("write %s, read %s: got %s", class[0], read, got)
					}
				}
			}
		}
	}
}
