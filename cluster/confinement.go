package cluster

import (
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"chaosctl/internal/stdlib/each"
)

// Confinement keeps the processes of one cluster from the files and the servers of the host.
type Confinement interface {
	// Start starts a client, as exec.Cmd.Start does. Its death signal is sent when the cluster is closed.
	Start(cmd *exec.Cmd) error
	// Exempt lets a command that is one of chaosctl's own run without the filter on system calls.
	Exempt(cmd *exec.Cmd)
	// Refusals returns all of the cluster so far.
	Refusals() Refusals
}

// Confinable is a Server that starts processes of its own. A lab calls ConfineTo for each new cluster, before Connect.
type Confinable interface {
	ConfineTo(Confinement)
}

// Refusals are the attempts of a cluster to reach beyond itself.
type Refusals struct {
	Servers []string // addresses, host names and the paths of sockets
	Vacant  []string // addresses at which neither the cluster nor the host has a server
	Files   []string // whose change was refused
	Calls   []string // that the filter cannot check, such as "io_uring"
}

// RefusalsOf returns those of the newest cluster of a server.
func RefusalsOf(s Server) Refusals {
	if c := FactsOf(s).Confinement; c != nil {
		return c.Refusals()
	}
	return Refusals{}
}

// Notes names the refused servers and files, with the way to go on.
func (r Refusals) Notes() (notes []string) {
	if len(r.Servers) > 0 {
		notes = append(notes, "chaosctl refused the connections to "+quoteAll(r.Servers)+", outside the run: replace that server by a role, "+
			`such as a database with "system" or a mock, and give the service its address; --allow lets it reach the real one`)
	}
	if len(r.Files) > 0 {
		notes = append(notes, "chaosctl refused a change of "+quoteAll(r.Files)+", because only the sandbox gives a cluster its own copy: "+
			"use that, or keep such files in {{.Dir}}; --allow lets the service change a real folder")
	}
	return notes
}

// Causes is Notes for a cluster that has failed. Many programs look for an optional server, so only then is a vacant address of interest.
func (r Refusals) Causes() []string {
	if len(r.Vacant) == 0 {
		return r.Notes()
	}
	return append(r.Notes(), "no server of the run listens at "+quoteAll(r.Vacant)+": if the service needs one, add it as a role, "+
		"and give the service its address")
}

// quoteAll sorts the names, so that the notes of different cycles are equal.
func quoteAll(names []string) string {
	return strings.Join(each.Map(slices.Sorted(slices.Values(names)), strconv.Quote), ", ")
}

// Advice is Causes for a cluster that does not start or work at all. Most programs do without a call that they have only tried.
func (r Refusals) Advice() []string {
	advice := r.Causes()
	for _, call := range r.Calls {
		advice = append(advice, fmt.Sprintf("without a sandbox, chaosctl refuses %s, which could change your files: "+
			"use a host with namespaces, or accept that with --allow all", call))
	}
	return advice
}
