package reproducer_test

import (
	"strings"
	"testing"

	"chaosctl/faults"
	"chaosctl/runner/cycle"
	"chaosctl/runner/reproducer"
	"chaosctl/runner/schedule"
)

func TestOtherRequestsReplaceThoseThatAFixMayRemove(t *testing.T) {
	s, err := schedule.Parse(faults.Builtin(), `drop_acks(request=BEGIN,count=1) and drop_acks(request=COMMIT,count=1) then kill(request="POST /jobs")`)
	if err != nil {
		t.Fatal(err)
	}
	task, err := reproducer.NewCase(s, cycle.Settings{}).Task(faults.Builtin(), cycle.Settings{})
	if err != nil || len(task.Substitutes) != 1 {
		t.Fatalf("%+v, %v", task, err)
	}
	for _, text := range task.Substitutes[0] {
		if strings.Count(text, `request="*"`) != 2 || strings.Count(text, "request=") != 2 {
			t.Errorf("got %s", text)
		}
	}
}
