package privatetmp_test

import (
	"bytes"
	"errors"
	"net"
	"os"
	"os/exec"
	"testing"

	"go.uber.org/goleak"
	"golang.org/x/sys/unix"

	"chaosctl/cluster/sandbox"
	"chaosctl/internal/linux/privatetmp"
	"chaosctl/test/support/needs"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// inSandbox runs a test in a sandbox, in which an empty tmpfs stands for the host's /tmp.
func inSandbox(t *testing.T, test func()) {
	t.Helper()
	if os.Getpid() == 1 {
		must(t, sandbox.Enter())
		must(t, unix.Mount("tmpfs", "/tmp", "tmpfs", 0, ""))
		test()
		return
	}
	needs.Namespaces(t)
	var output bytes.Buffer
	cmd := exec.Command("/proc/self/exe", "-test.timeout=2m", "-test.run=^"+t.Name()+"$")
	cmd.Stdout, cmd.Stderr = &output, &output
	child, err := sandbox.Start(cmd)
	must(t, err)
	if err := child.Wait(); err != nil {
		t.Errorf("%v:\n%s", err, &output)
	}
}

func shell(t *testing.T, dir, script string) {
	t.Helper()
	cmd := exec.Command("sh", "-exc", script)
	cmd.Dir = dir
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("in %s: %v:\n%s", dir, err, output)
	}
}

func mount(t *testing.T) (d *privatetmp.Dir, host string) {
	t.Helper()
	d, err := privatetmp.Mount()
	must(t, err)
	t.Cleanup(func() { must(t, d.Close()) })
	return d, privatetmp.OnHost("/tmp")
}

func TestEntriesOfTheHost(t *testing.T) {
	inSandbox(t, func() {
		shell(t, "/tmp", `mkdir out moved; touch moved/kept; ln -s out link; seq 9999 >large; echo a >log; echo 1 >count; echo 7 >stale.pid
			echo true >script; chmod +x script`)
		listener, err := net.Listen("unix", "/tmp/socket")
		must(t, err)
		defer listener.Close()
		d, host := mount(t)
		conn, err := net.Dial("unix", "/tmp/socket")
		must(t, err)
		must(t, errors.Join(conn.Close(), os.Remove("/tmp/socket")))
		shell(t, "/tmp", `./script; touch link/result; echo end >>large; echo c >>log; sed -i s/1/2/ count; rm stale.pid`)
		shell(t, host, `test -f out/result; grep -q end large; echo b >>log; mv moved renamed`)
		must(t, d.Reset())
		for _, dir := range []string{host, "/tmp"} {
			shell(t, dir, `test "$(cat log count | xargs)" = "a b c 2"; test -S socket -a ! -e stale.pid -a ! -e moved -a -f renamed/kept`)
		}
	})
}

func TestLeftovers(t *testing.T) {
	inSandbox(t, func() {
		d, host := mount(t)
		for _, cluster := range []string{"first", "second"} {
			shell(t, "/tmp", `test -z "$(ls -A)"; mkdir -p data/deep; echo `+cluster+` | tee note data/deep/rows`)
			must(t, d.Reset())
			shell(t, host, `grep `+cluster+` note; cmp note data/deep/rows; test "$(ls -A | xargs)" = "data note"`)
		}
		shell(t, host, `touch note data/deep/mine`)
		must(t, d.Reset())
		shell(t, "/tmp", `test -f note -a -f data/deep/mine`)
	})
}

func TestMarkersOfARunningCluster(t *testing.T) {
	inSandbox(t, func() {
		d, host := mount(t)
		shell(t, host, `await() { until test "$@"; do sleep 0.01; done; }
			touch go /tmp/started; await -e /tmp/go -a -e started; rm go /tmp/started; await ! -e /tmp/go`)
		must(t, d.Reset())
		shell(t, host, `test ! -e started`)
	})
}
