package check_test

import (
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

// logHistory is queueHistory for one partition. "consumed:g,a1,b2" is a poll of group g with a at offset 1 and b at offset 2.
func logHistory(script string) *history.History {
	h := queueHistory(script, history.Guarantees{ExactlyOnce: true, Ordered: true})
	for i := range h.Operations {
		e, _ := history.ParseLogEvent(h.Operations[i].Data)
		if e.Type == history.Enqueue {
			e.Partition = new(0)
		} else if e.Group = "g"; e.IsDelivery() {
			words := strings.Split(e.Message, ",")
			e.Group, e.Message = words[0], ""
			for _, word := range words[1:] {
				e.Records = append(e.Records, history.LogRecord{Offset: int64(word[1] - '0'), Message: word[:1]})
			}
		}
		h.Operations[i].Data = e.String()
	}
	return h
}

func TestCheckersOfLogs(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		checker, script string
		want            metrics.Verdict
	}{
		{"lost_messages", "?a +b consumed:g,a1,b2 consumed:h,b2 end", metrics.Fail},
		{"lost_messages", "?a +b consumed:h,b2 consumed:g,b2,a3 end", metrics.Pass},
		{"lost_messages", "+a consumed:g,a1 not-acked:h,a1 end", metrics.Fail},
		{"offset_conflicts", "?a +b not-acked:g,a1 consumed:h,b1", metrics.Fail},
		{"offset_conflicts", "+a consumed:g,a1,a2", metrics.Pass},
		{"repeated_messages", "+a consumed:g,a1,a2 end", metrics.Fail},
		{"repeated_messages", "+a consumed:g,a1 consumed:h,a1 end", metrics.Pass},
		{"unexpected_messages", "+a consumed:g,a1,b2", metrics.Fail},
		{"reordered_messages", "+a +b consumed:g,a1,b5,a1,b5,a7", metrics.Pass},
		{"reordered_messages", "+a +b +c consumed:g,b2 &consumed:g,a1 consumed:g,c3", metrics.Pass},
		{"reordered_messages", "+a 2+b consumed:g,b2,a1", metrics.Fail},
		{"reordered_messages", "+a +b consumed:g,b1,a2", metrics.Fail},
		{"reordered_messages", "?a +b consumed:g,b1,a2", metrics.Pass},
	} {
		c, _ := check.Find(nil, test.checker)
		if f := c.Evaluate(logHistory(test.script)); f.Verdict != test.want || !f.Gating || f.Verdict == metrics.Fail && len(f.Operations) == 0 {
			t.Errorf("%s, %s: got %+v, want %v", test.checker, test.script, f, test.want)
		}
	}
}
