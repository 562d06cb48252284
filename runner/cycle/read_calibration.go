package cycle

import (
	"cmp"
	"context"
	"fmt"

	"chaosctl/cluster"
	"chaosctl/internal/network/exchange"
	"chaosctl/metrics/history"
)

// readCalibration says what the single read of a description shows without a fault.
type readCalibration struct {
	isKnown bool
	// showsValues is false for a description that only needs to find rows, and returns them in an envelope.
	showsValues      bool
	unrecognizedMiss *history.UnrecognizedMiss
}

// describedReader returns nil unless the workload has rows, and a description has a single read for them.
func describedReader(p *plan) cluster.RowReader {
	facts := cluster.FactsOf(p.Server)
	if !facts.IsDescribed || facts.LacksRead || cmp.Or(p.Workload.Family, history.Rows) != history.Rows {
		return nil
	}
	reader, _ := p.Server.(cluster.RowReader)
	return reader
}

// missRounds is the number of rounds in which each read of a missing key must go wrong, while a read of a stored key works. The rounds read
// the missing key once, twice and three times. So a service that just fails every second or third request does not match.
const missRounds = 3

// calibrateRead reads a row that a node has, and an unwritten key.
func calibrateRead(ctx context.Context, reader cluster.RowReader, n cluster.NodeConfig, stored history.Row) readCalibration {
	row, isFound, err := reader.Read(ctx, n, stored.ID)
	if err != nil || !isFound { // the liveness check reports that
		return readCalibration{}
	}
	c := readCalibration{isKnown: true, showsValues: history.ContentHash(row.Value) == stored.Hash}
	ctx = exchange.WithChecks(ctx, func(exchange.Check) {}) // a condition need not hold for a key that no client reads
	var miss *history.UnrecognizedMiss
	for round := range missRounds {
		for range round + 1 {
			miss = readMissing(ctx, reader, n, stored.ID+"x")
			if miss == nil {
				return c
			}
		}
		if _, _, err := reader.Read(ctx, n, stored.ID); err != nil {
			return c
		}
	}
	c.unrecognizedMiss = miss
	return c
}

// readMissing returns nil if a read recognizes that a key is missing.
func readMissing(ctx context.Context, reader cluster.RowReader, n cluster.NodeConfig, id string) *history.UnrecognizedMiss {
	switch row, isFound, err := reader.Read(ctx, n, id); {
	case err != nil:
		return &history.UnrecognizedMiss{Detail: err.Error()}
	case isFound:
		return &history.UnrecognizedMiss{IsValue: true, Detail: fmt.Sprintf("it counts as the value %.400q", row.Value)}
	}
	return nil
}
