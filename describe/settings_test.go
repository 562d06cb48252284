package describe_test

import (
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/describe"
)

const operations = "write: {request: PUT /k}\nread_all: {request: GET /k}\n"

func TestTemplates(t *testing.T) {
	t.Parallel()
	for template, want := range map[string]string{
		`{{.Hosts}} {{.PeerHosts}}`:                               "10.0.0.1,10.0.0.2,10.0.0.3|10.0.0.1,10.0.0.3",
		`{{join ";" .Names}} {{withPort .Ports.peer .PeerNames}}`: "node0;node1;node2|node0:2888,node2:2888",
		`{{add .Node 1 .Vars.w}} {{add (div (len .Nodes) 2) 1}}`:  "9|2",
		`{{sub 5 .Node}} {{mul .Vars.w 2}} {{mod 7 4}}`:           "4|14|3",
		`{{if .FirstStart}}--new{{end}} {{.Vars.text}}`:           "--new|two words",
	} {
		d, err := describe.Parse(operations+"vars: {w: 2, text: two words}\nnode:\n  ports: {peer: 2888}\n  command: echo "+template, t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		server := d.Kind().Open(system.Options{Settings: map[string]string{"w": "7"}})
		cmd := server.Command(cluster.NodeConfig{Index: 1, Addresses: []string{"10.0.0.1", "10.0.0.2", "10.0.0.3"}, Dir: t.TempDir()})
		if got := strings.Join(cmd.Args[1:], "|"); got != want || cmd.Err != nil {
			t.Errorf("%s gives %q and the error %v, want %q", template, got, cmd.Err, want)
		}
	}
}

// TestSettingMistakes also checks that the schema finds those that are not in a template or between keys.
func TestSettingMistakes(t *testing.T) {
	t.Parallel()
	_, validate := openSchema(t)
	const steps = "inject: a, evidence: b, heal: c"
	for _, test := range []struct {
		inNode, rest, want string
		inSchema           bool
	}{
		{"init: [a, {command: b, timeout: 5s}], setup: POST /a, user: x, ports: {a: 1}", "vars: {a: 1, b: {default: x, values: [x]}}\ntls: {}\nlog: {crash: [x]}\n" +
			"defaults: {rate: 1.5, faults: [kill]}\nfaults: {f: {" + steps + ", params: {for: 2s}}}", "", true},
		{"inti: a", "", `line 3, column 20: unknown key "inti": did you mean init?`, true},
		{"init: [a, 'b {{.Dri}}']", "", "line 3, column 30: node.init.2.command: unknown variable .Dri", false},
		{"init: GET /", "", "node.init: the node does not run yet", false},
		{"init: '{{if .FirstStart}}a{{else}}{{.Nod}}{{end}}'", "", "did you mean .Node?", false},
		{"ports: {peer: 70000}", "", "node.ports.peer: 70000 must be from 1 to 65535", true},
		{"ports: {peer: 1}, ready: {request: GET /, port: per}", "", "did you mean peer?", false},
		{"ready: {request: GET /, timeout: 5}", "", "node.ready.timeout: 5 must be a duration", true},
		{"env: {A: '{{.Vars.size}}'}", "vars: {sise: 1}", "unknown variable .Vars.size: did you mean sise?", false},
		{"env: {A: '{{.w}}'}", "vars: {w: 1}", "did you mean .Vars.w?", false},
		{"env: {A: '{{.Node + 1}}'}", "", "{{add .Node 1}}", false},
		{"env: {A: '{{div 1 .Node}}'}", "", "division by zero", false},
		{"", "vars: {a: {values: [x]}}", "vars.a.default: it is missing", true},
		{"", "tls: {ca: x}", "line 4, column 7: unknown key", true},
		{"", "tls: {cert_file: x}", "give both cert_file and key_file", true},
		{"", "log: {crash: ['']}", "an empty pattern", false},
		{"", "defaults: {node: 5}", "did you mean nodes?", true},
		{"", "defaults: {writes: 0}", "defaults.writes: it must be above 0", true},
		{"", "faults: {f: {inject: a, heal: c}}", "line 4, column 10: faults.f.evidence: it is missing", true},
		{"", "faults: {f: {" + steps + ", parms: {}}}", "did you mean params?", true},
		{"", "faults: {Big: {" + steps + "}}", "invalid name", true},
		{"", "faults: {all: {" + steps + "}}", "has a meaning in schedules", false},
		{"", "faults: {f: {" + steps + ", params: {for: soon}}}", "is not a duration", false},
		{"", "faults: {f: {inject: 'a {{.Params.n}}', evidence: b, heal: c}}", "unknown variable .Params.n", false},
		{"", "faults: {f: {inject: a > b, evidence: b, heal: c}}", "commands run without a shell", false},
		{"", "faults: {f: {inject: a, evidence: b, heal: {command: c, timeout: 1m}}}", "must be at most 5s", false},
	} {
		text := operations + "node: {command: x, " + test.inNode + "}\n" + test.rest
		_, err := describe.Parse(text, ".")
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s\nerror %v, want %q", text, err, test.want)
		}
		if err := validate(text); test.inSchema && (err == nil) != (test.want == "") {
			t.Errorf("%s\nthe schema says %v", text, err)
		}
	}
}

func TestLogPatterns(t *testing.T) {
	t.Parallel()
	d, err := describe.Parse(operations+"node: {command: x}\nlog: {crash: [^FATAL], damage: [bad sum], disk_full: [no room]}", ".")
	if err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]system.LogLine{
		"fatal: x": {IsCrash: true}, "panic: x": {IsCrash: true}, "not fatal": {}, "a Bad Sum": {IsDamage: true}, "no room": {IsDiskFull: true},
	} {
		if got := d.Kind().Log.Classify(line); got != want {
			t.Errorf("%q is %+v, want %+v", line, got, want)
		}
	}
}

func TestHTTPS(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	ca := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	for settings, want := range map[string]string{
		"{ca_file: " + ca + ", server_name: '{{.Host}}'}": "<nil>",
		"{ca_file: " + ca + "}":                           "not node0",
		"{server_name: '{{.Host}}'}":                      "unknown authority",
		"{ca_file: missing.pem}":                          "tls.ca_file: open ",
	} {
		service, node := open(t, operations+"node: {command: x}\ntls: "+settings, server.Listener.Addr().String())
		for range 2 { // the second uses the same connection
			r := service.Write(t.Context(), node, cluster.Write{Key: "k"})
			if r.Outcome == cluster.Unknown || (r.Outcome == cluster.Acknowledged) != (want == "<nil>") || !strings.Contains(fmt.Sprint(r.Err), want) {
				t.Errorf("tls: %s gives %+v, want the error %q", settings, r, want)
			}
		}
	}
}

func TestPortAndTimeout(t *testing.T) {
	t.Parallel()
	host, port, _ := net.SplitHostPort(serve(t, func(_ http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodDelete {
			<-r.Context().Done()
		}
	}))
	service, node := openWithTimeout(t, "node: {command: x, ports: {api: "+port+"}}\nread_all: {request: GET /}\n"+
		"write: {request: PUT /, port: api, timeout: 1m}\ndelete: {request: DELETE /, port: api, timeout: 20ms}", host, time.Nanosecond)
	if r := service.Write(t.Context(), node, cluster.Write{}); r.Outcome != cluster.Acknowledged {
		t.Errorf("the write gives %+v", r)
	}
	if r := service.Delete(t.Context(), node, cluster.Deletion{}); !strings.Contains(fmt.Sprint(r.Err), "no response within 20ms") {
		t.Errorf("the delete gives %+v", r)
	}
}
