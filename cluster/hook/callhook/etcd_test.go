//go:build integration

package callhook_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/cluster/hook/tracer"
	"chaosctl/test/support/freeport"
)

// BenchmarkProfiledEtcd prints the CPU time of three observed members of etcd, and of their hooks, as a multiple of the usual one.
func BenchmarkProfiledEtcd(b *testing.B) {
	var usual, filtered, traced cost
	for b.Loop() {
		usual.add(runEtcd(b, false, false))
		filtered.add(runEtcd(b, true, true))
		traced.add(runEtcd(b, true, false))
	}
	for name, c := range map[string]cost{"filter": filtered, "tracer": traced} {
		b.ReportMetric(float64(c.nodes)/float64(usual.nodes), name+"-nodes-x")
		b.ReportMetric(float64(c.nodes+c.others-usual.others)/float64(usual.nodes), name+"-with-hook-x")
	}
}

// cost is CPU time. The others are the clients, the listeners and the tracers.
type cost struct{ nodes, others time.Duration }

func (c *cost) add(other cost) {
	c.nodes += other.nodes
	c.others += other.others
}

func cpuTime() (total time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var usage syscall.Rusage
		syscall.Getrusage(who, &usage)
		total += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	return total
}

func runEtcd(b *testing.B, isProfiled, hasFilter bool) (c cost) {
	b.Helper()
	const members, clients, writes = 3, 4, 500
	began := cpuTime()
	var clientURLs, peerURLs, peers []string
	for i := range members {
		clientURLs = append(clientURLs, fmt.Sprint("http://127.0.0.1:", freeport.New(b)))
		peerURLs = append(peerURLs, fmt.Sprint("http://127.0.0.1:", freeport.New(b)))
		peers = append(peers, fmt.Sprintf("m%d=%s", i, peerURLs[i]))
	}
	hooks, _ := callhook.Builder(func(step func(context.Context) error) { b.Cleanup(func() { step(context.Background()) }) })()
	var commands []*exec.Cmd
	var watches sync.WaitGroup
	for i := range members {
		task := tracer.Task{Query: filecall.Query{Dir: b.TempDir(), ReportsSteps: true}}
		cmd := exec.Command("etcd", "--name", fmt.Sprint("m", i), "--data-dir", task.Dir, "--initial-cluster", strings.Join(peers, ","),
			"--listen-client-urls", clientURLs[i], "--advertise-client-urls", clientURLs[i],
			"--listen-peer-urls", peerURLs[i], "--initial-advertise-peer-urls", peerURLs[i])
		hook := hooks.Node(i, task.Dir, func(func(*exec.Cmd) error) {})
		if hasFilter {
			hook.Include(callhook.Needs(task)...)
		}
		gate := hook.NewGate()
		must(b, hook.Wrap(cmd))
		must(b, cmd.Start())
		b.Cleanup(func() { cmd.Process.Kill() })
		commands = append(commands, cmd)
		if run := gate.Await(b.Context()); isProfiled {
			w, err := hook.WatchStart(run, task)
			must(b, err)
			<-w.Events
			watches.Go(func() {
				defer w.Close()
				for range w.Events {
				}
			})
		}
		gate.Open()
	}
	var load sync.WaitGroup
	for i := range clients {
		load.Go(func() { put(b, clientURLs[i%members], writes) })
	}
	load.Wait()
	for _, cmd := range commands {
		cmd.Process.Kill()
		cmd.Wait()
		c.nodes += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	watches.Wait()
	c.others = cpuTime() - began - c.nodes
	return c
}

func put(b *testing.B, url string, writes int) {
	b.Helper()
	client := &http.Client{Transport: &http.Transport{}}
	defer client.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(b.Context(), 2*time.Minute)
	defer cancel()
	for range writes {
		err := cluster.Await(ctx, 50*time.Millisecond, func(context.Context) error {
			response, err := client.Post(url+"/v3/kv/put", "application/json", strings.NewReader(`{"key": "a2V5", "value": "dmFsdWU="}`))
			if err != nil {
				return err
			}
			defer response.Body.Close()
			if body, _ := io.ReadAll(response.Body); response.StatusCode != http.StatusOK {
				return fmt.Errorf("%s: %s", response.Status, body)
			}
			return nil
		})
		if err != nil {
			b.Error(err)
			return
		}
	}
}
