package request

import (
	"reflect"
	"slices"
	"time"
)

// Spec is a request as a description writes it. Each field has a row in Keys.
type Spec struct {
	Request string            `yaml:"request"` // method and path, such as PUT /keys/{{.Key}}
	Headers map[string]string `yaml:"headers"`
	Body    string            `yaml:"body"`
	Command string            `yaml:"command"`

	Port    string        `yaml:"port"` // of the request: a name from node.ports, or a number
	TLS     *bool         `yaml:"tls"`  // whether the request uses HTTPS; by default, if the definition has tls
	Timeout time.Duration `yaml:"timeout"`

	// Answers: status codes or exit codes such as 200 or 2xx, or words in the answer. An answer that no list has is unknown.
	OK        []string `yaml:"ok"`
	Refused   []string `yaml:"refused"`    // it had no effect
	NotFound  []string `yaml:"not_found"`  // there is no such key
	NotLeader []string `yaml:"not_leader"` // another node accepts changes; clients ask for the leader
	Mismatch  []string `yaml:"mismatch"`   // of swap: the key has another value
	Unknown   []string `yaml:"unknown"`    // it may have taken effect

	Result  string `yaml:"result"`  // a jq program that finds the result in a JSON answer
	Next    string `yaml:"next"`    // a jq program that finds the next page, for {{.Next}} or as a path
	Version string `yaml:"version"` // a jq program that finds the version of a row: in the answer, or in each row of read_all

	Method string            `yaml:"method"` // of the persistent client
	Args   []string          `yaml:"args"`   // of the method
	Expect string            `yaml:"expect"` // a jq program that must be true of an ok response
	Save   map[string]string `yaml:"save"`   // jq programs that find values for later steps

	At    string `yaml:"at"`    // the role that gets the request
	Items string `yaml:"items"` // of an invariant: a jq program that finds the elements of a page

	TooOld []string `yaml:"too_old"` // of watch.events: the responses for a position whose events are discarded

	Always string `yaml:"always"` // like Expect, but a response of which it is false fails the cycle
}

// The forms of a request, by the keys that select them.
const (
	httpForm    = "request"
	commandForm = "command"
	methodForm  = "method"
)

func (s Spec) form() string {
	switch {
	case s.Method != "":
		return methodForm
	case s.Command != "":
		return commandForm
	}
	return httpForm
}

// givenKeys returns the keys that have a value.
func (s Spec) givenKeys() (keys []string) {
	for field, value := range reflect.ValueOf(s).Fields() {
		if !value.IsZero() {
			keys = append(keys, field.Tag.Get("yaml"))
		}
	}
	return keys
}

// Key is a row of the table that drives validation, the JSON schema and the reference.
type Key struct {
	Name, Help string
	Schema     string // of its value, in JSON

	Only, Except []Place // without either, every place has the key
	elsewhere    string  // the mistake in any other place

	Forms     []string // in which it has an effect; nil for all
	inCommand string   // the mistake in a command
	onlyWarns bool     // stored descriptions may have it in a command
}

// IsIn reports whether a place has the key.
func (k Key) IsIn(p Place) bool {
	return (k.Only == nil || slices.Contains(k.Only, p)) && !slices.Contains(k.Except, p)
}

// Schemas of values. YAML reads some strings as numbers or booleans.
const (
	textSchema     = `{"type": ["string", "number", "boolean"]}`
	filledSchema   = `{"type": ["string", "number", "boolean"], "pattern": "\\S"}`
	patternsSchema = `{"type": "array", "items": {"type": ["string", "number", "boolean"], "maximum": 599}}`
)

// Keys returns all keys of a request.
func Keys() []Key {
	const (
		notRunning = "the node does not run yet: give a command, or send the request in setup"
		noPort     = "port and tls are for requests: in a command, write the port as {{.Ports.NAME}}"
		noMethod   = "only setup, operations, invariants, watch and lock call methods of the client: for HTTP, write request: POST /path"
	)
	onlyHTTP := []string{httpForm}
	withStatus := []string{httpForm, commandForm}
	withMethods := []Place{Setup, Events, Position, Acquire, Renew, Release, Operation, Invariant}
	return []Key{
		{
			Name: "request", Help: "HTTP method and path, such as `PUT /keys/{{.Key}}`",
			Schema: `{"type": "string", "pattern": "^[A-Z]+ (/|\\{\\{ *\\.Values\\.)"}`,
			Except: []Place{Init}, elsewhere: notRunning,
			Forms: onlyHTTP, inCommand: "give either a request or a command",
		},
		{Name: "command", Help: "command to run, without a shell", Schema: filledSchema, Forms: []string{commandForm}},
		{
			Name: "method", Help: "method of the persistent client", Schema: `{"type": "string"}`,
			Only: withMethods, elsewhere: noMethod, Forms: []string{methodForm},
		},
		{
			Name: "args", Help: "strings that the method gets", Schema: `{"type": "array", "items": ` + textSchema + `}`,
			Only: withMethods, elsewhere: noMethod, Forms: []string{methodForm},
		},
		{
			Name: "headers", Help: "HTTP headers, including `Host`",
			Schema: `{"type": "object", "additionalProperties": {"type": ["string", "number", "boolean", "null"]}}`,
			Forms:  onlyHTTP, inCommand: "a command gets no headers: pass them as arguments", onlyWarns: true,
		},
		{
			Name: "body", Help: "HTTP body; variables are escaped in JSON and in forms", Schema: textSchema,
			Forms: onlyHTTP, inCommand: "a command gets no body: pass it as an argument", onlyWarns: true,
		},
		{
			Name: "at", Help: "the role that gets the request, at its own port", Schema: `{"type": "string"}`,
			Except: []Place{Init}, elsewhere: "the nodes do not run yet: send the request in setup", Forms: withStatus,
		},
		{
			Name: "port", Help: "a name from `node.ports`, or a number", Schema: `{"type": ["string", "integer"], "minimum": 1, "maximum": 65535}`,
			Except: []Place{Init}, elsewhere: noPort, Forms: onlyHTTP, inCommand: noPort,
		},
		{
			Name: "tls", Help: "whether to use HTTPS; by default, if the description has `tls`", Schema: `{"type": "boolean"}`,
			Except: []Place{Init}, elsewhere: noPort, Forms: onlyHTTP, inCommand: noPort,
		},
		{
			Name: "timeout", Help: "how long to wait for the response, such as `5s`",
			Schema: `{"type": "string", "pattern": "^([0-9]*\\.?[0-9]+(ns|us|ms|s|m|h))+$"}`, Forms: withStatus,
		},
		{Name: "ok", Help: "codes such as `200` or `2xx`, or words, that mean success", Schema: patternsSchema, Forms: withStatus},
		{Name: "refused", Help: "codes or words of a request that had no effect", Schema: patternsSchema, Forms: withStatus},
		{Name: "not_found", Help: "codes or words for a missing key", Schema: patternsSchema, Forms: withStatus},
		{Name: "not_leader", Help: "codes or words of a node that leaves the request to the leader", Schema: patternsSchema, Forms: withStatus},
		{
			Name: "mismatch", Help: "codes or words for a key with another value, or a lock with another owner", Schema: patternsSchema, Forms: withStatus,
			Only:      []Place{Swap, Acquire, Renew, Release, Operation, Invariant, Init, Setup, Inject, Evidence, Heal, Action, Leave, Join},
			elsewhere: "only swap compares values",
		},
		{
			Name: "too_old", Help: "codes or words for a position whose events are discarded", Schema: patternsSchema, Forms: withStatus,
			Only: []Place{Events}, elsewhere: "only watch.events asks for a position",
		},
		{Name: "unknown", Help: "codes or words of a request that may have taken effect", Schema: patternsSchema, Forms: withStatus},
		{Name: "expect", Help: "jq program that must be true of an `ok` response", Schema: filledSchema},
		{
			Name: "always", Help: "like `expect`, but a response that breaks it fails the cycle, also during a fault", Schema: filledSchema,
			Only: workloadPlaces(), elsewhere: "only operations and the requests for keys and queues have always: write expect",
		},
		{
			Name: "save", Help: "jq programs that find `{{.Values.NAME}}` for later steps",
			Schema:    `{"type": "object", "additionalProperties": ` + textSchema + `}`,
			Only:      []Place{WriteStep, Operation, Init, Setup, AfterStart, Login, Acquire, Leave, Join},
			elsewhere: "no later step could use the values: only operations, init, setup, after_start, login, acquire, leave, join and a write that is a list have steps",
		},
		{Name: "result", Help: "jq program that finds the value that a place needs; elsewhere like `expect`", Schema: textSchema},
		{
			Name: "next", Help: "jq program that finds the next page, for `{{.Next}}` or as a path", Schema: textSchema,
			Only: []Place{ReadAll, Invariant}, elsewhere: "only read_all and invariants have pages", Forms: withStatus,
		},
		{
			Name: "items", Help: "jq program that finds the elements of a page; `result` gets those of all pages", Schema: filledSchema,
			Only: []Place{Invariant}, elsewhere: "only invariants join items: in read_all, result finds the rows",
		},
		{
			Name: "version", Help: "jq program that finds the version of a row", Schema: textSchema,
			Only: []Place{Write, WriteStep, Swap, Read, ReadAll}, elsewhere: "only write, swap, read and read_all return versions", Forms: withStatus,
		},
	}
}
