//go:build e2e

package e2e_test

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"chaosctl/test/support/needs"
	"chaosctl/test/support/sshhosts"
)

// secretCore is in every secret, and only base64 changes it.
const (
	secretCore = "Zq9xKw7v"
	secretA    = `a'"/ ` + secretCore + "&ä"
	secretB    = "b+" + secretCore
	secretC    = secretCore + "=c"
)

// echoing runs commands on testdata/echoing.yaml, and searches their output.
type echoing struct {
	workspace
	t    *testing.T
	env  []string
	from *sshhosts.Host // nil for this one
}

func newEchoing(t *testing.T, replacements ...string) echoing {
	t.Helper()
	e := echoing{workspace: newWorkspace(t, currentUser()), t: t}
	e.env = []string{"TOKEN_A=" + secretA, "CHAOSCTL_VAR_SHORT=fail", "ECHOING_PORT=8080"}
	if err := os.Mkdir(filepath.Join(e.dir, "service"), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"echoing.py", "echoing.yaml"} {
		text, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			t.Fatal(err)
		}
		e.writeText(t, "service/"+name, strings.NewReplacer(replacements...).Replace(string(text)))
	}
	e.writeText(t, "service/b.txt", secretB+"\n")
	return e
}

// withAllSources adds the secret that new campaigns get from a flag.
func (e echoing) withAllSources() echoing {
	e.env = append(slices.Clone(e.env), "CHAOSCTL_VAR_C="+secretC)
	return e
}

// cmd splits a command line at spaces. SYSTEM stands for the description and its --set.
func (e echoing) cmd(line string) *exec.Cmd {
	cmd := e.command(e.t, currentUser(), strings.Fields(strings.Replace(line, "SYSTEM", "service/echoing.yaml --set c="+secretC, 1))...)
	if cmd.Env = append(cmd.Env, e.env...); e.from != nil {
		remote := e.from.Command(cmd.Path, cmd.Args[1:]...)
		remote.Dir, remote.Env = cmd.Dir, cmd.Env
		return remote
	}
	return cmd
}

func (e echoing) want(status int, line string, words ...string) {
	e.t.Helper()
	cmd := e.cmd(line)
	output, _ := cmd.CombinedOutput()
	if got := cmd.ProcessState.ExitCode(); got != status || slices.ContainsFunc(words, func(w string) bool { return !bytes.Contains(output, []byte(w)) }) {
		e.t.Errorf("%s: exit status %d, want %d and %q:\n%s", line, got, status, words, output)
	}
	if hasSecret(output) {
		e.t.Errorf("%s prints a secret:\n%s", line, output)
	}
}

// hasSecret decodes gzip and base64, so that it shares no mistake with the redactor, which encodes.
func hasSecret(content []byte) bool {
	if unzipped, err := gzip.NewReader(bytes.NewReader(content)); err == nil {
		content, _ = io.ReadAll(unzipped)
	}
	if bytes.Contains(content, []byte(secretCore)) {
		return true
	}
	const programSize = 4 << 20
	return len(content) < programSize && slices.ContainsFunc(base64Text.FindAll(content, -1), func(word []byte) bool {
		return slices.ContainsFunc([]int{0, 1, 2, 3}, func(offset int) bool {
			decoded, _ := base64.RawStdEncoding.AppendDecode(nil, word[offset:])
			return hasSecret(decoded)
		})
	})
}

var base64Text = regexp.MustCompile(`[A-Za-z0-9+/]{11,}`)

// leaks returns the files in a folder that have a secret, apart from those of the service.
func (e echoing) leaks(dir string) (found []string) {
	filepath.WalkDir(filepath.Join(e.dir, dir), func(path string, entry fs.DirEntry, err error) error {
		if path == filepath.Join(e.dir, "service") {
			return fs.SkipDir
		}
		if err == nil && entry.Type().IsRegular() {
			if content, _ := os.ReadFile(path); hasSecret(content) {
				found = append(found, path)
			}
		}
		return nil
	})
	return found
}

// wantNoLeak also checks that the campaign x has kept a log in which the service printed secrets.
func (e echoing) wantNoLeak() {
	e.t.Helper()
	if log, err := os.ReadFile(filepath.Join(e.dir, "runs/x/logs/none-c1/node0.log")); !bytes.Contains(log, []byte("panic: [redacted]")) {
		e.t.Errorf("the log is %q, %v", log, err)
	}
	if found := e.leaks("."); found != nil {
		e.t.Errorf("secrets are in %v", found)
	}
}

func TestSecretsAreInNoOutput(t *testing.T) {
	t.Parallel()
	e := newEchoing(t)
	e.want(1, "run --system SYSTEM --id x --verbose --metrics-textfile metrics.prom", "[redacted]")
	e.want(1, "check-system SYSTEM")
	for _, line := range []string{"replay runs/x --cycle 1", "run --resume runs/x", "minimize runs/x"} {
		e.want(2, line, "the var c has no value", "CHAOSCTL_VAR_C")
	}
	e.withAllSources().want(1, "replay runs/x --cycle 1 --output jsonl", "panic: [redacted]", `"verdict":"fail"`)
	e.withAllSources().want(1, "run --resume runs/x")
	e.withAllSources().want(0, "minimize runs/x --cycles 1", "run --system")
	e.env = nil
	e.want(2, "run --system SYSTEM", "TOKEN_A")
	e.want(2, "run --system SYSTEM --set c:"+secretCore, "KEY=VALUE")
	e.want(1, "check runs/x", "[redacted]")
	for _, line := range []string{"show runs/x", "report --out site runs", "export --format junit runs/x", "faults --system service/echoing.yaml"} {
		e.want(0, line)
	}
	e.wantNoLeak()
}

func TestSecretsOfAKilledCampaign(t *testing.T) {
	t.Parallel()
	for _, e := range []echoing{newEchoing(t), newUndeclared(t)} {
		r := e.startCommand(t, e.cmd("run --system SYSTEM --writes 1000 --rate 5"))
		await(t, "the node has its file and its log", func() bool { return len(e.leaks("runs")) >= 2 })
		for _, path := range e.leaks("runs") {
			if info, err := os.Stat(path); err != nil || info.Mode()&0o077 != 0 {
				t.Errorf("other users can read %s: %v", path, err)
			}
		}
		r.signal(t, syscall.SIGKILL)
		r.wait(t)
		await(t, "the files of the node are removed", func() bool { return e.leaks(".") == nil })
	}
}

// newUndeclared has the same vars without secret: true. The short one is then an ordinary setting.
func newUndeclared(t *testing.T) echoing {
	return newEchoing(t, "secret: true", "default: none", "  refused:\n", "  refused:\n    params: {token: none}\n")
}

func TestUndeclaredCredentialsAreSecrets(t *testing.T) {
	t.Parallel()
	e := newUndeclared(t)
	e.want(1, "run --system SYSTEM --id x --output json", "[redacted]")
	e.want(1, "check-system SYSTEM")
	e.want(2, "run --system SYSTEM --fault refused(node=0,token="+secretCore+")", "has a credential")
	for line, status := range map[string]int{"replay runs/x --cycle 1": 1, "run --resume runs/x": 1, "minimize runs/x --cycles 1": 0} {
		e.want(2, line, "the var c has no value", "--set c=VALUE")
		e.want(status, line+" --set c="+secretC)
	}
	e.want(2, "run --resume runs/x --set port=1 --set c="+secretC, "only supplies secrets")
	e.want(0, "export --format archive runs/x")
	e.env = nil
	e.want(2, "replay runs/x --set c="+secretC, "TOKEN_A")
	e.want(1, "check runs/x --output json", "[redacted]")
	e.want(0, "report --out site runs")
	e.want(1, "check site/runs/x/artifacts", "[redacted]")
	e.wantNoLeak()
}

func TestCredentialsAreReadFromTheDescriptionAgain(t *testing.T) {
	t.Parallel()
	const password = "p-" + secretCore
	e := newEchoing(t, "env: {LOGIN:", "env: {DB_PASSWORD: "+password+", LOGIN:", "  ready_timeout:", "  init: sh -c 'echo $DB_PASSWORD | grep -qx p-Zq.*'\n  ready_timeout:")
	e = e.withAllSources()
	e.want(1, "run --system SYSTEM --id x --output json")
	if settings := fileContent(t, filepath.Join(e.dir, "runs/x/campaign.json")); !bytes.Contains(settings, []byte("chaosctl-secret-DB_PASSWORD-value")) {
		t.Errorf("the settings lack the placeholder: %s", settings)
	}
	e.want(1, "replay runs/x --cycle 1", "panic: [redacted]")
	e.writeText(t, "service/echoing.yaml", "name: gone")
	e.want(2, "replay runs/x --cycle 1", "--set DB_PASSWORD=VALUE")
	e.want(1, "replay runs/x --cycle 1 --set DB_PASSWORD="+password, "panic: [redacted]")
	e.wantNoLeak()
}

func TestSecretsWithWorkers(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	t.Run("declared", func(t *testing.T) { testSecretsWithWorkers(t, newEchoing(t)) })
	t.Run("undeclared", func(t *testing.T) { testSecretsWithWorkers(t, newUndeclared(t)) })
}

func testSecretsWithWorkers(t *testing.T, e echoing) {
	t.Parallel()
	e.want(1, "run --system SYSTEM --id local --workers 1", "[redacted]")
	engine := e.startEngine(t, "plain", "")
	without := e.startCommand(t, e.cmd("worker --dir without --engine "+engine.url()))
	r := e.startCommand(t, e.cmd("run --system SYSTEM --id x --engine "+engine.url()))
	await(t, "the worker names the missing source", func() bool {
		s := e.status(t, "--engine", engine.url())
		return len(s.Workers) == 1 && strings.Contains(strings.Join(s.Workers[0].Problems, ""), "CHAOSCTL_VAR_C")
	})
	if found := e.leaks("."); found != nil { // the engine has the campaign and its folder now
		t.Errorf("secrets are in %v", found)
	}
	with := e.startCommand(t, e.withAllSources().cmd("worker --dir with --engine "+engine.url()))
	if status := r.wait(t); status != 1 {
		t.Errorf("exit status %d, want 1\n%s", status, &r.stderr)
	}
	for _, p := range []*process{r, without, with, engine.process} {
		if p != r {
			p.end(t)
		}
		if output := p.stdout.String() + p.stderr.String(); hasSecret([]byte(output)) {
			t.Errorf("a secret is in:\n%s", output)
		}
	}
	e.wantNoLeak()
}

func TestSecretsOnHosts(t *testing.T) {
	bed := sshhosts.New(t, 1)
	e := newEchoing(t, "  ready_timeout:", "  init: sh -c 'test ! -e $(dirname $0)/b.txt' echoing.py\n  ready_timeout:")
	e.from = bed.Client
	e.want(1, "run --system SYSTEM --id x --verbose --hosts a --ssh-config "+bed.Config, "[redacted]")
	e.wantNoLeak()
	sshhosts.Await(t, time.Minute, bed.Hosts[0].CheckClean)
}

func TestSecretsOfAnAttachedService(t *testing.T) {
	needs.Long(t)
	bed := sshhosts.New(t, 1)
	host := bed.Hosts[0]
	e := newEchoing(t, "nodes: 1, ", "", "  command: /usr/bin/python3 echoing.py {{.Vars.port}}\n  files: {login.conf: \"{{.Vars.a}}\"}\n", `attach:
  nodes: [{host: a, address: "`+host.Address+`:8080"}]
  dir: "{{.Folder}}"
  pid_file: pid
  log: log
  start: sh start.sh {{.Vars.a}}
  health_timeout: 3s
`)
	e.from = bed.Client
	e.writeText(t, "service/start.sh", `test -e broken && echo "cannot log in with $1" && exit 1
/usr/bin/python3 echoing.py 8080 >>log 2>&1 </dev/null &`)
	e.writeText(t, "service/login", secretA+":"+secretB+":"+secretC)
	host.Run("cd " + e.dir + `/service && LOGIN="$(cat login)" setsid sh start.sh`)
	sshhosts.Await(t, time.Minute, func() error { return host.Command("test", "-s", e.dir+"/service/pid").Run() })
	flags := " --system SYSTEM --ssh-config " + bed.Config
	e.want(0, "run --dry-run --fault refused(node=0)"+flags, "token=[redacted]")
	e.want(0, "inject refused(node=0) --dry-run --output json"+flags, "token=[redacted]")
	e.want(1, "run --yes --id x --verbose"+flags, "[redacted]")
	e.want(3, "inject refused(node=0) --yes --for 1s"+flags, "[redacted]")
	e.writeText(t, "service/broken", "")
	e.want(5, "inject kill(node=0) --yes --for 10ms"+flags, "cannot log in with [redacted]")
	e.env = nil
	e.want(5, "heal --hosts a --ssh-config "+bed.Config, "cannot log in with [redacted]")
	e.wantNoLeak()
}

func TestRecordingIsKeptUnlessItHasACredential(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for command, repeated := range map[string]int{"env ": 0, `sh -c 'echo $TOKEN >{{.Dir}}/conf; exec $0 $@' env `: 2} {
		e := echoing{workspace: newHabitStore(t, newWorkspace(t, currentUser()), "no-sync"), t: t}
		changes := strings.NewReplacer("vars: {", "vars: {token: none, ", `command: "env `, `env: {TOKEN: "{{.Vars.token}}"}, command: "`+command)
		e.writeText(t, "store.yaml", changes.Replace(string(fileContent(t, filepath.Join(e.dir, "store.yaml")))))
		const set = " --set token=" + secretCore
		e.want(1, "crash-points --system store.yaml --writes 2 --crashes-only --id x"+set)
		e.want(2, "crash-points runs/crash-points/x --point 1")
		e.want(repeated, "crash-points runs/crash-points/x --point 1"+set)
		if found := e.leaks("runs"); found != nil {
			t.Errorf("the credential is in %v", found)
		}
	}
}
