//go:build e2e

package deploy_test

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
)

// ciRunner runs the commands of a CI job in a copy of testdata/project.
type ciRunner struct {
	repository, workspace string
	env                   map[string]string
	cache                 string // stands for that of GitHub, with a folder for each key

	status    int
	log       string
	artifacts []string // the paths that the job uploads whatever its status
}

func newRunner(t *testing.T) *ciRunner {
	t.Helper()
	repository, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	workspace := filepath.Join(t.TempDir(), "my project")
	if err := os.CopyFS(workspace, os.DirFS("testdata/project")); err != nil {
		t.Fatal(err)
	}
	env := map[string]string{"TMPDIR": publicFolder(t), "MAKEFLAGS": "", "GITHUB_STEP_SUMMARY": ""}
	return &ciRunner{repository: repository, workspace: workspace, env: env, cache: t.TempDir()}
}

func (r *ciRunner) command(t *testing.T, script string) *exec.Cmd {
	command := exec.CommandContext(t.Context(), "bash", "-eo", "pipefail", "-c", script)
	command.Dir = r.workspace
	command.Env = os.Environ()
	for name, value := range r.env {
		command.Env = append(command.Env, name+"="+value)
	}
	return command
}

// shell runs a step, unless an earlier one has failed.
func (r *ciRunner) shell(t *testing.T, script string) {
	t.Helper()
	if r.status != 0 {
		return
	}
	command := r.command(t, script)
	out, err := command.CombinedOutput()
	if command.ProcessState == nil {
		t.Fatal(err)
	}
	r.log += string(out)
	r.status = command.ProcessState.ExitCode()
}

func (r *ciRunner) decode(t *testing.T, file string, into any) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(readFile(t, r.repository, file)), into); err != nil {
		t.Fatal(err)
	}
}

type githubStep struct {
	Uses, Run, If string
	With, Env     map[string]string
}

// github runs a job of the workflow with some other inputs. Of GitHub's own actions, it imitates only the cache.
func (r *ciRunner) github(t *testing.T, job string, inputs map[string]string) {
	t.Helper()
	var workflow struct {
		Jobs map[string]struct{ Steps []githubStep }
	}
	r.decode(t, "deploy/ci/github.yml", &workflow)
	for _, step := range workflow.Jobs[job].Steps {
		r.shell(t, step.Run)
		if strings.Contains(step.Uses, "/chaosctl@") {
			maps.Copy(step.With, inputs)
			step.With["sudo"] = strconv.FormatBool(os.Getuid() == 0) // others may need a password
			r.action(t, step.With)
		}
	}
}

func (r *ciRunner) action(t *testing.T, inputs map[string]string) {
	t.Helper()
	var action struct {
		Inputs map[string]struct{ Default string }
		Runs   struct{ Steps []githubStep }
	}
	r.decode(t, "action.yml", &action)
	var pairs []string
	for name, input := range action.Inputs {
		value, isSet := inputs[name]
		if !isSet {
			value = input.Default
		}
		pairs = append(pairs, "${{ inputs."+name+" }}", value)
	}
	expand := strings.NewReplacer(pairs...).Replace
	r.env["GITHUB_ACTION_PATH"] = r.repository
	r.env["RUNNER_TEMP"] = t.TempDir()
	r.env["GITHUB_PATH"] = filepath.Join(t.TempDir(), "path")
	r.env["GITHUB_ENV"] = filepath.Join(r.env["RUNNER_TEMP"], "env")
	r.env["GITHUB_OUTPUT"] = filepath.Join(r.env["RUNNER_TEMP"], "output")
	isCached := false
	for _, step := range action.Runs.Steps {
		if isCached && step.If == "steps.cache.outputs.cache-hit != 'true'" {
			continue
		}
		if strings.HasPrefix(step.Uses, "actions/cache/") {
			isCached = r.useCache(t, step)
		}
		if strings.Contains(step.Run, "${{") {
			t.Errorf("the value of an expression would run as code in:\n%s", step.Run)
		}
		for name, value := range step.Env {
			r.env[name] = expand(value)
		}
		r.shell(t, step.Run)
		added, _ := os.ReadFile(r.env["GITHUB_PATH"]) // missing until a step writes it
		r.env["PATH"] = strings.ReplaceAll(string(added), "\n", ":") + os.Getenv("PATH")
		if strings.HasPrefix(step.Uses, "actions/upload-artifact@") && step.If == "always()" {
			r.artifacts = strings.Split(strings.TrimSpace(expand(step.With["path"])), "\n")
		}
	}
	if left := readFile(t, r.env["RUNNER_TEMP"], "env"); left != "GOTOOLCHAIN="+os.Getenv("GOTOOLCHAIN")+"\n" {
		t.Errorf("the action must restore GOTOOLCHAIN after setup-go, but sets %q", left)
	}
}

// useCache restores or saves a folder. It reports whether it has restored one.
func (r *ciRunner) useCache(t *testing.T, step githubStep) bool {
	t.Helper()
	key := strings.TrimSpace(strings.TrimPrefix(readFile(t, r.env["RUNNER_TEMP"], "output"), "key="))
	expand := strings.NewReplacer("${{ runner.temp }}", r.env["RUNNER_TEMP"], "${{ steps.source.outputs.key }}", key).Replace
	entry := filepath.Join(r.cache, expand(step.With["key"]))
	folder := expand(step.With["path"])
	if strings.HasPrefix(step.Uses, "actions/cache/restore@") {
		return os.CopyFS(folder, os.DirFS(entry)) == nil
	}
	if err := os.CopyFS(entry, os.DirFS(folder)); err != nil {
		t.Fatalf("%v\n%s", err, r.log)
	}
	return false
}

// gitlab runs a job with the variables that match some inputs of the action. The job clones the last commit.
func (r *ciRunner) gitlab(t *testing.T, name string, inputs map[string]string) {
	t.Helper()
	var jobs map[string]struct {
		Extends   string
		Variables map[string]string
		Before    []string `yaml:"before_script"`
		Script    []string
		Artifacts struct {
			When  string
			Paths []string
		}
	}
	r.decode(t, "deploy/ci/gitlab.yml", &jobs)
	job := jobs["chaos-"+name]
	base := jobs[job.Extends]
	maps.Copy(r.env, base.Variables)
	maps.Copy(r.env, job.Variables)
	r.env["CHAOS_REPOSITORY"] = r.repository
	r.env["CHAOS_COMMIT"] = "HEAD"
	r.setInputs(inputs)
	r.shell(t, strings.Join(append(base.Before, base.Script...), "\n"))
	if base.Artifacts.When == "always" {
		r.artifacts = base.Artifacts.Paths
	}
}

func (r *ciRunner) setInputs(inputs map[string]string) {
	for name, value := range inputs {
		r.env["CHAOS_"+strings.ToUpper(name)] = value
	}
}
