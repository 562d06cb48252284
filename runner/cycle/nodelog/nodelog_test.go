package nodelog

import (
	"io"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/cluster/lab"
)

type fakeNode struct {
	lab.Node
	log string
}

func (n *fakeNode) Log() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(n.log)), nil }

func TestTailMatchesEachNewLineOnce(t *testing.T) {
	n := &fakeNode{log: "ready\n"}
	tail := NewTail(n)
	pattern := regexp.MustCompile("^ready$")
	for _, step := range []struct {
		written string
		want    bool
	}{{"", false}, {"ready", false}, {"\r\n", true}, {"other\n", false}} {
		n.log += step.written
		if got := tail.Matches(pattern); got != step.want {
			t.Errorf("match in %q is %v, want %v", n.log, got, step.want)
		}
	}
}

func TestMarksBoundALine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const line = "line\n"
		var marks Marks
		n := &fakeNode{}
		start := time.Now()
		for range 3 {
			n.log += line
			time.Sleep(time.Second)
			marks.Add(0, n)
		}
		from, until := marks.Bounds(0, int64(2*len(line)), start, time.Now())
		if from.Sub(start) != time.Second || until.Sub(start) != 2*time.Second {
			t.Errorf("the second line is from %v to %v, want 1s to 2s", from.Sub(start), until.Sub(start))
		}
	})
}
