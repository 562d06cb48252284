package main

import (
	"errors"
	"io"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"

	"chaosctl/test/suites/containers/plan"
)

const (
	// workTime is the length of a job and of a shutdown. An engine that does not wait for them acts within it.
	workTime = 300 * time.Millisecond
	// overtime is far above a short grace period, and below the default one.
	overtime = 9 * time.Second
)

// server offers the steps that the observer asks for.
type server struct{ plan.Service }

func runService(name string) error {
	signals := stopSignals()
	if err := startWorker(name); err != nil {
		return err
	}
	var a Assignment
	if err := call(plan.Observer, "Start", Arrival{name, ownAddress()}, &a); err != nil {
		return err
	}
	switch {
	case a.Fails:
		return errors.New("this start fails as planned")
	case a.Service.IsJob:
		return runJob(a.Service)
	}
	if err := serve(server{a.Service}); err != nil {
		return err
	}
	received := <-signals
	if a.Service.IgnoredGrace > 0 {
		<-time.After(overtime)
		return report(name, plan.Report{"outlived its grace period": "true"})
	}
	<-time.After(workTime)
	return report(name, plan.Report{"shut down on": received.String()})
}

func runJob(s plan.Service) error {
	if s.IsBroken {
		return errors.New("this job fails as planned")
	}
	facts := inspect(s)
	maps.Copy(facts, writeFiles(s))
	if err := report(s.Name, facts); err != nil {
		return err
	}
	<-time.After(workTime)
	mayEnd := false
	if !await(func() bool { return call(plan.Observer, "Complete", s.Name, &mayEnd) == nil && mayEnd }) {
		return errors.New("a service that this job awaits did not start")
	}
	return nil
}

func runCheck(name string) error {
	var a Assignment
	if err := call(plan.Observer, "Check", name, &a); err != nil {
		return err
	}
	if a.Hangs {
		<-time.After(time.Hour)
	}
	if a.Fails {
		return errors.New("not healthy")
	}
	return nil
}

func stopSignals() <-chan os.Signal {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGUSR1)
	return signals
}

func child(arguments ...string) *exec.Cmd { return exec.Command(os.Args[0], arguments...) }

// startWorker starts a second process, which shows whom a stop signals. It returns when the worker has its handler.
func startWorker(name string) error {
	cmd := child("worker", name)
	output, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	_, err = io.ReadAll(output)
	return err
}

func runWorker(name string) error {
	signals := stopSignals()
	os.Stdout.Close()
	received := <-signals
	return report(name, plan.Report{"signal to the worker": received.String()})
}

// Exit ends the process.
func (server) Exit(code int, _ *bool) error {
	os.Exit(code)
	return nil
}

// Step is a part of the plan that all servers run.
type Step struct {
	Name  string
	Peers []Peer
}

// Run replies with the observations of a step.
func (s server) Run(step Step, facts *plan.Report) error {
	switch step.Name {
	case "inspect":
		*facts = inspect(s.Service)
	case "write":
		*facts = writeFiles(s.Service)
	case "list":
		*facts = listFiles(s.Service)
	case "resolve":
		*facts = resolveNames(s.Service, step.Peers)
	case "exhaust":
		*facts = exhaustLimits(s.Service)
	default:
		return errors.New("unknown step")
	}
	return nil
}
