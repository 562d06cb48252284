package metrics

import (
	"strings"
	"testing"

	"chaosctl/metrics/history"
)

func TestOnlyFilesThatFitAreBlamed(t *testing.T) {
	t.Parallel()
	loss := fileClues{isLoss: true, keys: []string{"c1-w1", "c1-w2", "c1-w3"}}
	for _, test := range []struct {
		clues       fileClues
		files, want string
	}{
		{loss, "db/LOG counter rocks/000004.log app.pid", "rocks/000004.log"},
		{loss, "hits.bin keyed.bin keyed-access.log", "keyed.bin"},
		{loss, "index rows/c1-w2", "rows/c1-w2"},
		{loss, "counter orders.log", "counter orders.log"},
		{fileClues{errors: "open 7.snap: empty"}, "raft.wal snaps/7.snap", "snaps/7.snap"},
		{fileClues{}, "server.log counter", "counter"},
		{fileClues{}, "server.log", ""},
	} {
		var cut history.FaultWindow
		for name := range strings.FieldsSeq(test.files) {
			file := history.UnsyncedFile{File: name, Change: history.FileWritten, Bytes: 1000, HasKeys: strings.HasPrefix(name, "keyed")}
			if name == "counter" {
				file.Bytes = 4
			}
			cut.Unsynced = append(cut.Unsynced, file)
		}
		ranked := test.clues.rank(cut)
		var blamed []string
		for _, file := range ranked.Suspects() {
			blamed = append(blamed, file.File)
		}
		if strings.Join(blamed, " ") != test.want || len(ranked.Unsynced) != len(cut.Unsynced) {
			t.Errorf("of %s, it blames %q, want %q", test.files, blamed, test.want)
		}
	}
}
