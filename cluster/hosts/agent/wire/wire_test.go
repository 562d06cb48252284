//go:build integration

package wire_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"syscall"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/cluster/hosts/agent/wire"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestCalls(t *testing.T) {
	const (
		echo wire.Op[string, int]          = "echo"
		fail wire.Op[wire.None, wire.None] = "fail"
		wait wire.Op[wire.None, string]    = "wait"
	)
	h := wire.Handlers{}
	echo.Handle(h, func(ctx context.Context, text string) (int, error) { return fmt.Fprint(wire.Output(ctx, 1), text) })
	fail.Handle(h, func(_ context.Context, none wire.None) (wire.None, error) {
		return none, fmt.Errorf("open: %w", syscall.ENOENT)
	})
	wait.Handle(h, func(ctx context.Context, _ wire.None) (string, error) {
		<-ctx.Done()
		return "cancelled", nil
	})
	near, far := net.Pipe()
	session, end := context.WithCancelCause(t.Context())
	client := wire.NewClient(session, near)
	var ends sync.WaitGroup
	ends.Go(func() { wire.Serve(t.Context(), far, far, h, func() {}) })
	ends.Go(func() { end(client.Receive(near)) })

	var output bytes.Buffer
	if n, err := echo.Call(t.Context(), client, "\xff\n", nil, &output); n != 2 || err != nil || output.String() != "\xff\n" {
		t.Errorf("echo returned %d, %v and %q", n, err, &output)
	}
	if _, err := fail.Call(t.Context(), client, wire.None{}); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the error %v has lost its cause", err)
	}
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	if text, err := wait.Call(cancelled, client, wire.None{}); text != "cancelled" {
		t.Errorf("a cancelled call returned %q and %v", text, err)
	}
	_ = far.Close()
	if _, err := wait.Call(t.Context(), client, wire.None{}); err == nil {
		t.Error("a call has succeeded without a connection")
	}
	ends.Wait()
}
