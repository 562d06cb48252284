//go:build e2e

package e2e_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"chaosctl/test/support/freeport"
	"chaosctl/test/support/needs"
	"chaosctl/test/support/otheruser"
)

const enginePassword = "s3cret-of-the-engine"

// natsEngine is a server of chaosctl engine.
type natsEngine struct {
	*process
	port, monitor int
}

func (e natsEngine) url() string {
	return fmt.Sprintf("nats://ci:%s@127.0.0.1:%d", enginePassword, e.port)
}

// startEngine starts a server with further settings, and waits until it listens.
func (w workspace) startEngine(t *testing.T, name, settings string) natsEngine {
	t.Helper()
	e := natsEngine{port: freeport.New(t), monitor: freeport.New(t)}
	w.writeText(t, name+".conf", fmt.Sprintf("server_name: %s\nport: %d\nhttp: \"127.0.0.1:%d\"\njetstream { store_dir: %s }\n"+
		"authorization { user: ci, password: %q }\n%s", name, e.port, e.monitor, name+"-data", enginePassword, settings))
	e.process = w.start(t, currentUser(), "engine", name+".conf")
	await(t, "the engine listens", func() bool { return isListening(e.port) })
	return e
}

func isListening(port int) bool {
	conn, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
	return err == nil && conn.Close() == nil
}

func await(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(waitTimeout); !holds(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited in vain until %s", what)
		}
	}
}

// streamLeaders returns the leader of each stream that a server has.
func (e natsEngine) streamLeaders(t *testing.T) map[string]string {
	t.Helper()
	response, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/jsz?streams=true", e.monitor))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	var state struct {
		Accounts []struct {
			Streams []struct {
				Name    string                  `json:"name"`
				Cluster struct{ Leader string } `json:"cluster"`
			} `json:"stream_detail"`
		} `json:"account_details"`
	}
	if err := json.NewDecoder(response.Body).Decode(&state); err != nil {
		t.Fatal(err)
	}
	leaders := map[string]string{}
	for _, account := range state.Accounts {
		for _, s := range account.Streams {
			leaders[s.Name] = s.Cluster.Leader
		}
	}
	return leaders
}

// writeCertificate writes NAME.pem and NAME.key, for 127.0.0.1 and signed by itself.
func (w workspace) writeCertificate(t *testing.T, name string) {
	t.Helper()
	key, keyErr := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(24 * time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true,
	}
	template.Subject.CommonName = name
	certificate, certificateErr := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	private, privateErr := x509.MarshalPKCS8PrivateKey(key)
	if err := errors.Join(keyErr, certificateErr, privateErr); err != nil {
		t.Fatal(err)
	}
	w.writeText(t, name+".pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})))
	w.writeText(t, name+".key", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})))
}

// engineStatus is the output of chaosctl status.
type engineStatus struct {
	Campaigns []struct {
		State    string
		Finished int
	}
	Workers []struct {
		Name     string
		PID      int
		Running  []struct{ Stage string }
		Problems []string
	}
}

func (w workspace) status(t *testing.T, args ...string) (s engineStatus) {
	t.Helper()
	out, _ := w.command(t, currentUser(), append([]string{"status", "--output", "json"}, args...)...).Output()
	_ = json.Unmarshal(out, &s) // it is empty while no engine runs
	return s
}

// end ends a worker or an engine like a service manager.
func (r *process) end(t *testing.T) {
	t.Helper()
	r.signal(t, syscall.SIGTERM)
	if status := r.wait(t); status != 143 {
		t.Errorf("exit status %d, want 143\n%s", status, r.stderr.String())
	}
}

func TestUnusableEngines(t *testing.T) {
	t.Parallel()
	u := currentUser()
	w := newWorkspace(t, u)
	w.writeCertificate(t, "right")
	w.writeCertificate(t, "wrong")
	e := w.startEngine(t, "tls", "tls { cert_file: right.pem, key_file: right.key, ca_file: right.pem, verify: true }")
	oldPort := freeport.New(t)
	old := exec.CommandContext(t.Context(), "nats-server", "--addr", "127.0.0.1", "--port", fmt.Sprint(oldPort), "--auth", "token")
	if version, err := exec.Command("nats-server", "--version").Output(); err != nil || old.Start() != nil {
		t.Fatalf("start nats-server: %v", err)
	} else if await(t, "nats-server listens", func() bool { return isListening(oldPort) }); bytes.Contains(version, []byte("v2.9.")) {
		w.run(t, u, "status", "--engine", fmt.Sprint("nats://token@127.0.0.1:", oldPort)).wantOneError(t, "too old", "2.9.")
	} else {
		w.run(t, u, "status", "--engine", fmt.Sprint("nats://token@127.0.0.1:", oldPort)).wantOneError(t, "no JetStream")
	}
	t.Cleanup(func() { _ = old.Wait() })
	for want, args := range map[string]string{
		"refuses the credentials": strings.Replace(e.url(), "@", "x@", 1) + " --engine-ca right.pem --engine-cert right.pem --engine-key right.key",
		"is not trusted":          e.url() + " --engine-ca wrong.pem --engine-cert right.pem --engine-key right.key",
		"check the certificate":   e.url() + " --engine-ca right.pem --engine-cert wrong.pem --engine-key wrong.key",
		"unreachable":             natsEngine{port: freeport.New(t)}.url(),
		"does not offer TLS":      natsEngine{port: oldPort}.url() + " --engine-ca right.pem",
	} {
		for _, command := range []string{"run --fault kill", "worker"} {
			r := w.run(t, u, strings.Fields(command+" --engine "+args)...)
			r.wantStatus(t, 4)
			r.wantOneError(t, want, "E_ENGINE")
			if strings.Count(r.stderr, "\n") != 1 || strings.Contains(r.stdout+r.stderr, enginePassword) {
				t.Errorf("want one line without the password:\n%s", r.stderr)
			}
		}
	}
	if _, err := os.Stat(filepath.Join(w.dir, "runs")); err == nil {
		t.Error("a refused campaign has left its folder")
	}
	e.end(t)
}

// These configurations are refused before the server listens. The address is one for documentation, which no host has.
func TestEngineNeedsTLSAndCredentials(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	const secret = "authorization { token: " + enginePassword + " }\n"
	for want, settings := range map[string]string{
		"needs credentials, even on loopback": "",
		"beyond loopback needs TLS":           secret + "host: 192.0.2.1",
		"a cluster beyond loopback":           secret + `cluster { name: c, listen: "192.0.2.1:6222", authorization { user: a, password: b } }`,
		"must stay on loopback":               secret + `http: "192.0.2.1:8222"`,
		"line 2 has a syntax error":           "authorization { token: $" + enginePassword + " }",
	} {
		w.writeText(t, "engine.conf", "jetstream { store_dir: data }\n"+settings+"\n")
		r := w.run(t, currentUser(), "engine", "engine.conf")
		r.wantStatus(t, 4)
		if r.wantOneError(t, want); strings.Contains(r.stderr, enginePassword) {
			t.Errorf("the error has the password: %s", r.stderr)
		}
	}
}

func TestOnlyTheOwnerMonitorsAnEngine(t *testing.T) {
	t.Parallel()
	needs.Root(t)
	e := newWorkspace(t, currentUser()).startEngine(t, "engine", "")
	request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d/connz", e.monitor), nil)
	for client, want := range map[*http.Client]int{http.DefaultClient: http.StatusOK, otheruser.Client(): http.StatusForbidden} {
		if got := statusOf(t, client, request); got != want {
			t.Errorf("status %d, want %d", got, want)
		}
	}
}

func TestWorkerRefusesAnEngineWithoutCredentials(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	open := exec.CommandContext(t.Context(), "nats-server", "--addr", "127.0.0.1", "--port", fmt.Sprint(port))
	if err := open.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = open.Wait() })
	await(t, "the engine listens", func() bool { return isListening(port) })
	w := newWorkspace(t, currentUser())
	w.run(t, currentUser(), "worker", "--engine", fmt.Sprint("nats://127.0.0.1:", port)).wantOneError(t, "asks for no credentials")
}
