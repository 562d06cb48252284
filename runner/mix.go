package runner

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/runner/cycle"
	"chaosctl/runner/race"
	"chaosctl/runner/schedule"
)

// CheckSuitable returns an error if the system or the lab lacks a capability that a fault of the schedule needs.
func CheckSuitable(s schedule.Schedule, service system.Kind, place lab.Kind) error {
	if err := race.CheckSchedule(s); err != nil {
		return err
	}
	return checkNeeds(s, service, place)
}

func checkNeeds(s schedule.Schedule, service system.Kind, place lab.Kind) error {
	if err := checkAttached(s, service.Name, place); err != nil {
		return err
	}
	for _, f := range s.Faults() {
		for _, need := range f.Spec.Needs.System {
			if !slices.Contains(service.Capabilities, need) {
				return fmt.Errorf("%s does not suit %s: %s", f.Spec.Name, service.Name, need.Lack())
			}
		}
		for _, need := range f.Spec.Needs.Lab {
			switch {
			case place.Can(need):
			case place.SharesHost && need == lab.Connections:
				return &fault.UnsupportedError{
					Fault: f.Spec.Name, Reason: fmt.Sprintf("the %s lab intercepts only the connections between different roles", place.Name),
					Remedy: "it needs a sandbox: see chaosctl doctor",
				}
			case place.SharesHost: // the host is the obstacle, and no mistake of the user
				return &fault.UnsupportedError{
					Fault: f.Spec.Name, Reason: fmt.Sprintf("the %s lab cannot %s", place.Name, need), Remedy: "it needs a sandbox: see chaosctl doctor",
				}
			default:
				return fmt.Errorf("%s does not suit the lab %s: it cannot %s", f.Spec.Name, place.Name, need)
			}
		}
	}
	if service.Sharded && s.Nodes > 0 && s.Quorum == 0 {
		return fmt.Errorf("%s is sharded, so a schedule that sets nodes must also set quorum, the copies of one key", service.Name)
	}
	return checkOptions(s, service)
}

// checkKnownToSuit is CheckSuitable for a schedule that the user has not named. It also refuses one that may not reach the system.
func checkKnownToSuit(s schedule.Schedule, service system.Kind, place lab.Kind) error {
	if err := checkNeeds(s, service, place); err != nil {
		return err
	}
	if service.Sharded && s.Quorum > 0 {
		return fmt.Errorf("%s is sharded, so it keeps its numbers of nodes and copies", service.Name)
	}
	for _, f := range s.Faults() {
		for _, need := range f.Spec.Needs.System {
			switch {
			case !slices.Contains(service.Unconfirmed, need):
			case need == system.RejoinsAfterDataLoss:
				return notPromised(f.Spec.Name, string(need), service)
			default:
				return fmt.Errorf("%s may not reach %s, which does not declare the capability %s", f.Spec.Name, service.Name, need)
			}
		}
	}
	return nil
}

func notPromised(fault, word string, service system.Kind) error {
	return fmt.Errorf("%s tests the guarantee %s, which %s does not give: state %[2]s: true in its guarantees, or name the fault",
		fault, word, service.Name)
}

func checkRoom(place lab.Kind, nodes int) error {
	if place.CheckNodes == nil || nodes > MaxNodes {
		return nil
	}
	return place.CheckNodes(nodes)
}

// Supported returns the schedules that the settings, the system, the lab and its host support, and why the others are left out.
func (r Registry) Supported(ctx context.Context, texts []string, settings cycle.Settings, service system.Kind, place lab.Kind) (supported []string, leftOut error) {
	checked := map[cycle.Settings]error{} // a check plans all operations, and most schedules share their settings
	checkWorkload := func(s cycle.Settings) error {
		workload, exists := r.workload(s.Workload)
		if _, isChecked := checked[s]; exists && !isChecked {
			checked[s] = CheckWorkload(workload, service, s, service.Program, nil)
		}
		return checked[s]
	}
	isWorkloadSuitable := checkWorkload(settings) == nil // else the plan reports it, and no schedule is to blame
	var reasons []error
	for _, text := range texts {
		s, err := schedule.Parse(r.FaultsFor(service), text)
		if err == nil {
			err = checkKnownToSuit(s, service, place)
		}
		if err == nil {
			err = s.CheckNodes(settings.With(s.Options).Nodes)
		}
		if err == nil {
			err = checkPromises(s, settings, service)
		}
		if err == nil {
			err = s.CheckQuorum(settings.With(s.Options).Quorum)
		}
		if err == nil {
			err = checkRoom(place, settings.With(s.Options).Nodes)
		}
		if err == nil && (s.Workload != "" || isWorkloadSuitable) {
			err = checkWorkload(settings.With(s.Options))
		}
		if err == nil {
			err = s.Preflight(ctx, place.Host)
		}
		switch {
		case err == nil:
			supported = append(supported, text)
		case !slices.ContainsFunc(reasons, func(other error) bool { return other.Error() == err.Error() }): // schedules share faults
			reasons = append(reasons, err)
		}
	}
	return supported, errors.Join(reasons...)
}

func checkPromises(s schedule.Schedule, settings cycle.Settings, service system.Kind) error {
	for _, f := range s.Faults() {
		if isPromised, _ := settings.Guarantees.Has(f.Spec.Needs.Promise); !isPromised && f.Spec.Needs.Promise != "" {
			return notPromised(f.Spec.Name, f.Spec.Needs.Promise, service)
		}
	}
	return nil
}
