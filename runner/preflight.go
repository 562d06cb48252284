package runner

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/lab/feature"
	"chaosctl/cluster/system"
)

// BinaryError reports that the server under test cannot be run.
type BinaryError struct{ Path, Reason, Package string }

func (e *BinaryError) Error() string {
	remedy := ""
	if e.Package != "" {
		remedy = "install it, on Debian with: apt-get install " + e.Package + "; or "
	}
	return fmt.Sprintf("cannot run the server %s: %s; %sgive another one with --bin", e.Path, e.Reason, remedy)
}

// Preflight returns every reason why this host cannot run the plan, joined: a *BinaryError, and the errors of the faults and of the
// lab. It leaves nothing behind.
func (p *Plan) Preflight(ctx context.Context) error {
	ctx = feature.AllowProbes(ctx) // a program that runs a plan serves child processes
	errs := []error{nil, p.checkNextProgram(), p.FetchImages(ctx, p.Service, io.Discard)}
	if len(p.Hosts) == 0 || filepath.IsAbs(p.Binary) { // otherwise the lab looks for it on the hosts
		errs[0] = CheckProgram(p.Service, p.Binary)
	}
	for _, s := range p.Schedules {
		errs = append(errs, s.Preflight(ctx, p.Place.Host))
	}
	errs = append(errs, p.checkService(ctx))
	if p.Place.Check != nil {
		errs = append(errs, p.Place.Check(ctx))
	}
	return errors.Join(errs...)
}

// checkService returns a *lab.UnavailableError if the host lacks something that the nodes need, whatever the faults are.
func (p *Plan) checkService(ctx context.Context) (err error) {
	if len(p.Service.Images) > 0 {
		err = feature.Require(ctx, p.Place.Host, feature.Containers)
	}
	if err == nil && p.Service.Preflight != nil {
		err = p.Service.Preflight(ctx, p.Place.Host)
	}
	if err != nil {
		return &lab.UnavailableError{Err: err}
	}
	return nil
}

// checkNextProgram accepts any file for a described service, whose command may pass it to an interpreter.
func (p *Plan) checkNextProgram() error {
	if p.NextBinary == "" {
		return nil
	}
	problem, ok := errors.AsType[*BinaryError](CheckProgram(system.Kind{Program: p.NextBinary}, p.NextBinary))
	if !ok || p.Service.Program == "" && problem.Reason == notExecutable {
		return nil
	}
	return &FieldError{Field: "bin-next", Problem: fmt.Sprintf("cannot run %s: %s", problem.Path, problem.Reason)}
}

const notExecutable = "it is not executable"

// CheckProgram returns a *BinaryError if the system needs a program, and the one at the path cannot be run.
func CheckProgram(service system.Kind, path string) error {
	if service.Program == "" {
		return nil
	}
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return &BinaryError{path, errors.Unwrap(err).Error(), service.Package}
	case info.IsDir():
		return &BinaryError{path, "it is a directory", ""}
	case info.Mode()&0o111 == 0:
		return &BinaryError{path, notExecutable, ""}
	}
	return nil
}
