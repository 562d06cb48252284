package sqlite

import (
	"testing"
	"time"
)

// limitedTable counts new memories while clients write 8 each millisecond.
type limitedTable struct {
	limit newLimit
	now   time.Time
	count int
}

// write returns how many memories have moved, and the most that the table had after a write.
func (l *limitedTable) write(t *testing.T, memories int, peerReads bool) (moved, most int) {
	t.Helper()
	for range memories / 8 {
		l.now, l.count = l.now.Add(time.Millisecond), l.count+8
		if peerReads {
			l.limit.readFullPage(l.now)
		}
		due := l.limit.due(l.now, l.count)
		if due > moveStep {
			t.Fatalf("a write waits for %d memories to move, want at most %d", due, moveStep)
		}
		moved, l.count = moved+due, l.count-due
		most = max(most, l.count)
	}
	return moved, most
}

func TestMovesWaitForCatchup(t *testing.T) {
	t.Parallel()
	table := limitedTable{now: time.Now()}
	if _, most := table.write(t, 2*maxNew, false); most != maxNew {
		t.Errorf("without a catch-up, the table had %d memories, want %d", most, maxNew)
	}
	if moved, _ := table.write(t, 2*maxNew, true); moved != 0 {
		t.Errorf("%d memories moved during a catch-up", moved)
	}
	if _, most := table.write(t, 2*maxPostponed, true); most != maxPostponed {
		t.Errorf("during a long catch-up, the table had %d memories, want %d", most, maxPostponed)
	}
	table.now = table.now.Add(catchupPause)
	if moved, _ := table.write(t, maxNew, false); moved <= maxNew || moved > 2*maxNew+moveStep {
		t.Errorf("%d memories moved during %d writes after the catch-up, want about twice as many", moved, maxNew)
	}
	table.write(t, maxPostponed, false)
	if _, most := table.write(t, maxNew, false); most > maxNew {
		t.Errorf("long after the catch-up, the table had %d memories, want at most %d", most, maxNew)
	}
}

func TestReadEndsPostponement(t *testing.T) {
	t.Parallel()
	table := limitedTable{now: time.Now()}
	table.write(t, maxPostponed, true)
	table.now, table.count = table.now.Add(catchupPause), 0
	if _, most := table.write(t, maxPostponed, false); most > maxNew+moveStep {
		t.Errorf("the table had %d memories, want at most %d", most, maxNew+moveStep)
	}
}
