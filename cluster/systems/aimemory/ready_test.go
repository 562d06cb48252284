package aimemory_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/test/support/freeport"
)

func TestReadyWaitsForHealth(t *testing.T) {
	var requests, concurrent, maxConcurrent atomic.Int32
	node := serve(t, func(w http.ResponseWriter, r *http.Request) {
		maxConcurrent.Store(max(maxConcurrent.Load(), concurrent.Add(1)))
		defer concurrent.Add(-1)
		if r.URL.Path != "/api/v1/health" {
			t.Errorf("path = %s", r.URL.Path)
		}
		if requests.Add(1) < 4 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	if err := newAdapter(t, 0).Ready(t.Context(), node); err != nil {
		t.Fatal(err)
	}
	if requests.Load() != 4 || maxConcurrent.Load() != 1 {
		t.Errorf("%d requests, %d at once, want 4 and 1", requests.Load(), maxConcurrent.Load())
	}
}

func TestReadyWaitsForAListener(t *testing.T) {
	address := fmt.Sprint("127.0.0.1:", freeport.New(t))
	server := &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}
	started := make(chan error, 1)
	go func() {
		time.Sleep(20 * time.Millisecond)
		listener, err := net.Listen("tcp", address)
		started <- err
		if err == nil {
			server.Serve(listener)
		}
	}()
	t.Cleanup(func() { server.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	if err := newAdapter(t, 0).Ready(ctx, nodeAt(address)); err != nil {
		t.Error(err)
	}
	if err := <-started; err != nil {
		t.Fatal(err)
	}
}

func TestReadyLimitsItsRequests(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	var requests atomic.Int32
	node := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) == 16 {
			cancel()
		}
		http.Error(w, "the index is broken", http.StatusServiceUnavailable)
	})
	began := time.Now()
	err := newAdapter(t, 0).Ready(ctx, node)
	if err == nil || !strings.Contains(err.Error(), "503 the index is broken") {
		t.Errorf("error = %v, want the response of the node", err)
	}
	if took := time.Since(began); took < 300*time.Millisecond {
		t.Errorf("%d requests in %v", requests.Load(), took)
	}
}

func TestReadyReturnsTheLastError(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	node, wrote := nodeAt(fmt.Sprint("127.0.0.1:", freeport.New(t))), make(chan struct{})
	node.Wrote = wrote
	go func() {
		select {
		case wrote <- struct{}{}: // Ready receives it only after a check
			cancel()
		case <-ctx.Done():
		}
	}()
	err := newAdapter(t, 0).Ready(ctx, node)
	if err == nil || !strings.Contains(err.Error(), "connection refused") {
		t.Errorf("error = %v, want the refused connection", err)
	}
}
