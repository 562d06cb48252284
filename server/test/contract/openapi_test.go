//go:build integration

package contract

import (
	"net/http"
	"sync"
	"testing"

	"chaosctl/server/test/openapitest"
)

// openapiChecker checks responses against the server's OpenAPI document, which it reads once.
type openapiChecker struct {
	mu      sync.Mutex
	checker *openapitest.Checker
}

var openapi openapiChecker

func (c *openapiChecker) check(t testing.TB, method, path string, r response) {
	t.Helper()
	err := c.load(t).Check(openapitest.Response{
		Method: method, Path: path, Status: r.status, ContentType: r.header.Get("Content-Type"), Body: r.body,
	})
	if err != nil {
		t.Errorf("the response does not match the OpenAPI document: %v", err)
	}
}

func (c *openapiChecker) load(t testing.TB) *openapitest.Checker {
	t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.checker != nil {
		return c.checker
	}
	n := startNode(t)
	defer n.kill()
	r, err := n.do(t.Context(), http.MethodGet, "/api/v1/openapi.json", nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if c.checker, err = openapitest.New(r.body); err != nil {
		t.Fatal(err)
	}
	return c.checker
}
