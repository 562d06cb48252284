package faults_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/faults"
	"chaosctl/faults/fault"
)

func TestParse(t *testing.T) {
	tests := map[string]struct {
		text     string
		name     string
		full     string
		duration time.Duration
	}{
		"kill defaults":      {"kill_primary_mid_write", "kill_primary_mid_write", "kill_primary_mid_write(exact=false)", 0},
		"clock skew":         {"clock_skew(offset=-30s,drift=5ms,node=2)", "clock_skew", "clock_skew(node=2,offset=-30s,drift=5ms,for=500ms)", 500 * time.Millisecond},
		"clock skew of peer": {"clock_skew_peer", "clock_skew_peer", "clock_skew(node=peer,offset=10s,drift=0s,for=500ms)", 500 * time.Millisecond},
		"kill exact":         {"kill_primary_mid_write(exact=true)", "kill_primary_mid_write", "kill_primary_mid_write(exact=true)", 0},
		"any node":           {"pause(node=any)", "pause", "pause(node=any,for=500ms)", 500 * time.Millisecond},
		"kill any node":      {"kill", "kill", "kill(node=any)", 0},
		"minority":           {"partition(nodes=minority)", "partition", "partition(nodes=minority,direction=both,for=500ms)", 500 * time.Millisecond},
		"partition defaults": {"partition", "partition", "partition(nodes=primary,direction=both,for=500ms)", 500 * time.Millisecond},
		"partition alias":    {"partition_minority", "partition_minority", "partition(nodes=primary,direction=both,for=500ms)", 500 * time.Millisecond},
		"alias with values":  {"partition_minority(for=2s,nodes=2)", "partition_minority", "partition(nodes=2,direction=both,for=2s)", 2 * time.Second},
		"any order":          {"partition(for=1m,direction=out,nodes=1)", "partition", "partition(nodes=1,direction=out,for=1m0s)", time.Minute},
		"set is sorted":      {"partition(nodes=2+0)", "partition", "partition(nodes=0+2,direction=both,for=500ms)", 500 * time.Millisecond},
		"pause defaults":     {"pause", "pause", "pause(node=peer,for=500ms)", 500 * time.Millisecond},
		"empty list":         {"pause()", "pause", "pause(node=peer,for=500ms)", 500 * time.Millisecond},
		"drop_acks alias":    {"drop_random_acks(for=1s)", "drop_random_acks", "drop_acks(node=peer,direction=in,for=1s)", time.Second},
		"primary by word":    {"pause(node=primary)", "pause", "pause(node=primary,for=500ms)", 500 * time.Millisecond},
		"node 0":             {"pause(node=0)", "pause", "pause(node=0,for=500ms)", 500 * time.Millisecond},
		"last node":          {"pause(node=62)", "pause", "pause(node=62,for=500ms)", 500 * time.Millisecond},
		"blanks":             {" pause ( node = 1 , for\t=\t1.5s ) ", "pause", "pause(node=1,for=1.5s)", 1500 * time.Millisecond},
		"shortest":           {"pause(for=1ms)", "pause", "pause(node=peer,for=1ms)", time.Millisecond},
		"longest":            {"pause(for=10m)", "pause", "pause(node=peer,for=10m0s)", 10 * time.Minute},
		"microseconds":       {"pause(for=1500µs)", "pause", "pause(node=peer,for=1.5ms)", 1500 * time.Microsecond},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			f := parse(t, test.text)
			diff(t, test.name, f.Name)
			diff(t, test.full, f.String())
			diff(t, test.duration, f.Duration)
		})
	}
}

func TestParseSyntax(t *testing.T) {
	tests := map[string]fault.SyntaxError{
		"":                  {Offset: 0, Want: "the name of a fault"},
		"(for=1s)":          {Offset: 0, Want: "the name of a fault"},
		"pause for=1s":      {Offset: 6, Want: `"(" or the end`},
		"pause(":            {Offset: 6, Want: "the name of a parameter"},
		"pause(for)":        {Offset: 9, Want: `"="`},
		"pause(for=)":       {Offset: 10, Want: "a value for for"},
		"pause(for=1s":      {Offset: 12, Want: `"," or ")"`},
		"pause(for=1s;)":    {Offset: 12, Want: `"," or ")"`},
		"pause(for=1s,)":    {Offset: 13, Want: "the name of a parameter"},
		"pause(,for=1s)":    {Offset: 6, Want: "the name of a parameter"},
		"pause(for=1s)x":    {Offset: 13, Want: "the end"},
		"pause(for=1s)(":    {Offset: 13, Want: "the end"},
		"pause(for=\xff1s)": {Offset: 10, Want: "a value for for"},
	}
	for text, want := range tests {
		t.Run(text, func(t *testing.T) {
			_, err := fault.Parse(faults.Builtin(), text)
			var got *fault.SyntaxError
			if !errors.As(err, &got) {
				t.Fatalf("got %v, want a *SyntaxError", err)
			}
			want.Text = text
			diff(t, want, *got)
		})
	}
}

func TestParseParameterErrors(t *testing.T) {
	tests := map[string]string{
		"pause(foo=1)":                         `fault pause: parameter "foo" does not exist: it takes node, for, request, nth, wait, peers`,
		"pause(for=1s,for=1s)":                 `fault pause: parameter "for" is given twice: it takes node, for, request, nth, wait, peers`,
		"drop_random_acks(node=primary)":       `fault drop_random_acks: parameter "node" is fixed by the name drop_random_acks: it takes for, port, peers, until, request, nth, wait, count, each, reconnect, response, end`,
		"pause(for=999µs)":                     `fault pause: for=999µs is out of range: give a duration from 1ms to 10m`,
		"pause(for=10m1ns)":                    `fault pause: for=10m1ns is out of range: give a duration from 1ms to 10m`,
		"pause(for=-1s)":                       `fault pause: for=-1s is out of range: give a duration from 1ms to 10m`,
		"pause(for=500)":                       `fault pause: for=500 is not a duration without a unit, as in 500s or 500ms: give a duration from 1ms to 10m`,
		"pause(node=64)":                       `fault pause: node=64 is not a node: give any, peer, primary, or a node number`,
		"pause(node=-1)":                       `fault pause: node=-1 is not a node: give any, peer, primary, or a node number`,
		"pause(node=peers)":                    `fault pause: node=peers is not a node: give any, peer, primary, or a node number`,
		"partition(nodes=0+0)":                 `fault partition: nodes=0+0 names a node twice: give any, minority, primary, or node numbers joined by +, such as 0 or 0+2`,
		"partition(nodes=0+)":                  `fault partition: nodes=0+ is not a set of nodes: give any, minority, primary, or node numbers joined by +, such as 0 or 0+2`,
		"partition(nodes=64)":                  `fault partition: nodes=64 is not a set of nodes: give any, minority, primary, or node numbers joined by +, such as 0 or 0+2`,
		"partition_minority(direction=x)":      `fault partition_minority: direction=x is not accepted: give both, in or out`,
		"kill_primary_mid_write(exact=1)":      `fault kill_primary_mid_write: exact=1 is not accepted: give true or false`,
		"kill_primary_mid_write(Exact=true)":   `fault kill_primary_mid_write: parameter "Exact" does not exist: it takes exact`,
		"clock_skew(offset=0s)":                `fault clock_skew: offset=0s changes nothing without drift: give a duration from -2400h to 2400h`,
		"clock_skew(drift=1s)":                 `fault clock_skew: drift=1s is out of range: give a duration from -900ms to 900ms`,
		"clock_skew_peer(node=1)":              `fault clock_skew_peer: parameter "node" is fixed by the name clock_skew_peer: it takes offset, drift, for`,
		"pause(for=soon,node=somewhere,why=1)": "fault pause: parameter \"why\" does not exist: it takes node, for, request, nth, wait, peers\nfault pause: node=somewhere is not a node: give any, peer, primary, or a node number\nfault pause: for=soon is not a duration: give a duration from 1ms to 10m",
	}
	for text, want := range tests {
		t.Run(text, func(t *testing.T) {
			_, err := fault.Parse(faults.Builtin(), text)
			var bad *fault.ParameterError
			if !errors.As(err, &bad) {
				t.Fatalf("got %v, want a *ParameterError", err)
			}
			diff(t, want, err.Error())
		})
	}
}

func TestParameterErrorFields(t *testing.T) {
	_, err := fault.Parse(faults.Builtin(), "partition_minority(nodes=9999)")
	var got *fault.ParameterError
	if !errors.As(err, &got) {
		t.Fatalf("got %v, want a *ParameterError", err)
	}
	diff(t, fault.ParameterError{
		Fault: "partition_minority", Parameter: "nodes", Value: "9999", Problem: "is not a set of nodes",
		Range: "any, minority, primary, or node numbers joined by +, such as 0 or 0+2",
	}, *got)
}

func TestParseUnknownFault(t *testing.T) {
	tests := map[string][]string{
		"partion":            {"partition"},
		"Partition":          {"partition"},
		"puase":              {"pause"},
		"kill_primary":       {"kill_primary_mid_write"},
		"partition-minority": {"partition_minority"},
		"drop_ack":           {"drop_acks"},
		"zebra":              nil,
		"p":                  nil,
		"clock_skews":        {"clock_skew"},
	}
	for name, want := range tests {
		t.Run(name, func(t *testing.T) {
			_, err := fault.Parse(faults.Builtin(), name+"(for=1s)")
			var got *fault.UnknownFaultError
			if !errors.As(err, &got) {
				t.Fatalf("got %v, want an *UnknownFaultError", err)
			}
			if len(want) > 0 && (len(got.Nearest) == 0 || got.Nearest[0] != want[0]) ||
				len(want) == 0 && len(got.Nearest) > 0 {
				t.Errorf("nearest %v, want %v first", got.Nearest, want)
			}
			diff(t, builtinNames(), got.Known)
			mentioned := append(got.Nearest, name)
			if len(want) == 0 {
				mentioned = append(builtinNames(), name)
			}
			for _, m := range mentioned {
				if !strings.Contains(got.Error(), m) {
					t.Errorf("%q lacks %s", got, m)
				}
			}
		})
	}
}

func FuzzParse(f *testing.F) {
	for _, name := range builtinNames() {
		f.Add(name)
	}
	f.Add("kill_primary_mid_write(exact=true)")
	f.Add("partition(nodes=0+2,direction=in,for=1h)")
	f.Add(" pause ( node = 1 , for = 1.5s ) ")
	f.Add("pause(node=00,for=61000ms)")
	f.Add("pause(for=0.0010000001s)")
	f.Fuzz(func(t *testing.T, text string) {
		f, err := fault.Parse(faults.Builtin(), text)
		if err != nil {
			return
		}
		again, err := fault.Parse(faults.Builtin(), f.String())
		if err != nil {
			t.Fatalf("%q is printed as %q, which does not parse: %v", text, f, err)
		}
		if again.String() != f.String() {
			t.Fatalf("%q is printed as %q, which is parsed as %q", text, f, again)
		}
		if !cmp.Equal(again.Spec, f.Spec) {
			t.Fatalf("%q changed kind from %v to %v", text, f.Spec, again.Spec)
		}
	})
}

func TestSlipsAreUnderstoodOrGetAHint(t *testing.T) {
	for text, want := range map[string]string{
		"corrupt_file(file=*.wal)":   `file="*.wal"`,
		"packet_loss(percent=5%)":    "percent=5,",
		"crash_loop(count=010)":      "count=10,",
		"packet_loss(percent=0x1p2)": "is not a valid percentage",
		"packet_loss(percent=1_0)":   "is not a valid percentage",
		"crash_loop(count=0x10)":     "count=0x10 is not a whole decimal number",
		"bandwidth(rate=64 kbit)":    "write the unit without a space",
		"bandwidth(rate=1,5mbit)":    "write a fraction as 1.5",
		"partition(port=80,443)":     "join ports or nodes with +",
		"memory_limit(limit=100)":    "limit=100 has no unit",
		"memory_limit(limit=1.5%)":   "is not a whole percentage",
	} {
		f, err := fault.Parse(faults.Builtin(), text)
		if got := fmt.Sprint(f, err); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
