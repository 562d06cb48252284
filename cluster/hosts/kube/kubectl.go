// Package kube finds pods and starts agents beside them. It runs the user's kubectl, so that every way to log in works.
package kube

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"chaosctl/internal/linux/hostcmd"
	"chaosctl/internal/linux/userenv"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/joined"
	"chaosctl/internal/stdlib/wait"
)

const commandTimeout = 30 * time.Second

// Client runs kubectl in one namespace.
type Client struct{ Context, Namespace string }

// command gets a session of its own, because faults are healed through it after Ctrl-C.
func (c Client) command(ctx context.Context, args ...string) *exec.Cmd {
	env, err := userenv.Load()
	path, missing := hostcmd.LookPath("kubectl", env.Get("PATH"))
	cmd := exec.CommandContext(ctx, path, append([]string{"--context=" + c.Context, "--namespace=" + c.Namespace}, args...)...)
	cmd.Env, cmd.Err, cmd.SysProcAttr, cmd.WaitDelay = env.WithoutSecrets(), cmp.Or(err, missing), &syscall.SysProcAttr{Setsid: true}, time.Second
	return cmd
}

// run also returns the output of a command that fails. The remark is its last line on stderr.
func (c Client) run(ctx context.Context, input []byte, args ...string) (output, remark string, err error) {
	ctx, cancel := wait.ResponseTimeout(ctx, commandTimeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := c.command(ctx, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(input), &stdout, &stderr
	err = cmd.Run()
	remark = strings.TrimSpace(stderr.String())
	if remark = remark[strings.LastIndexByte(remark, '\n')+1:]; err != nil {
		err = fmt.Errorf("kubectl %s: %.400s", args[0], cmp.Or(remark, cmp.Or(context.Cause(ctx), err).Error()))
	}
	return strings.TrimSpace(stdout.String()), remark, err
}

// withDefaults names the current context and its namespace, so that a later switch of the context does not move the faults.
func (c Client) withDefaults(ctx context.Context) (Client, error) {
	text, _, err := c.run(ctx, nil, "config", "view", "--minify", `--output=jsonpath={.current-context}{"\n"}{.contexts[0].context.namespace}`)
	if err != nil && c.Context == "" && c.Namespace != "" { // in a pod, kubectl needs no context
		return c, nil
	}
	current, namespace, _ := strings.Cut(text, "\n")
	return Client{cmp.Or(c.Context, current), cmp.Or(c.Namespace, namespace, "default")}, err
}

// right is the permission for one verb, such as "create pods/exec".
type right struct {
	Client
	action string
}

func (c Client) rights(actions ...string) []right {
	return each.Map(actions, func(action string) right { return right{c, action} })
}

// checkRights names all that the user lacks.
func checkRights(ctx context.Context, all []right) error {
	missing := make([]string, len(all))
	err := joined.First(all, func(i int, r right) error {
		answer, _, err := r.run(ctx, nil, strings.Fields("auth can-i "+strings.Replace(r.action, "/", " --subresource=", 1))...)
		if !strings.HasPrefix(answer, "no") {
			return err
		}
		missing[i] = r.action + " in the namespace " + r.Namespace
		return nil
	})
	if missing = slices.DeleteFunc(missing, func(text string) bool { return text == "" }); err != nil || len(missing) == 0 {
		return err
	}
	return errors.New("you lack the right to " + strings.Join(missing, ", to ") + ": deploy/kubernetes has the roles")
}
