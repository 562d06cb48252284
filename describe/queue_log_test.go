package describe_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/describe"
)

const describedLog = `node: {command: ./server}
queue:
  partitions: 2
  produce: {command: "sh -c 'echo 4{{.Partition}}' {{.Value}} {{.Queue}}", result: .}
  poll: {command: "echo {{.Queue}}"}
  commit: {command: "test {{.Partition}}-{{.Offset}}-{{.Queue}} = 1-41-q"}
`

func TestMistakesInALog(t *testing.T) {
	t.Parallel()
	for _, test := range [][3]string{
		{"partitions: 2", "partitons: 2", "partitions"},
		{"partitions: 2", "partitions: 0", "from 1 to 64"},
		{"partitions: 2", "groups: 9", "from 1 to 8"},
		{"partitions: 2", "groups: 2", "must send {{.Group}}"},
		{"4{{.Partition}}", "4", "must send {{.Partition}}"},
		{" {{.Queue}}", "", "must send {{.Queue}}"},
		{".Queue", ".Queu", "Queue"},
		{"  commit:", "  declare:", "queue.commit: it is missing"},
	} {
		if _, err := describe.Parse(strings.Replace(describedLog, test[0], test[1], 1), "."); err == nil || !strings.Contains(err.Error(), test[2]) {
			t.Errorf("%s: got %v, want %q", test[1], err, test[2])
		}
	}
}

func TestLogOfCommands(t *testing.T) {
	t.Parallel()
	d, err := describe.Parse(describedLog, ".")
	if _, validate := openSchema(t); err != nil || validate(describedLog) != nil {
		t.Fatal(err, validate(describedLog))
	}
	log, node := adapterOf(d, time.Minute).(cluster.Log), cluster.NodeConfig{Addresses: []string{"127.0.0.1"}}
	offset, r := log.Produce(t.Context(), node, "q", 1, "m", nil)
	if committed := log.NewConsumer("q", "g").Commit(t.Context(), node, 1, offset); committed.Outcome != cluster.Acknowledged {
		t.Errorf("got offset %d, %+v and %+v", offset, r, committed)
	}
	for response, want := range map[string]string{
		``: "[] <nil>", `null`: "[] <nil>", `[]`: "[] <nil>",
		`[1,9007199254740993,"a"]`: "[{1 9007199254740993 a}]",
		`[[0,1,"a"],[0,2,"b"],{"partition":1,"offset":"3","message":"c"}]`: "[{0 1 a} {0 2 b} {1 3 c}]",
		`[[2,1,"a"]]`:    "allows 0 to 1",
		`[[0,-1,"a"]]`:   "want records",
		`{"records":[]}`: "want records",
		`busy`:           "no JSON",
	} {
		records, r := log.NewConsumer(response, "g").Poll(t.Context(), node) // the command prints the name of the queue
		if got := fmt.Sprint(records, r.Err); !strings.Contains(got, want) || (r.Err == nil) != (r.Outcome == cluster.Acknowledged) {
			t.Errorf("%s: got %s and %+v, want %s", response, got, r, want)
		}
	}
}
