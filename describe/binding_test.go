package describe_test

import (
	"reflect"
	"strings"
	"testing"

	"chaosctl/cluster/system"
	"chaosctl/describe"
)

func bindingOfNode(t *testing.T, keys string) (system.Binding, error) {
	t.Helper()
	d, err := describe.Parse("name: kv\nnode: {port: 7000, "+keys+"} # {{.Hosts}} on 7000\n"+
		"write: {request: 'PUT /{{.Key}}', body: '{{.Value}}'}\nread_all: {request: GET /}\n", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return d.Kind().Binding(0)
}

func TestBinding(t *testing.T) {
	t.Parallel()
	for keys, want := range map[string]system.Binding{
		"command: 'true {{.Port}} {{.Peers}}'":               {TakesPort: true, IgnoresHost: true},
		"command: 'true', env: {LISTEN: '{{.Address}}'}":     {TakesPort: true},
		"command: 'true {{.Host}}'":                          {},
		"command: 'true {{.Address}} {{.PeerHosts}}'":        {},
		"command: 'true {{.Address}} --advertise 7000'":      {},
		"command: 'true {{.Address}}', ports: {raft: 7001}":  {TakesPort: true, OtherPorts: []int{7001}},
		"command: 'true {{.Address}}', ready: {command: ls}": {TakesPort: true},
		"command: 'true {{.Host}} localhost:5432'":           {},
		"command: 'true {{.Host}} --port 7000 --ttl 5000'":   {},
	} {
		want.Port = 7000
		if got, err := bindingOfNode(t, keys); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, %v; want %+v", keys, got, err, want)
		}
	}
}

func TestBindingRefusals(t *testing.T) {
	t.Parallel()
	for keys, want := range map[string]string{
		"command: 'true'":                                    "gets no {{.Port}}",
		"command: 'true {{.Port}} {{.PeerHosts}}'":           "the same port",
		"command: 'true {{.Port}}', ports: {raft: 7001}":     "node.ports",
		"command: 'true {{.Host}} {{.Names | withPort 71}}'": "host names",
		"command: 'true {{.Address}}', user: '4711'":         "node.user",
		"image: redis": "images",
	} {
		if _, err := bindingOfNode(t, keys); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v; want %q", keys, err, want)
		}
	}
}

func TestInstalledServersLeaveLocalhostAlone(t *testing.T) {
	t.Parallel()
	for name, socket := range map[string]string{"postgres": "data/.s.PGSQL.5432", "mysql": "data/socket", "redis": "redis.sock", "rabbitmq": "", "nats": ""} {
		d, err := describe.Parse("roles: {db: {system: "+name+"}, app: {command: 'true {{.Address}}'}}\noperations: {get: GET /}", t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		got, err := d.Kind().Binding(0)
		if err != nil || got.Socket != socket || !got.TakesPort || got.IgnoresHost {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

func TestOwnTLSOfABrokerNeedsASandbox(t *testing.T) {
	t.Parallel()
	for _, role := range []string{"{system: nats, settings: {tls: '{}'}}", "{system: rabbitmq, settings: {ssl_options.verify: verify_none}}"} {
		d, err := describe.Parse("roles: {db: "+role+", app: {command: 'true {{.Address}}'}}\noperations: {get: GET /}", t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		if _, err := d.Kind().Binding(0); err == nil || !strings.Contains(err.Error(), "keep other users of this host out") {
			t.Errorf("%s: %v", role, err)
		}
	}
}
