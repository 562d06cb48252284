//go:build integration

package sandbox_test

import (
	"context"
	"fmt"
	"io"
	"math"
	"net"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/cluster/sandbox"
)

// stream sends data from node 0 to node 1 as fast as it can until the test ends. It returns the number of bytes that have arrived.
func (n *testNetwork) stream(t *testing.T) *atomic.Int64 {
	t.Helper()
	var listener net.Listener
	var sender net.Conn
	if err := n.Do(t.Context(), 1, func() (err error) { listener, err = net.Listen("tcp4", n.Address(1)+":0"); return err }); err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	if err := n.Do(t.Context(), 0, func() (err error) { sender, err = net.Dial("tcp4", listener.Addr().String()); return err }); err != nil {
		t.Fatal(err)
	}
	receiver, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { sender.(*net.TCPConn).SetLinger(0); sender.Close(); receiver.Close() })
	arrived := &atomic.Int64{}
	go func() {
		for data := make([]byte, 64<<10); ; {
			if _, err := sender.Write(data); err != nil {
				return
			}
		}
	}()
	go func() {
		for err := error(nil); err == nil; {
			var size int64
			size, err = io.CopyN(io.Discard, receiver, 4<<10)
			arrived.Add(size)
		}
	}()
	return arrived
}

// TestThrottle measures the data that TCP delivers. A busy machine can only lower it, so one of several seconds must be right.
func TestThrottle(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 2)
		for _, rate := range []int64{1e6, 10e6, 100e6} {
			limit := impaired(t)(n.Traffic().Throttle(t.Context(), []link{{From: 0, To: 1}}, rate))
			t.Run(fmt.Sprint(rate), func(t *testing.T) {
				arrived, began := n.stream(t), time.Now()
				var share float64
				for try := 0; try < 20 && math.Abs(share-1) > 0.1; try++ {
					before, start := arrived.Load(), time.Now()
					time.Sleep(time.Second)
					share = float64(8*(arrived.Load()-before)) / time.Since(start).Seconds() / float64(rate)
					t.Logf("TCP delivered %.1f %% of the rate", 100*share)
				}
				if mean := float64(8*arrived.Load()) / time.Since(began).Seconds(); math.Abs(share-1) > 0.1 || mean > 1.01*float64(rate) {
					t.Errorf("TCP delivered %.0f %% of the rate at last, and %.0f bit/s on average", 100*share, mean)
				}
				if got := limit.Throughput(); got.Bytes < arrived.Load()/2 || got.BusiestRate > rate || dropped(t, limit) == 0 {
					t.Errorf("the evidence is %+v after %d bytes", got, arrived.Load())
				}
			})
			heal(t, limit)
		}
		before := n.stream(t)
		for deadline := time.Now().Add(10 * time.Second); before.Load() < 200<<20; time.Sleep(10 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatalf("only %d bytes arrived in 10 s after the heal", before.Load())
			}
		}
	})
}

func TestTrafficOfPorts(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 3)
		own, other := n.Traffic(sandbox.PortRange{First: 80, Last: 80}, sandbox.PortRange{First: 19070, Last: 19080}), n.Traffic(sandbox.PortRange{First: 81, Last: 81})
		links := []link{{From: 2, To: 0}}
		spared := impaired(t)(other.Cut(t.Context(), links))
		n.wantCut(t, "with another port")
		hit := impaired(t)(own.Cut(t.Context(), links))
		n.wantCut(t, "with the port", links...)
		if got := n.run(t, 0, "ask %s", n.endpoint(2)); got == "ok" {
			t.Error("answers from the port passed the cut")
		}
		if dropped(t, spared) != 0 || dropped(t, hit) == 0 {
			t.Errorf("dropped %d packets of another port and %d of the port", dropped(t, spared), dropped(t, hit))
		}
		heal(t, hit)
		heal(t, spared)

		skipping, relaying := &intercepted{}, &intercepted{}
		for _, layer := range []struct {
			sandbox.Traffic
			*intercepted
		}{{other, skipping}, {own, relaying}} {
			stop, err := layer.Intercept(t.Context(), 0, layer.handle)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { stop(context.WithoutCancel(t.Context())) })
		}
		wantRelayed(t, n, true, relaying)
		wantRelayed(t, n, false, skipping)
	})
}

func TestFailLookups(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 3)
		wantResolved := func(node int, key string, want bool) {
			t.Helper()
			var output strings.Builder
			cmd := exec.Command("getent", "hosts", key)
			cmd.Stdout, cmd.Env = &output, []string{"RES_OPTIONS=timeout:1 attempts:1"}
			if err := n.Start(t.Context(), node, cmd); err != nil {
				t.Fatal(err)
			}
			_ = cmd.Wait()
			if got := strings.Join(strings.Fields(output.String()), " ") == n.Address(1)+" node1"; got != want {
				t.Errorf("node %d resolves %s to %q, want success = %v", node, key, output.String(), want)
			}
		}
		stop, err := n.ServeNames()
		if err != nil {
			t.Fatal(err)
		}
		for _, failure := range []sandbox.LookupFailure{sandbox.ServerFailure, sandbox.NoSuchName, sandbox.NoAnswer} {
			failed, err := n.FailLookups([]link{{From: 0, To: 1}}, failure)
			if err != nil {
				t.Fatal(err)
			}
			wantResolved(2, "node1", true)
			wantResolved(1, "node1", true)
			if queries, _ := failed.Packets(t.Context()); queries != 0 {
				t.Errorf("%s: %d queries of other nodes failed", failure, queries)
			}
			wantResolved(0, n.Address(1), false)
			if failure != sandbox.NoAnswer {
				wantResolved(0, "node1", false)
			}
			if queries, _ := failed.Packets(t.Context()); queries == 0 || failed.Heal(t.Context()) != nil {
				t.Errorf("%s: counted no query, or did not heal", failure)
			}
			wantResolved(0, "node1", true)
			wantResolved(0, n.Address(1), true)
		}
		if err := stop(); err != nil {
			t.Fatal(err)
		}
		wantResolved(0, "node1", true)
	})
}
