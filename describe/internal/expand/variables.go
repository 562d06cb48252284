package expand

import (
	"encoding/json"
	"errors"
	"maps"
	"net/url"
	"strconv"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/describe/internal/jq"
)

// Variables are the input of a template.
type Variables struct {
	Fields

	Saved map[string]json.RawMessage // those of Values that come from responses, with their types
	Seed  uint64                     // of random; 0 outside the operations of an application
	Disk  string                     // the folder of the node; with an image, Dir lies in it

	// For the second operation of a race:
	Choices uint64 // replaces Seed in a draw from few numbers; may be 0
	PathKey string // replaces Key in the path of a request; may be empty

	unescaped  map[string]string // by the escaped texts; see encodeBase64
	escape     func(string) string
	structures map[string][]byte // in JSON: saved objects and arrays, by their escaped texts
}

// Fields are the names that templates can use. Key and Value exist only in operations on a key.
type Fields struct {
	Node    int    // number of the node, from 0
	Name    string // of the node, such as node0
	Host    string // address of the node, without the port
	Port    int
	Address string // host and port
	Dir     string // the node's own data folder
	Peers   List   // addresses of the other nodes
	Nodes   List   // addresses of all nodes
	Key     string
	Value   string

	Expected string // in swap: the value that the key must have
	Prefix   string // in read_all and attach.cleanup: the beginning of the keys that matter

	Hosts      List // of all nodes, without ports
	PeerHosts  List // of the other nodes
	Names      List // host names of all nodes
	PeerNames  List // of the other nodes
	Ports      map[string]int
	Vars       map[string]string
	Folder     string // of the file
	FirstStart bool   // the node has never run; only for its start
	Replaced   bool   // it has joined as a new member; only for its start
	Member     Member // in leave and join

	Role     string // of the node
	RoleNode int    // number of the node within its role, from 0
	Roles    map[string]Role

	Values map[string]string // of an operation, and those that earlier steps have saved

	// In the section queue, where Offset is that of the last consumed record:
	Queue, Group, Consumer string
	Partition, Partitions  int

	Position int // in watch.events: the last one that the watcher has

	// In the section lock, where Key is the lock:
	Owner string
	TTL   time.Duration
	Token int

	// In faults:
	Params map[string]string
	For    time.Duration
	PID    int // of the first process of the node

	// In read_all, for services that return pages:
	Next   string // what next found in the page before
	Offset int    // number of rows on earlier pages
	Page   int    // from 1

	client      string
	sharesHost  bool
	certificate string
	isRemote    bool
}

// Client is {{.Client}}. It is a method, so that a template outside a request gets an error and no empty string.
func (f Fields) Client() (string, error) {
	if f.client == "" {
		return "", errors.New("only requests have a client")
	}
	return f.client, nil
}

// WithClient returns the variables with the number of a client.
func (v Variables) WithClient(number int) Variables {
	v.client = strconv.Itoa(number)
	return v
}

// SharesHost is cluster.NodeConfig.SharesHost, for the templates of installed servers.
func (f Fields) SharesHost() bool { return f.sharesHost }

// LabCertificate is cluster.NodeConfig.Certificate, for the same templates.
func (f Fields) LabCertificate() string { return f.certificate }

// IsOnOtherHost is cluster.NodeConfig.Remote.
func (f Fields) IsOnOtherHost() bool { return f.isRemote }

// WithLab sets SharesHost, LabCertificate and IsOnOtherHost.
func (v Variables) WithLab(n cluster.NodeConfig) Variables {
	v.sharesHost = n.SharesHost
	v.certificate = n.Certificate
	v.isRemote = n.Remote
	return v
}

// List prints as a list with commas. A template can also range over it.
type List []string

func (l List) String() string { return strings.Join(l, ",") }

// Member is the node that leaves or joins, in templates.
type Member struct {
	Node                int
	Name, Host, Address string
}

// Role has the nodes of a role. It prints as their addresses.
type Role struct {
	Nodes, Hosts, Names List
	Address, Host, Name string // of the first one
	Port                int
	Ports               map[string]int
}

func (r Role) String() string { return r.Nodes.String() }

// WithSaved returns the variables with further values from a response. A string prints without its quotes.
func (v Variables) WithSaved(found map[string]any) Variables {
	values := map[string]string{}
	maps.Copy(values, v.Values)
	saved := map[string]json.RawMessage{}
	maps.Copy(saved, v.Saved)
	for name, value := range found {
		values[name] = jq.Text(value)
		saved[name] = jq.Encode(value)
	}
	v.Values = values
	v.Saved = saved
	return v
}

// InURL escapes what users and services choose, for a path or a query. Vars and parameters may be several parts of a path.
func (v Variables) InURL() Variables {
	escape := func(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }
	return v.escaped(escape, func(text string) string { return strings.ReplaceAll(escape(text), "%2F", "/") })
}

// InJSON escapes the same for a JSON string. Outside a string, a saved object or array stays JSON.
func (v Variables) InJSON() Variables {
	escape := func(text string) string {
		quoted, _ := json.Marshal(text) // a string is always valid
		return string(quoted[1 : len(quoted)-1])
	}
	v.structures = map[string][]byte{}
	for name, value := range v.Saved {
		if value[0] == '{' || value[0] == '[' {
			v.structures[escape(v.Values[name])] = value
		}
	}
	return v.escaped(escape, escape)
}

func (v Variables) escaped(escape, escapeSetting func(string) string) Variables {
	v.unescaped = map[string]string{}
	v.escape = escape
	for _, text := range []*string{&v.Key, &v.Value, &v.Expected, &v.Next, &v.Prefix, &v.Queue, &v.Group} {
		v.unescaped[escape(*text)] = *text
		*text = escape(*text)
	}
	v.Vars = maps.Clone(v.Vars)
	v.Params = maps.Clone(v.Params)
	v.Values = maps.Clone(v.Values)
	for _, values := range []map[string]string{v.Vars, v.Params, v.Values} {
		for name, value := range values {
			v.unescaped[escapeSetting(value)] = value
			values[name] = escapeSetting(value)
		}
	}
	return v
}
