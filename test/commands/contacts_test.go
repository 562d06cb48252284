package commands

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"chaosctl/internal/sys/procs"
)

func TestSignalsStayInTheRun(t *testing.T) {
	inBothPlaces(t, "", func(h home, flag string) {
		bystander := h.shell("exec sleep 999")
		bystander.SysProcAttr.Setpgid = true
		if err := bystander.Start(); err != nil {
			h.Fatal(err)
		}
		defer bystander.Wait()
		defer bystander.Process.Kill()
		pid := bystander.Process.Pid
		script := fmt.Sprintf(`import os,signal,subprocess
os.kill(%d,15); os.killpg(%[1]d,9); signal.pidfd_send_signal(os.pidfd_open(%[1]d),1)
own=subprocess.Popen(['sleep','99']); own.kill(); own.wait()
os.system(%q)`, pid, careful)
		h.sweep(pass, flag+"--fault kill --point 2"+python(script), fmt.Sprintf("SIGTERM to process %d", pid), "SIGKILL to the process group", "SIGHUP")
		if process, ok := procs.Identify(pid); !ok || !process.Lives() {
			h.Error("the process outside the run has ended")
		}
	})
}

func TestServerIsNamedAndGetsNoReruns(t *testing.T) {
	for _, network := range []string{"unix", "tcp"} {
		t.Run(network, func(t *testing.T) {
			h := newHome(t, false, "")
			address := map[string]string{"unix": filepath.Join(h.dir, "work", "socket"), "tcp": "127.0.0.1:0"}[network]
			server, err := net.Listen(network, address)
			if err != nil {
				t.Fatal(err)
			}
			defer server.Close()
			os.Chmod(address, 0o777)
			var requests atomic.Int32
			go func() {
				for conn, err := server.Accept(); err == nil; conn, err = server.Accept() {
					requests.Add(1)
					conn.Close()
				}
			}()
			connect := "s=socket.socket(socket.AF_UNIX); s.connect('socket')"
			if tcp, ok := server.Addr().(*net.TCPAddr); ok {
				connect = fmt.Sprintf("s=socket.create_connection(('127.0.0.1',%d))", tcp.Port)
			}
			script := fmt.Sprintf("import os,socket; %s; s.recv(1); os.system(%q)", connect, careful)
			output := h.sweep(pass, "--fault kill --point 2"+python(script), "warning: the command talks to the server at "+server.Addr().String())
			if got := requests.Load(); got != 3 || strings.Count(output, "talks to the server") != 2 {
				t.Errorf("got %d requests, want those of two undisturbed runs and one point:\n%s", got, output)
			}
		})
	}
}

func TestOwnServerIsNoServer(t *testing.T) {
	script := fmt.Sprintf("import os,socket; s=socket.create_server(('127.0.0.1',0)); socket.create_connection(s.getsockname()); os.system(%q)", careful)
	newHome(t, false, "").sweep(pass, "--fault kill --point 2"+python(script), "the next run must work")
}

func TestServerOfADatagramIsNamed(t *testing.T) {
	h := newHome(t, false, "")
	server, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	script := fmt.Sprintf("import os,socket; socket.socket(2,2).sendmsg([b'x'],[],0,('127.0.0.1',%d)); os.system(%q)", server.LocalAddr().(*net.UDPAddr).Port, careful)
	h.sweep(pass, "--fault kill"+python(script), "the server at "+server.LocalAddr().String())
}
