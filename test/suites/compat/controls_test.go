//go:build e2e

package compat_test

import (
	"path/filepath"
	"strings"
	"testing"
)

// shop needs the release's orders.py. With another NAME than order, its invariant selects nothing.
const shop = `name: shop
vars: {variant: correct}
node: {command: "python3 -SB orders.py {{.Port}} {{.Dir}} {{.Vars.variant}}", ready_timeout: 1m}
guarantees: {synced: false}
operations: {order: {request: "PUT /orders/{{.Key}}", body: "{}"}}
invariants: {kept: {request: GET /orders, result: '. as $orders | all($acked[] | select(.name == "NAME"); $orders[.key] != null)'}}
`

// checkControls opens campaigns whose verdicts rest on the control for losses, or on that for refusals.
func checkControls(t *testing.T, old, current programs) {
	for _, test := range []struct {
		selected, variant string
		status            int
	}{{"order", "correct", passed}, {"sale", "correct", inconclusive}, {"order", "stays-closed", failed}} {
		dir := t.TempDir()
		copyTestData(t, old, "orders.py", dir)
		writeFile(t, filepath.Join(dir, "shop.yaml"), strings.Replace(shop, "NAME", test.selected, 1))
		old.record(t, dir, test.status, strings.Fields("run --system shop.yaml --nodes 1 --fault kill --max-recovery 3s --set variant="+test.variant)...)
		checkFolder(t, old, current, dir, test.status)
		if test.status == failed {
			continue
		}
		stored := pick(t, storedSummary(t, dir), "loss_control", "guarantees")
		requireValues(t, "summary", stored, at(current.ask(t, dir, test.status, "check "+folder), 0, "summary"))
	}
}
