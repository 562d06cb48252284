package sqlstate

import (
	"context"
	"strconv"
	"strings"
)

// Activity counts the other clients of some servers.
type Activity struct {
	Sessions int
	Busy     int // those that run a statement, or are in a transaction
}

// ReadActivity returns the activity at this moment.
func ReadActivity(ctx context.Context, servers []Server) (sum Activity, err error) {
	for _, server := range servers {
		err := withSession(ctx, server, "", func(s session) error {
			numbers, err := s.numbers(ctx, s.sessions)
			if err == nil {
				sum.Sessions += numbers[0]
				sum.Busy += numbers[1]
			}
			return err
		})
		if err != nil {
			return sum, err
		}
	}
	return sum, nil
}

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
		err := s.query(ctx, s.sequences, func(row [][]byte) { statements[Object{Node: s.node, Name: string(row[0])}] = string(row[1]) })
		for name, statement := range statements {
			g.done[name] = g.done[name] || s.exec(ctx, strings.ReplaceAll(statement, "{gap}", strconv.Itoa(g.Size))) == nil
		}
		return err
	})
}
