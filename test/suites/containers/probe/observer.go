package main

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"chaosctl/test/suites/containers/plan"
)

// quietTime lets a restart show that must not happen. If a busy host delays that restart further, a difference is missed, but none is invented.
const quietTime = 2 * time.Second

// observer leads the probes through their plans, one step at a time.
type observer struct {
	*registry
	plans []plan.Service
}

func runObserver(text string) error {
	var plans []plan.Service
	if err := json.Unmarshal([]byte(text), &plans); err != nil {
		return err
	}
	o := observer{newRegistry(plans), plans}
	if err := serve(o.registry); err != nil {
		return err
	}
	go o.printReport()
	begin := sync.OnceFunc(func() { close(o.begun) })
	// Any other request is acknowledged too, because a campaign needs a workload.
	return http.ListenAndServe(":8080", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == plan.BeginPath {
			begin()
		}
	}))
}

// sendBegin runs in the container of the observer.
func sendBegin() (err error) {
	await(func() bool {
		var response *http.Response
		response, err = http.Post("http://127.0.0.1:8080"+plan.BeginPath, "", nil) //nolint:noctx // the comparison has a time limit
		if err == nil {
			response.Body.Close()
		}
		return err == nil
	})
	return err
}

func (o observer) printReport() {
	<-o.begun
	err := o.runSteps()
	for _, s := range o.plans {
		o.record(s.Name, "starts", o.progress(s.Name).starts)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if err != nil {
		o.facts[plan.FailureKey] = err.Error()
	}
	text, _ := json.Marshal(o.facts) // it has only strings
	fmt.Println(plan.ReportLine + string(text))
}

func (o observer) runSteps() error {
	for _, s := range o.plans {
		isUp := await(func() bool {
			p := o.progress(s.Name)
			return p.starts > s.FailedStarts && p.isCompleted == s.IsJob
		})
		if !isUp {
			return fmt.Errorf("%s did not start, or did not complete", s.Name)
		}
	}
	servers := slices.DeleteFunc(slices.Clone(o.plans), func(s plan.Service) bool { return s.IsJob })
	if err := o.ask(servers, "", "inspect", "write", "list", "resolve", "exhaust"); err != nil {
		return err
	}
	var quietUntil time.Time
	for _, s := range servers {
		if err := o.crash(s); err != nil {
			return err
		}
		if s.StaysDown {
			quietUntil = time.Now().Add(quietTime)
		}
	}
	for _, s := range servers {
		if err := o.requestFault(s); err != nil {
			return err
		}
	}
	<-time.After(time.Until(quietUntil))
	var survivors []plan.Service
	for _, s := range servers {
		if s.StaysDown {
			o.record(s.Name, "resolves while it is down", lookup(net.DefaultResolver, s.Name, nil) != unknownName)
		} else {
			survivors = append(survivors, s)
		}
	}
	return o.ask(survivors, " at the end", "inspect", "list", "resolve")
}

// Peer is a running server.
type Peer struct {
	Service string
	Address string
	Names   []string
}

// ask runs each step on all servers before the next one, and records the replies with a suffix.
func (o observer) ask(servers []plan.Service, suffix string, steps ...string) error {
	var peers []Peer
	for _, s := range servers {
		peers = append(peers, Peer{s.Name, o.progress(s.Name).address, s.Names})
	}
	for _, step := range steps {
		for _, peer := range peers {
			var facts plan.Report
			if err := call(peer.Address, "Run", Step{step, peers}, &facts); err != nil {
				return fmt.Errorf("%s of %s: %w", step, peer.Service, err)
			}
			for key, value := range facts {
				o.record(peer.Service, key+suffix, value)
			}
		}
	}
	return nil
}

func (o observer) crash(s plan.Service) error {
	for i, code := range s.Exits {
		before := o.progress(s.Name)
		_ = call(before.address, "Exit", code, nil) // it ends without a reply
		if s.StaysDown && i == len(s.Exits)-1 {
			break
		}
		if !await(func() bool { return o.progress(s.Name).starts > before.starts }) {
			return fmt.Errorf("%s did not return after the exits %v", s.Name, s.Exits[:i+1])
		}
	}
	return nil
}

func (o observer) requestFault(s plan.Service) error {
	if s.Fault == "" {
		return nil
	}
	before := o.progress(s.Name)
	requested := time.Now()
	hasReturned := await(func() bool {
		fmt.Println(plan.FaultLine + s.Name)
		return o.progress(s.Name).starts > before.starts
	})
	if !hasReturned {
		return fmt.Errorf("%s did not return after %s", s.Name, s.Fault)
	}
	if s.IgnoredGrace > 0 {
		o.record(s.Name, "got its grace period", time.Since(requested) >= s.IgnoredGrace)
	}
	return nil
}
