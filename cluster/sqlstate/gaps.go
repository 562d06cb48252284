package sqlstate

import (
	"context"
	"strconv"
	"strings"
)

// Gaps makes each sequence skip values once, as a transaction does that is rolled back.
type Gaps struct {
	Size int

	done map[Object]bool
}

// Make changes the sequences and the AUTO_INCREMENT counters that it has not changed yet. One that is locked waits for the next call.
func (g *Gaps) Make(ctx context.Context, servers []Server) error {
	if g.done == nil {
		g.done = map[Object]bool{}
	}
	return eachDatabase(ctx, servers, func(s session) error {
		statements := map[Object]string{}
		query := strings.ReplaceAll(s.sequences, "{gap}", strconv.Itoa(g.Size))
		err := s.query(ctx, query, func(row [][]byte) { statements[Object{Node: s.node, Name: string(row[0])}] = string(row[1]) })
		for name, statement := range statements {
			g.done[name] = g.done[name] || s.exec(ctx, statement) == nil
		}
		return err
	})
}
