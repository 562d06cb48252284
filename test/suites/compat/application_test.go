//go:build e2e

package compat_test

import (
	"path/filepath"
	"strings"
	"testing"
)

// application has steps, saved values and both kinds of invariants. One is broken unless LIMIT is large.
const application = `name: shop
node: {command: "BIN/chaosctl example-store {{.Address}} {{.Dir}} {{.Peers}}", port: 8080, ready: {request: GET /health}, ready_timeout: 1m}
operations:
  order: {request: "PUT /keys/{{.Key}}", body: '{"id": "{{.Key}}", "amount": {{random 1 9}}}', weight: 3, retries: 2}
  checkout:
    - {request: "PUT /keys/{{.Key}}", body: '{"id": "{{.Key}}", "amount": 1}'}
    - {request: "GET /keys/{{.Key}}", save: {cart: .id}}
    - {request: "PUT /keys/{{.Values.cart}}-paid", body: '{"amount": 1}'}
invariants:
  orders_are_kept: {request: GET /keys, result: 'tojson as $all | all($acked[]; .key as $key | $all | contains($key))', when: eventually}
  few_orders: {request: GET /keys, result: length < LIMIT}
`

func checkApplication(t *testing.T, old, current programs) {
	for limit, status := range map[string]int{"1000000": passed, "10": failed} {
		dir := t.TempDir()
		writeFile(t, filepath.Join(dir, "app.yaml"), strings.NewReplacer("BIN", old.bin, "LIMIT", limit).Replace(application))
		old.record(t, dir, status, "run", "--system", "app.yaml", "--fault", "kill(node=2)", "--writes", "40")
		checkFolder(t, old, current, dir, status)
		current.output(t, dir, status, "chaosctl", "replay", folder, "--cycle", "1")
	}
}
