package kube

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os/exec"
	"strings"
	"time"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/internal/stdlib/wait"
)

const (
	// defaultImage is the tag of make dist. Its registry makes sure that no machine pulls a stranger's image to run it as root.
	defaultImage     = "localhost/chaosctl-agent:1"
	defaultNamespace = "chaosctl"
	agentPath        = "/chaosctl"

	createTimeout = 20 * time.Second // until the job has a pod
	startTimeout  = 2 * time.Minute  // with the pull of the image
	pollInterval  = 300 * time.Millisecond
)

func agentClient(k attach.Kubernetes) Client {
	return Client{k.Context, cmp.Or(k.AgentNamespace, defaultNamespace)}
}

func agentRights(k attach.Kubernetes) []right {
	return agentClient(k).rights("create jobs", "get jobs", "patch jobs", "delete jobs", "list pods", "get pods", "create pods/exec")
}

// agentJob wraps the pod in a job, because Kubernetes removes only those by itself. The deadline removes one that never starts.
func agentJob(name, machine, image string) []byte {
	type object = map[string]any
	labels := object{"app.kubernetes.io/name": "chaosctl-agent"}
	text, _ := json.Marshal(object{ // it has only texts and numbers
		"apiVersion": "batch/v1", "kind": "Job", "metadata": object{"name": name, "labels": labels},
		"spec": object{
			"backoffLimit": 0, "ttlSecondsAfterFinished": 0, "activeDeadlineSeconds": (startTimeout + commandTimeout).Seconds(),
			"template": object{"metadata": object{"labels": labels}, "spec": object{
				"nodeName": machine, "hostPID": true, "hostNetwork": true, "restartPolicy": "Never",
				"automountServiceAccountToken": false, "enableServiceLinks": false, "tolerations": []object{{"operator": "Exists"}},
				"containers": []object{{
					"name": "agent", "image": image, "command": []string{agentPath, agent.PodProgram},
					"securityContext": object{"privileged": true, "runAsUser": 0},
				}},
			}},
		},
	})
	return text
}

// StartAgent starts an agent in a new pod on a machine. The pod ends with the agent.
func StartAgent(ctx context.Context, k attach.Kubernetes, machine string, o agent.Options) (_ *agent.Agent, err error) {
	c, job, lasting := agentClient(k), "chaosctl-agent-"+strings.ToLower(rand.Text()[:10]), context.WithoutCancel(ctx)
	defer func() {
		if err != nil {
			_, _, _ = c.run(lasting, nil, "delete", "job", job, "--wait=false") // otherwise it ends by itself
			err = fmt.Errorf("machine %s: %w", machine, err)
		}
	}()
	_, warning, err := c.run(lasting, agentJob(job, machine, cmp.Or(k.AgentImage, defaultImage)), "create", "--validate=false", "--filename=-")
	if err != nil {
		return nil, fmt.Errorf("%w; deploy/kubernetes prepares the namespace %s for agents", err, c.Namespace)
	}
	pod, err := c.awaitPod(ctx, job, warning)
	if err != nil {
		return nil, err
	}
	if _, _, err := c.run(ctx, nil, "patch", "job", job, "--type=merge", `--patch={"spec":{"activeDeadlineSeconds":null}}`); err != nil {
		return nil, err
	}
	return agent.InPod(ctx, machine, o, func(args ...string) *exec.Cmd {
		return c.command(lasting, append([]string{"exec", "--stdin", pod, "--container=agent", "--", agentPath}, args...)...)
	})
}

// awaitPod returns the name of the job's pod once that runs. The warning is that of the job's creation.
func (c Client) awaitPod(ctx context.Context, job, warning string) (string, error) {
	for began := time.Now(); wait.Sleep(ctx, pollInterval); {
		pods, err := c.list(ctx, "job-name="+job)
		switch {
		case err != nil:
			return "", err
		case len(pods) == 0 && time.Since(began) > createTimeout:
			return "", fmt.Errorf("the agent has no pod after %v: the namespace %s must allow privileged pods, and the image must suit the machine: %s",
				createTimeout, c.Namespace, cmp.Or(warning, "see kubectl get events"))
		case len(pods) == 0:
			continue
		}
		status, _ := pods[0].Container("agent") // the job has it
		switch p, waiting := pods[0], status.State.Waiting; {
		case p.Status.Phase == "Running":
			return p.Metadata.Name, nil
		case strings.Contains(waiting.Reason, "Image"):
			return "", fmt.Errorf("it cannot get the image of the agent: push that of make dist to your registry, and set attach.kubernetes.agent_image: %.300s",
				waiting.Message)
		case p.isLeaving() || time.Since(began) > startTimeout:
			return "", fmt.Errorf("the pod of the agent does not start: %.300s", cmp.Or(waiting.Message, waiting.Reason, p.Status.Message, p.Status.Phase))
		}
	}
	return "", context.Cause(ctx)
}
