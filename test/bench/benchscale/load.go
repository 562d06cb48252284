package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// usage holds the counters of a server since its start.
type usage struct {
	Messages float64 `json:"in_msgs"`
	Received float64 `json:"in_bytes"`
	Sent     float64 `json:"out_bytes"`
	Memory   float64 `json:"mem"`
	cpu      float64 // seconds
	written  float64 // bytes
}

// load runs a short and a long campaign of the fastest cycles. Their difference is the load of the cycles, without the programs.
func (b bench) load() error {
	const short, long = 20, 220
	port, portErr := freePort()
	monitor, monitorErr := freePort()
	config := fmt.Sprintf("port: %d\nhttp: \"127.0.0.1:%d\"\njetstream { store_dir: engine }\nauthorization { token: bench%d }\n", port, monitor, os.Getpid())
	if err := errors.Join(portErr, monitorErr, os.WriteFile(filepath.Join(b.dir, "engine.conf"), []byte(config), 0o600)); err != nil {
		return err
	}
	server, url := b.command("engine engine.conf"), fmt.Sprintf("--engine nats://bench%d@127.0.0.1:%d", os.Getpid(), port)
	for _, cmd := range []*exec.Cmd{server, b.command("worker -q --dir . " + url), b.command("worker -q --dir . " + url)} {
		if err := startAndAwait(cmd); err != nil {
			return err
		}
		defer func() { _, _ = cmd.Process.Signal(syscall.SIGTERM), cmd.Wait() }() //nolint:gocritic // all three run until the end
	}
	var at [3]usage
	var seconds [3]float64
	for i, cycles := range []int{0, short, long} {
		var err error
		if cycles > 0 {
			took, err := b.run(cycles, fmt.Sprintf("--id load-%d --fault kill_primary_mid_write %s", i, url))
			if seconds[i] = took.Seconds(); err != nil {
				return err
			}
		}
		if at[i], err = readUsage(server.Process.Pid, monitor); err != nil {
			return err
		}
	}
	fmt.Printf("load on the engine, kill_primary_mid_write on 2 workers at %.1f cycles per second:\n", (long-short)/(seconds[2]-seconds[1]))
	for _, figure := range []struct {
		name string
		of   func(usage) float64
	}{
		{"messages received", func(u usage) float64 { return u.Messages }}, {"KB received", func(u usage) float64 { return u.Received / 1e3 }},
		{"KB sent", func(u usage) float64 { return u.Sent / 1e3 }}, {"KB written to disk", func(u usage) float64 { return u.written / 1e3 }},
		{"ms of CPU", func(u usage) float64 { return u.cpu * 1e3 }},
	} {
		first, second := figure.of(at[1])-figure.of(at[0]), figure.of(at[2])-figure.of(at[1])
		perCycle := (second - first) / (long - short)
		fmt.Printf("  %-19s %7.1f per cycle %9.0f per campaign\n", figure.name, perCycle, first-short*perCycle)
	}
	fmt.Printf("  %.0f MB of memory at the end\n", at[2].Memory/1e6)
	return nil
}

func freePort() (int, error) {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return 0, err
	}
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	if err := listener.Close(); err != nil {
		return 0, err
	}
	return strconv.Atoi(port)
}

// startAndAwait starts an engine or a worker, and waits until it says that it is ready.
func startAndAwait(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	stderr, err := cmd.StderrPipe() // the few lines that follow fit into the pipe
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return err
	}
	last := ""
	for lines := bufio.NewScanner(stderr); lines.Scan(); {
		if last = lines.Text(); strings.Contains(last, "listens") || strings.Contains(last, "ready=true") {
			return nil
		}
	}
	return fmt.Errorf("%s: %w: %s", cmd.Args[1], cmd.Wait(), last)
}

func readUsage(pid, monitor int) (u usage, err error) {
	request, err := http.NewRequestWithContext(context.Background(), http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d/varz", monitor), http.NoBody)
	if err != nil {
		return u, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return u, err
	}
	defer response.Body.Close()
	stat, statErr := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	io, _ := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid)) // some kernels lack it
	if err := errors.Join(statErr, json.NewDecoder(response.Body).Decode(&u)); err != nil {
		return u, err
	}
	const userTime, ticksPerSecond = 13, 100 // see proc_pid_stat(5)
	for _, field := range strings.Fields(string(stat))[userTime : userTime+2] {
		ticks, _ := strconv.ParseFloat(field, 64)
		u.cpu += ticks / ticksPerSecond
	}
	if _, rest, ok := strings.Cut(string(io), "\nwrite_bytes: "); ok {
		_, err = fmt.Sscan(rest, &u.written)
	}
	return u, err
}
