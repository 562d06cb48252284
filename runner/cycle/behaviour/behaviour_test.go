package behaviour

import (
	"slices"
	"testing"

	"chaosctl/metrics"
)

func TestOnlyNewKindsOfLinesCount(t *testing.T) {
	var known Known
	first := NewCollector(&known)
	first.AddLine("elected leader n1 in term 7")
	second := NewCollector(&known)
	second.AddLine("elected leader deadbeef in term 8")
	second.AddLine("snapshot sent")
	if len(first.All()) != 1 || len(second.All()) != 1 || slices.Equal(first.All(), second.All()) {
		t.Errorf("the cycles reached %q and %q, want one different behaviour each", first.All(), second.All())
	}
}

func TestFileChanges(t *testing.T) {
	c := NewCollector(&Known{})
	c.AddFileChanges([]string{"d/1.wal", "d/lock"}, []string{"d/2.snap", "d/3.snap", "d/lock"})
	c.AddFileChanges(nil, slices.Repeat([]string{"d/row"}, maxListedFiles))
	want := []string{metrics.FileBehaviour + "create *.snap", metrics.FileBehaviour + "remove *.wal"}
	if !slices.Equal(c.All(), want) {
		t.Errorf("reached %q, want %q", c.All(), want)
	}
}

func TestUploadsWithRandomNamesAreOneBehaviour(t *testing.T) {
	c := NewCollector(&Known{})
	c.AddFileChanges(nil, []string{"d/0b1e7c2a-11f0-4c1d-aaac-5d2f8e9b7a10.txt", "d/7c2a0b1e-adad-41d4-9f3b-8e9b7a105d2f.txt"})
	if want := []string{metrics.FileBehaviour + "create *.txt"}; !slices.Equal(c.All(), want) {
		t.Errorf("reached %q, want %q", c.All(), want)
	}
}
