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
	Files   []string // whose change was refused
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
