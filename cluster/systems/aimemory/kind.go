package aimemory

import (
	"context"
	"fmt"
	"net/http"

	"chaosctl/cluster"
	"chaosctl/cluster/httpclient"
	"chaosctl/cluster/system"
	"chaosctl/metrics/history"
)

// Kind returns the system for a registry.
func Kind() system.Kind {
	return system.Kind{
		Name: "ai-memory", Summary: "replicated memory server, every node accepts writes", Program: "ai-memory",
		Port: func(node int) int { return firstPort + node },
		Binding: func(node int) (system.Binding, error) {
			return system.Binding{Port: firstPort + node, TakesPort: true, ChecksUsers: true}, nil
		},
		Defaults: system.Defaults{
			Guarantees: history.Guarantees{Durable: true, Convergent: true, CatchesUp: true, Bounded: true, MergesFields: true},
		},
		Capabilities: []system.Capability{system.RejoinsAfterDataLoss, system.DelayableMessages, system.SeparateRequests, system.HTTPBetweenNodes},
		Log: system.LogPatterns{
			Crash:    append(system.GoCrashes(), "panicked at ", "segmentation fault"), // ai-memory 0.6.0 is a Rust program
			Damage:   []string{"database disk image is malformed", "file is not a database"},
			DiskFull: []string{"database or disk is full"},
		},
		Actions: []system.Action{{Name: "gc", Summary: "collect the garbage of one node", Run: collectGarbage}},
		Open:    func(o system.Options) cluster.Server { return New(Options{Binary: o.Program, Timeout: o.Timeout}) },
	}
}

func collectGarbage(ctx context.Context, t system.ActionTarget) error {
	a, isAdapter := t.Server.(*Adapter)
	if !isAdapter {
		return fmt.Errorf("%T is not the adapter of ai-memory", t.Server)
	}
	client := httpclient.New() // an idle connection of the adapter may lead to an earlier process of the node
	defer client.CloseIdle()
	answer, err := client.Do(ctx, httpclient.Request{
		Method: http.MethodPost, URL: baseURL(t.Node, t.Node.Index) + "/api/v1/gc", Header: a.header(), MaxAnswer: maxAnswer,
	})
	if err == nil && answer.Code != http.StatusOK {
		err = fmt.Errorf("status %d: %s", answer.Code, httpclient.Message(answer.Body))
	}
	return err
}
