package crashplan

import (
	"slices"
	"testing"
)

func TestCommandsAndNodesMeetTheSameFaults(t *testing.T) {
	for _, s := range []Subject{Command, Node} {
		has := func(name string, isIt func(Fault) bool) bool {
			return slices.ContainsFunc(FaultsAt(s, Call{Name: name}), isIt)
		}
		for what, ok := range map[string]bool{
			"a kill":        has("rename", func(f Fault) bool { return f.Kind == Kill }),
			"a power cut":   has("unlink", func(f Fault) bool { return f.Kind == PowerCut }),
			"a full disk":   has("write", func(f Fault) bool { return f.Kind == DiskFull }),
			"a short write": has("write", func(f Fault) bool { return f.IsShort }),
			"a failed sync": has("sync", func(f Fault) bool { return f.Kind == DiskError }),
		} {
			if !ok {
				t.Errorf("the subject %d never gets %s", s, what)
			}
		}
	}
}

func TestReadsAndStopsGetOnlyWhatCanHappen(t *testing.T) {
	want := []Fault{{Kind: DiskError, Ending: Stops}, {Kind: DiskError, Ending: Crashes}}
	if got := FaultsAt(Node, Call{Phase: Stop, Name: "read"}); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestEachCallAndKindComesBeforeARepetition(t *testing.T) {
	calls := map[byte]Call{'l': {Phase: LaterLoad, Name: "sync"}, 's': {Phase: Load, Name: "sync"}, 'r': {Phase: Recovery, Name: "rename"}}
	points := []string{"la", "sa", "sa", "sb", "ra"}
	got := InTurns(points, func(p string) Call { return calls[p[0]] }, func(p string) byte { return p[1] })
	if want := []string{"sa", "ra", "la", "sb", "sa"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
