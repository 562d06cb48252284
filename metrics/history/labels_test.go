package history_test

import (
	"testing"

	"chaosctl/metrics/history"
)

func TestLabelsHaveRoleAndNumber(t *testing.T) {
	roles := history.Roles{{Name: "api", Count: 2}, {Name: "db", Count: 1}, {Name: "node3", Count: 1}}
	for _, c := range [][2]string{
		{roles.Labels([]int{1, 2, 3, 4}), "api/node1, db/node2, node3, node4"},
		{history.Roles(nil).Label(0), "node0"},
		{roles.LabelOf("node2"), "db/node2"},
		{roles.LabelOf("2"), "2"},
		{roles.LabelOf("db/node2"), "db/node2"},
	} {
		if c[0] != c[1] {
			t.Errorf("got %q, want %q", c[0], c[1])
		}
	}
}
