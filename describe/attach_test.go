package describe_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/system"
	"chaosctl/describe"
	"chaosctl/internal/stdlib/each"
)

const keyOperations = "write: {request: 'PUT /{{.Key}}'}\nread_all: {request: GET /}\n"

func TestAttachedNodes(t *testing.T) {
	t.Parallel()
	d, err := describe.Parse(keyOperations+`
node: {port: 80, ports: {peer: 90}}
attach:
  pid_file: run/{{.Port}}.pid
  start: start-node {{.Name}} {{.Ports.peer}} {{.Dir}}
  nodes:
    - {address: "127.0.0.1:81", ports: {peer: 91}, name: first}
    - {address: db2.example, host: admin@db2, unit: "kv@{{.Node}}", dir: /srv, log: kv.log}
    - {address: "[::1]:83", host: localhost, pids: pgrep -f 'kv 83', stop: halt-node}
`, "/folder")
	if err != nil {
		t.Fatal(err)
	}
	want := []attach.Node{
		{Name: "first", Address: "127.0.0.1:81", Ports: []int{81, 91}, PIDFile: "/folder/run/81.pid", Dir: "/folder", Start: []string{"start-node", "first", "91", "/folder"}},
		{
			Name: "node1", Host: "admin@db2", Address: "db2.example:80", Ports: []int{80, 90}, Unit: "kv@1", Dir: "/srv", Log: "/srv/kv.log",
			Stop: []string{"systemctl", "stop", "kv@1"}, Start: []string{"start-node", "node1", "90", "/srv"},
		},
		{
			Name: "node2", Address: "[::1]:83", Ports: []int{83, 90}, PIDs: []string{"pgrep", "-f", "kv 83"}, Dir: "/folder",
			Stop: []string{"halt-node"}, Start: []string{"start-node", "node2", "90", "/folder"},
		},
	}
	if got := d.Attached().Nodes; !reflect.DeepEqual(got, want) {
		t.Errorf("nodes:\n%+v\nwant\n%+v", got, want)
	}
}

func TestHomeFolderUnderAttach(t *testing.T) {
	t.Setenv("CHAOSCTL_USER_HOME", "/home/ann")
	const keys = "address: 'a:1', dir: '~', pid_file: ~/kv.pid, log: kv.log, start: ~/start -c ~/db, stop: bash -lc '~/stop now'"
	d, err := describe.Parse("attach: {nodes: [{"+keys+"}]}", "/folder")
	if err != nil {
		t.Fatal(err)
	}
	n := d.Attached().Nodes[0]
	const want = "/home/ann /home/ann/kv.pid /home/ann/kv.log [/home/ann/start -c /home/ann/db] [bash -lc ~/stop now]"
	if got := fmt.Sprintf("%s %s %s %v %v", n.Dir, n.PIDFile, n.Log, n.Start, n.Stop); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	_, err = describe.Parse("attach: {nodes: [{host: db1, "+keys+"}]}", "/folder")
	if err == nil || !strings.Contains(err.Error(), `"~/kv.pid" is on the host db1, where ~ is not expanded`) {
		t.Errorf("on another host: %v", err)
	}
}

func TestAttachMistakes(t *testing.T) {
	t.Parallel()
	_, validate := openSchema(t)
	const one = "nodes: [{address: 'a:1', unit: u}]"
	for _, test := range []struct {
		attach, rest, want string
		inSchema           bool
	}{
		{one + ", health: GET /h, cleanup: {command: 'rm {{.Prefix}}'}", keyOperations, "", true},
		{one, "", "", true},
		{one, "node: {ready: {request: GET /}}", "", true},
		{one, "roles: {db: {port: 5}}", "", true},
		{one, "roles: {db: {count: 2}}", "it lists 1 nodes, but the roles have 2", false},
		{one, "write: {request: 'PUT /{{.Key}}'}", "read and read_all are missing", false},
		{one, operations, "write: it must send {{.Key}}", false},
		{one, keyOperations + "delete: {request: DELETE /all}", "delete: it must send {{.Key}}", false},
		{one, "node: {setup: DELETE /all}", "line 2, column 8: node.setup: an existing service belongs", true},
		{one, "node: {init: wipe}", "node.init: an existing service belongs", true},
		{one, "node: {files: {a: b}}", "node.files: an existing service belongs", true},
		{one, "defaults: {parallel: 2}", "one after the other", false},
		{one + ", cleanup: DELETE /all", "", "it must send {{.Prefix}}", false},
		{one + ", prefix: 'a*'", "", "attach.prefix", true},
		{one + ", health_timeout: 0s", "", "must be above 0", false},
		{one + ", helth: x", "", "did you mean health?", true},
		{"nodes: [{container: a}, {container: b, address: 'b:1'}]", "node: {port: 1}", "", true},
		{"container: 'db-{{.Node}}', nodes: [{name: a}, {name: b}]", "node: {port: 1}", "", true},
		{"compose: {project: p, services: [a]}", "node: {port: 1}", "", true},
		{"kubernetes: {selector: a=b}", "node: {port: 1}", "", true},
		{"nodes: [{container: a}]", "", "node.port: it is missing", false},
		{"nodes: [{container: --all}]", "node: {port: 1}", "the name of one container", false},
		{"kubernetes: {namespace: a}", "node: {port: 1}", "selector: it is missing", true},
		{"kubernetes: {selector: a=b}, start: x", "node: {port: 1}", "the kubelet runs the pods", false},
		{one + ", compose: {project: p}", "node: {port: 1}", "remove one of the two keys", true},
		{"nodes: []", "", "1 to 32 nodes", true},
		{"nodes: {a: b}", "", "it must be a list", true},
		{"nodes: [{unit: u}]", "", "attach.nodes.0.address", true},
		{"nodes: [{address: a, unit: u}]", "", "must be the host and port", false},
		{"nodes: [{address: 'http://a:1', unit: u}]", "", "must be the host and port", false},
		{"nodes: [{address: 'a:1', unit: '*'}]", "", "the name of one unit", false},
		{"nodes: [{address: 'a:1', unit: u, host: -oProxyCommand=x}]", "", "must be a host", false},
		{"nodes: [{address: 'a:1'}]", "", "give one of pid_file, unit and pids", false},
		{"nodes: [{address: 'a:1', unit: u, pid_file: p}]", "", "give one of pid_file, unit and pids", false},
		{"nodes: [{address: 'a:1', pid_file: p}]", "", "attach.nodes.0.start: it is missing", false},
		{"nodes: [{address: 'a:1', unit: u, stop: 'kill {{.PID}}'}]", "", "leave out stop", false},
		{"start: 'x {{.Prot}}', nodes: [{address: 'a:1', unit: u}]", "", "attach.start: unknown variable", false},
		{"unit: u, nodes: [{address: 'a:1'}, {address: 'a:2'}]", "", "it has the processes of node 0", false},
		{"unit: u, nodes: [{address: 'a:1', host: a}, {address: 'a:1', host: b}]", "", "node 0 has this address too", false},
	} {
		text := "attach: {" + test.attach + "}\n" + test.rest
		_, err := describe.Parse(text, ".")
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s\nerror %v, want %q", text, err, test.want)
		}
		if err := validate(text); test.inSchema && (err == nil) != (test.want == "") {
			t.Errorf("%s\nthe schema says %v", text, err)
		}
	}
}

// attachedStore describes a server that has keys of its owner, and returns its adapter and a function that copies its keys.
func attachedStore(t *testing.T, inAttach, rest string) (attach.Server, []cluster.NodeConfig, func() map[string]string) {
	t.Helper()
	var mu sync.Mutex
	keys := map[string]string{"own": "1", "key": "k", "value": "v", "chaos-other-c1.k": "2"}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		key := r.URL.Path[1:]
		switch _, exists := keys[key]; {
		case r.Method == http.MethodPut:
			var value []byte
			_ = json.NewDecoder(r.Body).Decode(&struct{ Value *[]byte }{&value})
			keys[key] = string(value)
		case r.Method == http.MethodDelete:
			maps.DeleteFunc(keys, func(k, _ string) bool { return k == key || r.URL.Query().Has("all") && strings.HasPrefix(k, key) })
		case key == "":
			_ = json.NewEncoder(w).Encode(keys)
		case !exists:
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(server.Close)
	address := server.Listener.Addr().String()
	d, err := describe.Parse(fmt.Sprintf("attach: {nodes: [{address: '%s', unit: u}], %s}\n%s\n", address, inAttach, rest)+
		`write: {request: 'PUT /{{.Key}}', body: '{"value": "{{base64 .Value}}"}'}`, ".")
	if err != nil {
		t.Fatal(err)
	}
	return attach.Of(d.Kind().Open(system.Options{Timeout: time.Minute})), []cluster.NodeConfig{{Addresses: []string{address}}}, func() map[string]string {
		mu.Lock()
		defer mu.Unlock()
		return maps.Clone(keys)
	}
}

func TestRemoveKeys(t *testing.T) {
	t.Parallel()
	const remove, list, value = "delete: {request: 'DELETE /{{.Key}}'}\n", "read_all: {request: GET /}", `a "quoted" <value>?>`
	for name, test := range map[string]struct {
		inAttach, rest string
		canRemove      bool
	}{
		"listed":  {"", remove + list, true},
		"written": {"", remove + "read: {request: 'GET /{{.Key}}'}", true},
		"cleanup": {"cleanup: 'DELETE /{{.Prefix}}?all'", list, true},
		"neither": {"", list, false},
	} {
		server, nodes, keys := attachedStore(t, test.inAttach, test.rest)
		before, rows := keys(), server.(cluster.System)
		for _, namespace := range []string{"chaos-mine-c1", "chaos-mine-c2"} {
			rows.Write(t.Context(), nodes[0], cluster.Write{Namespace: namespace, Key: "k", Value: value})
		}
		if got := keys()["chaos-mine-c1.k"]; got != value {
			t.Errorf("%s: base64 gave %s", name, base64.StdEncoding.EncodeToString([]byte(got)))
		}
		if contents, err := rows.ReadAll(t.Context(), nodes[0], "chaos-mine-c1"); err != nil || len(contents.Rows) != 1 {
			t.Errorf("%s: the checkers would get %v and the error %v, want only the key of the namespace", name, contents.Rows, err)
		}
		if err := server.Health(t.Context(), nodes[0]); err != nil {
			t.Errorf("%s: health: %v", name, err)
		}
		err := server.RemoveKeys(t.Context(), nodes, "chaos-mine-")
		if (err == nil) != test.canRemove || maps.Equal(keys(), before) != test.canRemove {
			t.Errorf("%s: error %v, and the keys are %v", name, err, keys())
		}
	}
}

func TestHealthJudgesTheAnswer(t *testing.T) {
	t.Parallel()
	for health, isHealthy := range map[string]bool{
		"GET /own": true, "GET /missing": false, "'true'": true, "'false'": false,
		`{request: GET /, result: '.own == "1"'}`: true, `{request: GET /, result: '.own == "2"'}`: false,
	} {
		server, nodes, _ := attachedStore(t, "health: "+health, "read_all: {request: GET /}")
		if err := server.Health(t.Context(), nodes[0]); (err == nil) != isHealthy {
			t.Errorf("health: %s gives the error %v", health, err)
		}
	}
}

func TestStartKeepsAWordThatNamesAFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "kv"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	d, err := describe.Parse("attach: {nodes: [{address: 'db:1'}], pid_file: pid, start: service kv start}", dir)
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(d.Attached().Nodes[0].Start, " "); got != "service kv start" {
		t.Errorf("the command is %q", got)
	}
}

func TestAttachedServicesGetTheirRoles(t *testing.T) {
	t.Parallel()
	d, err := describe.Parse(keyOperations+"attach: {compose: {project: shop}}\nroles: {web: {count: 2, port: 80}, db: {port: 90}}", "/folder")
	if err != nil {
		t.Fatal(err)
	}
	for services, want := range map[string]string{
		"db web web":  "web-1:80 web-2:80 db-0:90",
		"db ui ui":    "ui-1:80 ui-2:80 db-0:90",
		"a b c":       "a-0:80 b-1:80 c-2:90",
		"web web web": "web-0:80 web-1:80 web-2:90",
		"db db web":   "db-1 would get the role web",
	} {
		var found attach.Discovery
		for i, service := range strings.Fields(services) {
			found.Members = append(found.Members, attach.Member{Name: fmt.Sprint(service, "-", i), Service: service})
		}
		selected, err := d.WithDiscovery(&found)
		addresses := each.Map(selected.Attached().Nodes, func(n attach.Node) string { return n.Address })
		if got := fmt.Sprint(addresses, err); !strings.Contains(got, want) || (err != nil) != strings.Contains(want, "role") {
			t.Errorf("%s: got %s, want %s", services, got, want)
		}
	}
}
