// Probe is the only program in the containers that are compared with Docker. It reports what it sees to an observer, which is a probe too.
//
// Its first argument selects its part: observer, begin, service, check, or one of the child processes of a service.
package main

import (
	"errors"
	"fmt"
	"log"
	"net"
	"net/rpc"
	"os"
	"time"

	"chaosctl/test/suites/containers/plan"
)

const (
	// patience bounds the wait for something that must happen, so it passes only if there is a difference.
	patience = 40 * time.Second
)

func main() {
	if len(os.Args) < 2 {
		log.Fatal("usage: probe PART [ARGUMENT]")
	}
	if err := run(os.Args[1], os.Args[len(os.Args)-1]); err != nil {
		log.Fatal(err)
	}
}

func run(part, argument string) error {
	switch part {
	case "observer":
		return runObserver(argument)
	case "begin":
		return sendBegin()
	case "service":
		return runService(argument)
	case "check":
		return runCheck(argument)
	case "worker":
		return runWorker(argument)
	case "orphan":
		return leaveOrphan()
	case "memory":
		return useMemory()
	case "threads":
		startThreads(manyThreads)
		return nil
	case "nothing":
		return nil
	}
	return fmt.Errorf("unknown part %q", part)
}

// await polls a condition, and reports whether it came true in time.
func await(condition func() bool) bool {
	deadline := time.Now().Add(patience)
	ticks := time.Tick(25 * time.Millisecond)
	for !condition() {
		if now := <-ticks; now.After(deadline) {
			return false
		}
	}
	return true
}

// call runs a method of the probe on a host, as soon as that listens.
func call(host, method string, argument, reply any) error {
	var client *rpc.Client
	var err error
	await(func() bool {
		client, err = rpc.Dial("tcp4", net.JoinHostPort(host, plan.Port))
		return err == nil
	})
	if err != nil {
		return err
	}
	err = client.Call("Probe."+method, argument, reply)
	return errors.Join(err, client.Close())
}

// serve offers the methods of a receiver in the background.
func serve(receiver any) error {
	server := rpc.NewServer()
	if err := server.RegisterName("Probe", receiver); err != nil {
		return err
	}
	listener, err := net.Listen("tcp4", ":"+plan.Port) //nolint:noctx // it ends with the process
	if err != nil {
		return err
	}
	go server.Accept(listener)
	return nil
}

// Message carries the observations of a service.
type Message struct {
	Service string
	Facts   plan.Report
}

func report(service string, facts plan.Report) error {
	return call(plan.Observer, "Record", Message{service, facts}, nil)
}
