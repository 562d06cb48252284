package operations

import (
	"errors"

	"chaosctl/metrics/history"
	"chaosctl/runner/load"
	"chaosctl/runner/load/application"
)

// DriversKind returns the workload that sends nothing, and so leaves the load to the drivers of a description.
func DriversKind() load.Kind {
	return load.Kind{Name: history.Drivers, Summary: "only the drivers of a description, such as a k6 script", Family: history.Drivers, New: startIdle}
}

// CallsKind returns the workload whose faults hit the calls of the drivers.
func CallsKind() load.Kind {
	return load.Kind{Name: history.Calls, Summary: "one run of a test suite, with faults at its HTTP calls", Family: history.Drivers, New: startIdle}
}

func startIdle(env load.Env) (load.Workload, error) {
	if app, ok := env.Server.(application.DriverRunner); !ok || len(app.Drivers())+len(app.SweptDrivers()) == 0 {
		return load.Workload{}, errors.New("the system has no drivers")
	}
	return load.Workload{Liveness: func(load.Check) load.Checklist { return load.Checklist{} }}, nil
}
