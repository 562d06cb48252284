package child

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"chaosctl/cluster"
	"chaosctl/internal/linux/userenv"
	"chaosctl/runner/event"
)

// inheritance holds the variables of a process, and the environment of its commands.
type inheritance struct{ Password, Variable, Command string }

func inherit() inheritance {
	env, _ := userenv.Load()
	output, _ := exec.Command("sh", "-c", "env; ls -l /proc/$$/fd; kill -HUP $$; echo ignores SIGHUP").Output()
	return inheritance{env.Secret(userenv.SudoPassword), env.Get("GATEWAY"), string(output)}
}

// inheritancePrograms are a parent that prints its inheritance and that of its child, and the child.
func inheritancePrograms() []cluster.Program {
	return []cluster.Program{
		{Name: "parent", Main: func(ctx context.Context, _ []string, _ io.Reader, out io.Writer) error {
			_ = syscall.Kill(os.Getpid(), syscall.SIGHUP)
			_ = json.NewEncoder(out).Encode(inherit())
			c, err := Start(ctx, Options{Executable: "/proc/self/exe", Program: "child"}, 0)
			if err != nil {
				return err
			}
			return c.Events(func(e event.Event) { fmt.Fprintf(out, "%s\n", e.Step) })
		}},
		Task("child", func(_ context.Context, _ int, parent *Parent) error {
			return parent.EmitStep(event.StepFinished, inherit())
		}),
	}
}

func TestCommandsInheritNeitherPasswordsNorNohup(t *testing.T) {
	const password = "s3cret = 'é'\n$x"
	cmd := exec.Command("nohup", os.Args[0], "parent")
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "GATEWAY=b", "CHAOSCTL_USER_ENV_FD=1", // as in the command of another chaosctl
		userenv.SudoPassword + "=" + password, userenv.SSHPassword + "=s3cret", userenv.SSHPassphrase + "=s3cret",
	}
	output, err := cmd.Output()
	lines := strings.Split(strings.TrimSpace(string(output)), "\n")
	if err != nil || len(lines) != 2 {
		t.Fatalf("%v: %s", err, output)
	}
	for depth, line := range lines {
		var got inheritance
		if err := json.Unmarshal([]byte(line), &got); err != nil || got.Password != password || got.Variable != "b" {
			t.Errorf("depth %d: %+v, %v", depth, got, err)
		}
		for text, want := range map[string]bool{"PATH=": true, "GATEWAY": depth == 0, "s3cret": false, "memfd": false, "ignores SIGHUP": false} {
			if strings.Contains(got.Command, text) != want {
				t.Errorf("depth %d: want %q: %v, got %s", depth, text, want, got.Command)
			}
		}
	}
}
