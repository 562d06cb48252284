//go:build integration

package hostprobe

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster"
	"chaosctl/cluster/disk/simdisk"
	"chaosctl/cluster/hook/tracer"
	"chaosctl/cluster/lab/feature"
	"chaosctl/cluster/process/child"
	"chaosctl/cluster/process/container"
	"chaosctl/faults/fault"
	"chaosctl/test/support/needs"
)

func TestMain(m *testing.M) {
	helpers := []cluster.Program{fault.FilterProgram(), simdisk.Program(), container.Program(), child.Janitor(nil)}
	if status, isChild := child.Dispatch(slices.Concat(Programs(), tracer.Programs(), helpers), os.Args, os.Stdin, os.Stdout, os.Stderr); isChild {
		os.Exit(status)
	}
	goleak.VerifyTestMain(m)
}

func sandboxedHost(t *testing.T) *Host {
	t.Helper()
	needs.Namespaces(t)
	return InSandbox(nil)
}

// replaceProgram puts a script before a program in the PATH, and returns its path.
func replaceProgram(t *testing.T, name, script string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+script+"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", filepath.Dir(path)+":"+os.Getenv("PATH"))
	return path
}

func wantMissing(t *testing.T, err error, cause string) {
	t.Helper()
	if missing, ok := errors.AsType[*feature.MissingError](err); !ok || !strings.Contains(missing.Cause, cause) || missing.Remedy == "" {
		t.Errorf("got %v, want a missing feature with a remedy and the cause %q", err, cause)
	}
}

// TestRootHasEveryFeature expects as much of this host as the tests of the faults do.
func TestRootHasEveryFeature(t *testing.T) {
	needs.Root(t)
	if runtime.GOARCH != "amd64" {
		t.Skip("needs amd64")
	}
	h := sandboxedHost(t)
	for f := range probes() {
		t.Run(string(f), func(t *testing.T) {
			if err := h.Prove(t.Context(), f); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestProbesWithoutSandbox(t *testing.T) {
	h := WithoutSandbox(nil)
	if err := h.Prove(t.Context(), feature.CopyFiles); err != nil {
		t.Error(err)
	}
	wantMissing(t, h.Prove(t.Context(), feature.Containers), "needs a sandbox")
}

func TestSuccessWithoutEffectProvesNothing(t *testing.T) {
	replaceProgram(t, "cp", "exit 0")
	wantMissing(t, WithoutSandbox(nil).Prove(t.Context(), feature.CopyFiles), "no such file")
}

func TestFeatureIsTriedOnceAndOnlyIfAllowed(t *testing.T) {
	program := replaceProgram(t, "cp", `echo call >>"$0.calls"; echo broken; exit 1`)
	h := WithoutSandbox(nil)
	if err := feature.Require(t.Context(), h, feature.CopyFiles); err != nil {
		t.Errorf("without permission: %v", err)
	}
	for range 2 {
		wantMissing(t, feature.Require(feature.AllowProbes(t.Context()), h, feature.CopyFiles), "broken")
	}
	if calls, _ := os.ReadFile(program + ".calls"); string(calls) != "call\n" {
		t.Errorf("calls: %q, want one", calls)
	}
}

func TestProbeThatHangsIsEnded(t *testing.T) {
	h := sandboxedHost(t)
	h.timeout = 200 * time.Millisecond
	replaceProgram(t, "cp", "sleep 600")
	wantMissing(t, h.Prove(t.Context(), feature.CopyFiles), "no result within 200ms")
}

func TestInterruptedProbeIsNoResult(t *testing.T) {
	h := sandboxedHost(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := h.Prove(ctx, feature.CopyFiles); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want the interruption", err)
	}
	if err := h.Prove(t.Context(), feature.CopyFiles); err != nil {
		t.Errorf("afterwards: %v", err)
	}
}
