package client

import (
	"context"
	"encoding/json"
	"fmt"

	"chaosctl/cluster"
	"chaosctl/internal/network/exchange"
)

// observe offers a request for keys to check-system, which shows it if a step fails. The methods that a description names are observed
// under their own paths.
func observe(ctx context.Context, r call, value json.RawMessage, result cluster.WriteResult) {
	path := replacedKey(r.op)
	if path == "" {
		return
	}
	exchange.Observe(ctx, func() exchange.Exchange {
		e := exchange.Exchange{Path: path, Request: fmt.Sprintf("%s%q", r.op, r.args), Response: string(value), IsOK: true}
		if err := failure(result); err != nil {
			e.Response = err.Error()
			e.IsOK = false
		}
		return e
	})
}

// replacedKey returns the key of a description that an operation replaces, or "".
func replacedKey(op string) string {
	switch op {
	case opPut:
		return "write"
	case opGet:
		return "read"
	case opList:
		return "read_all"
	case opDelete, opSwap:
		return op
	}
	return ""
}
