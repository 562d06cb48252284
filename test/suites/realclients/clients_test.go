//go:build realclients

package realclients_test

import (
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/faults/proxy"
	"chaosctl/internal/network/protocol"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/test/support/freeport"
)

func TestRealClients(t *testing.T) {
	for _, service := range []struct {
		protocol string
		readLog  func(string) []string
		clients  []string // a script in testdata, and a library
	}{
		{protocol.HTTP, namesInAccessLog, []string{"clients.py requests", "clients.js fetch"}},
		{protocol.GRPC, strings.Fields, []string{"clients.py grpcio", "clients.js grpc"}},
		{protocol.PostgreSQL, namesInPostgresLog, []string{"clients.py psycopg", "clients.py asyncpg", "clients.js pg"}},
		{protocol.MySQL, namesInGeneralLog, []string{"clients.py pymysql", "clients.js mysql2", "clients.js mariadb"}},
		{protocol.Redis, namesInMonitor, []string{"clients.py redis", "clients.js ioredis"}},
	} {
		t.Run(service.protocol, func(t *testing.T) {
			s := startServer(t, service.protocol)
			for _, client := range service.clients {
				t.Run(client, func(t *testing.T) {
					logStart := len(s.log())
					entries := s.compareResults(t, client)
					s.checkResponses(t, client)
					const runs = 3 // direct, through the proxy, and for checkResponses
					decoded := map[string]int{}
					for _, e := range entries {
						if e.Protocol != service.protocol {
							t.Errorf("not decoded: %+v", e)
						}
						if isLogged(e.Name) {
							decoded[e.Name] = runs * e.Count
						}
					}
					eventually(t, "the names differ (-log +proxy)", func() string {
						logged := map[string]int{}
						for _, name := range service.readLog(s.log()[logStart:]) {
							if isLogged(name) {
								logged[name]++
							}
						}
						return cmp.Diff(logged, decoded)
					})
				})
			}
			if service.protocol != protocol.GRPC && service.protocol != protocol.Redis {
				t.Run("TLS", func(t *testing.T) { s.checkTLS(t, service.clients[0]) })
			}
		})
	}
}

// eventually waits until a check returns no problem.
func eventually(t *testing.T, title string, check func() string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for problem := check(); problem != ""; problem = check() {
		if !wait.Sleep(ctx, 50*time.Millisecond) {
			t.Fatalf("%s: %s", title, problem)
		}
	}
}

type server struct {
	dir           string
	port, tlsPort int
}

func startServer(t *testing.T, kind string) server {
	t.Helper()
	s := server{dir: t.TempDir(), port: freeport.New(t)}
	s.tlsPort = s.port
	if kind == protocol.HTTP {
		s.tlsPort = freeport.New(t)
	}
	command := exec.CommandContext(t.Context(), "testdata/serve", kind, s.dir, strconv.Itoa(s.port), strconv.Itoa(s.tlsPort))
	command.Stderr = os.Stderr
	command.Cancel = func() error { return command.Process.Signal(syscall.SIGTERM) }
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { command.Wait() })
	eventually(t, "the server is not ready", func() string {
		if _, err := os.Stat(filepath.Join(s.dir, "ready")); err != nil {
			return err.Error() + "\n" + s.log()
		}
		return ""
	})
	return s
}

func (s server) log() string {
	text, _ := os.ReadFile(filepath.Join(s.dir, "log"))
	return string(text)
}

func loopback(port int) *net.TCPAddr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port} }

func (s server) dial(context.Context) (*net.TCPConn, error) {
	return net.DialTCP("tcp", nil, loopback(s.port))
}

// compareResults runs a client with and without the proxy, and returns the requests that the proxy saw.
func (s server) compareResults(t *testing.T, client string) []protocol.Entry {
	t.Helper()
	var p proxy.Proxy
	defer p.Close()
	link := proxy.Link{From: 0, To: 1}
	direct := runClient(t, client, s.port)
	relayed := runRelayed(t, client, func(conn *net.TCPConn) { p.Relay(conn, link, s.dial) })
	if diff := cmp.Diff(direct, relayed); diff != "" {
		t.Errorf("the results differ (-direct +proxy):\n%s", diff)
	}
	entries := p.Requests()[link].Entries
	for _, e := range entries {
		t.Logf("%3d %s", e.Count, e.Name)
		if strings.Contains(e.Name, "secret") {
			t.Errorf("%q has a value", e.Name)
		}
	}
	return entries
}

func (s server) checkTLS(t *testing.T, client string) {
	t.Helper()
	t.Setenv("CERTIFICATE", filepath.Join(s.dir, "server.crt"))
	s.port = s.tlsPort
	entries := s.compareResults(t, client)
	isDecoded := func(e protocol.Entry) bool { return e.Protocol != protocol.Unknown && e.Name != "encryption request" }
	if len(entries) < 3 || slices.ContainsFunc(entries, isDecoded) {
		t.Errorf("got %v, want exchanges", entries)
	}
}

// checkResponses checks that each response ends, which the proxy's catalog cannot show. It decodes single bytes.
func (s server) checkResponses(t *testing.T, client string) {
	t.Helper()
	runRelayed(t, client, func(conn *net.TCPConn) {
		defer conn.Close()
		upstream, err := s.dial(t.Context())
		if err != nil {
			t.Error(err)
			return
		}
		defer upstream.Close()
		var mu sync.Mutex
		var conversation protocol.Conversation
		pending := map[int]string{}
		var requests sync.WaitGroup
		requests.Go(func() {
			copyObserved(upstream, conn, &mu, func(data []byte) {
				for _, r := range conversation.FromClient(data) {
					pending[r.ID] = r.Name
				}
			})
		})
		copyObserved(conn, upstream, &mu, func(data []byte) {
			for _, r := range conversation.FromServer(data) {
				if r.IsComplete {
					delete(pending, r.ID)
				}
			}
		})
		requests.Wait()
		if len(pending) > 0 {
			t.Errorf("without a complete response: %v", pending)
		}
	})
}

func copyObserved(to, from *net.TCPConn, mu *sync.Mutex, observe func([]byte)) {
	defer to.CloseWrite()
	buffer := make([]byte, 32<<10)
	for {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		mu.Lock()
		for i := range n {
			observe(buffer[i : i+1])
		}
		mu.Unlock()
		to.Write(buffer[:n])
	}
}

func runRelayed(t *testing.T, client string, relay func(*net.TCPConn)) string {
	t.Helper()
	listener, err := net.ListenTCP("tcp", loopback(0))
	if err != nil {
		t.Fatal(err)
	}
	var tasks sync.WaitGroup
	defer tasks.Wait()
	defer listener.Close()
	tasks.Go(func() {
		for {
			conn, err := listener.AcceptTCP()
			if err != nil {
				return
			}
			tasks.Go(func() { relay(conn) })
		}
	})
	return runClient(t, client, listener.Addr().(*net.TCPAddr).Port)
}

func runClient(t *testing.T, client string, port int) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	script, library, _ := strings.Cut(client, " ")
	interpreter := map[string]string{".py": "python3", ".js": "node"}[filepath.Ext(script)]
	command := exec.CommandContext(ctx, interpreter, "testdata/"+script, library, strconv.Itoa(port))
	command.Stderr = t.Output()
	output, err := command.Output()
	if err != nil || len(output) == 0 {
		t.Fatalf("%s printed %d bytes: %v", client, len(output), err)
	}
	return string(output)
}
