package kube

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster/hosts/attach"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/each"
)

// Pod is a part of the object of that name.
type Pod struct {
	Metadata struct {
		Name, GenerateName, DeletionTimestamp string
		Labels, Annotations                   map[string]string
		OwnerReferences                       []struct{ Kind string }
	}
	Spec struct {
		NodeName, RestartPolicy string
		Containers              []struct{ Name string }
		Volumes                 []volume

		TerminationGracePeriodSeconds int
	}
	Status struct {
		Phase, Message    string
		ContainerStatuses []Status
	}
}

type volume struct{ EmptyDir, Ephemeral, PersistentVolumeClaim, HostPath *struct{} }

// Status is that of one container.
type Status struct {
	Name, ContainerID string
	State, LastState  struct {
		Waiting    struct{ Reason, Message string }
		Terminated struct{ ContainerID string }
	}
}

var fullID = regexp.MustCompile(`[0-9a-f]{64}$`)

// ID returns that of the latest run, or "".
func (s Status) ID() string { return fullID.FindString(s.ContainerID) }

// EndedID returns that of the latest run that has ended, or "".
func (s Status) EndedID() string {
	return fullID.FindString(cmp.Or(s.State.Terminated.ContainerID, s.LastState.Terminated.ContainerID))
}

// Container returns the status of a container. Without a name, it takes the default of the pod, or its only one.
func (p Pod) Container(name string) (Status, error) {
	names := each.Map(p.Spec.Containers, func(c struct{ Name string }) string { return c.Name })
	if name = cmp.Or(name, p.Metadata.Annotations["kubectl.kubernetes.io/default-container"]); name == "" && len(names) == 1 {
		name = names[0]
	}
	if !slices.Contains(names, name) {
		return Status{}, fmt.Errorf("the pod %s has the containers %s: name one of them in attach.kubernetes.container", p.Metadata.Name, strings.Join(names, ", "))
	}
	for _, s := range p.Status.ContainerStatuses {
		if s.Name == name {
			return s, nil
		}
	}
	return Status{Name: name}, nil
}

// KeepsName reports whether the replacement of the pod has the same name.
func (p Pod) KeepsName() bool {
	return slices.Contains(p.Metadata.OwnerReferences, struct{ Kind string }{"StatefulSet"})
}

// Controller returns the name of its Deployment, StatefulSet or DaemonSet, or "".
func (p Pod) Controller() string {
	return strings.TrimSuffix(strings.TrimSuffix(p.Metadata.GenerateName, "-"), "-"+p.Metadata.Labels["pod-template-hash"])
}

// Grace returns how long the kubelet waits between SIGTERM and SIGKILL.
func (p Pod) Grace() time.Duration {
	return time.Duration(p.Spec.TerminationGracePeriodSeconds) * time.Second
}

func (p Pod) isLeaving() bool {
	return p.Metadata.DeletionTimestamp != "" || p.Status.Phase == "Succeeded" || p.Status.Phase == "Failed"
}

// checkDeletable returns an error if a deletion would take a node or its data from the service.
func (p Pod) checkDeletable() error {
	has := func(matches func(volume) bool) bool { return slices.ContainsFunc(p.Spec.Volumes, matches) }
	switch owners := p.Metadata.OwnerReferences; {
	case len(owners) == 0 || owners[0].Kind == "Node":
		return fmt.Errorf("no controller would replace the pod %s", p.Metadata.Name)
	case has(func(v volume) bool { return v.EmptyDir != nil || v.Ephemeral != nil }) &&
		!has(func(v volume) bool { return v.PersistentVolumeClaim != nil || v.HostPath != nil }):
		return fmt.Errorf("the pod %s would lose its data, because it has only temporary volumes", p.Metadata.Name)
	}
	return nil
}

func (c Client) list(ctx context.Context, selector string) ([]Pod, error) {
	text, _, err := c.run(ctx, nil, "get", "pods", "--selector="+selector, "--output=json")
	if err != nil {
		return nil, err
	}
	var list struct{ Items []Pod }
	if err := json.Unmarshal([]byte(text), &list); err != nil {
		return nil, fmt.Errorf("read the output of kubectl get pods: %w", err)
	}
	return list.Items, nil
}

// Pods returns those that match a selector and are meant to run. They are sorted by name, with db-2 before db-10.
func (c Client) Pods(ctx context.Context, selector string) ([]Pod, error) {
	all, err := c.list(ctx, selector)
	stem := func(p Pod) string { return strings.TrimRight(p.Metadata.Name, "0123456789") }
	slices.SortFunc(all, func(a, b Pod) int {
		return cmp.Or(cmp.Compare(stem(a), stem(b)), len(a.Metadata.Name)-len(b.Metadata.Name), cmp.Compare(a.Metadata.Name, b.Metadata.Name))
	})
	return slices.DeleteFunc(all, Pod.isLeaving), err
}

// Delete does not wait. The grace period is at least a second: without one, the replacement could run beside the pod.
func (c Client) Delete(ctx context.Context, p Pod, grace time.Duration) error {
	if err := p.checkDeletable(); err != nil {
		return err
	}
	_, _, err := c.run(ctx, nil, "delete", "pod", p.Metadata.Name, "--wait=false", fmt.Sprintf("--grace-period=%.0f", max(1, math.Ceil(grace.Seconds()))))
	return err
}

// FollowLog copies the output of the latest run of a container until that or ctx ends.
func (c Client) FollowLog(ctx context.Context, pod, container string, fromStart bool, out io.Writer) error {
	tail := "--tail=0"
	if fromStart {
		tail = "--tail=-1"
	}
	cmd := c.command(ctx, "logs", pod, "--container="+container, "--follow", tail)
	cmd.Stdout = out
	defer procs.Tie(cmd)()
	return cmd.Run()
}

// Discover checks the rights of the user, and finds the pods of a selection. It changes nothing.
func Discover(ctx context.Context, k attach.Kubernetes) (*attach.Discovery, error) {
	c, err := Client{k.Context, k.Namespace}.withDefaults(ctx)
	if err != nil {
		return nil, err
	}
	k.Context = c.Context
	if err := checkRights(ctx, append(c.rights("list pods", "get pods", "get pods/log"), agentRights(k)...)); err != nil {
		return nil, err
	}
	found, undeletable := &attach.Discovery{Context: c.Context, Namespace: c.Namespace}, checkRights(ctx, c.rights("delete pods"))
	for _, selector := range k.Selectors {
		pods, err := c.Pods(ctx, selector)
		if err != nil || len(pods) == 0 {
			return nil, cmp.Or(err, fmt.Errorf("no pod in the namespace %s of the context %q matches %s", c.Namespace, c.Context, selector))
		}
		for _, p := range pods {
			if _, err := p.Container(k.Container); err != nil {
				return nil, err
			}
			found.Members = append(found.Members, attach.Member{Name: p.Metadata.Name, Selector: selector, Service: p.Controller()})
			undeletable = cmp.Or(undeletable, p.checkDeletable())
		}
	}
	if undeletable != nil {
		found.Undeletable = undeletable.Error()
	}
	return found, nil
}

// Machines returns those that have pods of a selection.
func Machines(ctx context.Context, k attach.Kubernetes) (names []string, _ error) {
	for _, selector := range k.Selectors {
		pods, err := Client{k.Context, k.Namespace}.list(ctx, selector)
		if err != nil {
			return nil, err
		}
		for _, p := range pods {
			if name := p.Spec.NodeName; name != "" && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	if names == nil {
		return nil, fmt.Errorf("no machine has a pod that matches %s", strings.Join(k.Selectors, " or "))
	}
	return names, nil
}
