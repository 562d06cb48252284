package attachlab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/hosts/kube"
)

// launchTimeout exceeds the longest back-off of the kubelet, which is five minutes.
const launchTimeout = 7 * time.Minute

// podSet assigns pods to nodes.
type podSet struct {
	kube.Client
	service  *attach.Service
	machines *machines
	options  agent.Options

	mu   sync.Mutex // guards pods
	pods []kube.Pod // by node, as last seen
}

func newPodSet(s *attach.Service, m *machines, options agent.Options) *podSet {
	set := &podSet{service: s, machines: m, options: options, pods: make([]kube.Pod, len(s.Nodes))}
	set.Context, set.Namespace = s.Kubernetes.Context, s.Kubernetes.Namespace
	for i, n := range s.Nodes {
		set.pods[i].Metadata.Name = n.Pod.Name
	}
	return set
}

// podEngine implements engine.
type podEngine struct {
	*podSet
	index int
}

func (e *podEngine) pod() kube.Pod {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.pods[e.index]
}

// choose takes the pod with the node's name. If a Deployment has replaced that, it takes one that no other node has.
func (e *podEngine) choose(all []kube.Pod) (kube.Pod, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	indexIn := func(pods []kube.Pod, like kube.Pod) int {
		return slices.IndexFunc(pods, func(p kube.Pod) bool { return p.Metadata.Name == like.Metadata.Name })
	}
	own := e.pods[e.index]
	i := indexIn(all, own)
	if i < 0 && !own.KeepsName() {
		i = slices.IndexFunc(all, func(p kube.Pod) bool { return !p.KeepsName() && indexIn(e.pods, p) < 0 })
	}
	if i < 0 {
		return own, fmt.Errorf("the pod %s is gone", own.Metadata.Name)
	}
	e.pods[e.index] = all[i]
	return all[i], nil
}

func (e *podEngine) locate(ctx context.Context) (p placement, _ error) {
	all, err := e.Pods(ctx, e.service.Nodes[e.index].Pod.Selector)
	if err != nil {
		return p, err
	}
	pod, err := e.choose(all)
	if err != nil {
		return p, err
	}
	k, machine := *e.service.Kubernetes, pod.Spec.NodeName
	status, err := pod.Container(k.Container)
	if err == nil && machine != "" { // the agent starts while the pod does
		p.host, err = e.machines.start(ctx, machine, func() (*agent.Agent, error) { return kube.StartAgent(ctx, k, machine, e.options) })
	}
	if p.id, p.endedID = status.ID(), status.EndedID(); err != nil || p.id == "" || p.host == nil {
		return p, cmp.Or(err, fmt.Errorf("the pod %s does not run: %s", pod.Metadata.Name, cmp.Or(status.State.Waiting.Reason, pod.Status.Phase)))
	}
	if pod.Spec.RestartPolicy != "Always" {
		p.mustRun = fmt.Errorf("the pod %s has the restartPolicy %s, so it may stay down", pod.Metadata.Name, pod.Spec.RestartPolicy)
	}
	return p, nil
}

func (e *podEngine) followLog(ctx context.Context, age time.Duration, out io.Writer) error {
	pod := e.pod()
	status, _ := pod.Container(e.service.Kubernetes.Container) // locate has found it
	return e.FollowLog(ctx, pod.Metadata.Name, status.Name, age > 0, out)
}

// podNode implements attach.Scheduled. The kubelet is its supervisor, so follow finds each of its runs.
type podNode struct{ *node }

func (n podNode) IsPending() bool {
	p := n.Newest()
	if p == nil || !n.awaitsKubelet() {
		return false
	}
	exit, hasExited := p.Exit()
	return hasExited && time.Since(exit.At) < launchTimeout
}

// awaitsKubelet is IsPending without a time limit, and already while the node ends.
func (n podNode) awaitsKubelet() bool {
	p := n.Newest()
	return p.sent.Load() != 0 && !n.hasMissedRun(p)
}

// hasMissedRun reports whether a later run has ended before it was found.
func (n podNode) hasMissedRun(p *process) bool {
	return !slices.Contains([]string{"", p.placement.id, p.placement.endedID}, n.placement.Load().endedID)
}

func (n podNode) AwaitLaunch(ctx context.Context) error {
	limited, cancel := context.WithTimeout(ctx, launchTimeout)
	defer cancel()
	err := cluster.Await(limited, minWatchInterval*10, func(context.Context) error {
		if n.awaitsKubelet() && n.cluster.lab.Err() == nil {
			return cluster.ErrRunning
		}
		return nil
	})
	if err != nil && ctx.Err() == nil {
		_, cause := n.find(ctx)
		n.cluster.lab.fail(nodeError(n.node, fmt.Errorf("its pod was not started again within %v: %w", launchTimeout, cmp.Or(cause, err))))
	}
	return cmp.Or(n.cluster.lab.Err(), context.Cause(ctx))
}

// revive replaces that of other nodes.
func (n podNode) revive(ctx context.Context) error {
	if err := n.AwaitLaunch(ctx); err != nil || n.Running() {
		return err
	}
	return errors.New("it ended before it was ready")
}

// Delete implements attach.Deleter.
func (p *process) Delete(ctx context.Context, grace time.Duration) error {
	e, isPod := p.node.engine.(*podEngine)
	if !isPod {
		return errors.ErrUnsupported
	}
	if err := p.node.cluster.disturb(ctx); err != nil {
		return err
	}
	former := p.sent.Swap(int32(syscall.SIGTERM))
	err := e.Delete(context.WithoutCancel(ctx), e.pod(), grace)
	if err != nil {
		p.sent.Store(former)
	}
	return err
}
