package cluster

import (
	"fmt"
	"os/exec"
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

// Notes returns a sentence for each refusal, with the way to go on.
func (r Refusals) Notes() (notes []string) {
	for _, server := range r.Servers {
		notes = append(notes, fmt.Sprintf("chaosctl refused the connections to %q, which is outside the run: replace that server by a role, "+
			"such as a database with \"system\" or a mock, and give the service its address; --allow lets it reach the real one", server))
	}
	for _, file := range r.Files {
		notes = append(notes, fmt.Sprintf("chaosctl refused a change of %q, because it cannot give a cluster its own copy on this host: "+
			"keep the file in {{.Dir}}, or use a host with namespaces; --allow lets the service change the real one", file))
	}
	return notes
}

// Causes is Notes for a cluster that has failed. Many programs look for an optional server, so only then is a vacant address of interest.
func (r Refusals) Causes() []string {
	causes := r.Notes()
	for _, address := range r.Vacant {
		causes = append(causes, fmt.Sprintf("no server of the run listens at %q: if the service needs one, add it as a role, "+
			"and give the service its address", address))
	}
	return causes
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
