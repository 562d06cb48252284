// Package request compiles, sends and judges every HTTP request, command and method of a description.
package request

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/httpclient"
	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/jq"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/network/exchange"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
)

// Request is a compiled request. It is immutable.
type Request struct {
	path  string
	rules Rules
	spec  Spec

	isOfWorkload bool // see workloadPlaces

	http      httpTemplate
	args      []expand.Template
	variables map[string][]string // that the templates use, by their keys

	classifier classifier
	conditions []condition
	save       map[string]*jq.Program
	programs   map[string]*jq.Program // all of them, by their keys
	linkValues map[string]bool        // see Defaults
}

// Defaults are the settings of a description for all its requests.
type Defaults struct {
	TLS     bool
	Headers map[string]string
	// LinkValues has the LinkValue of every request. It must be complete before the first one is sent.
	LinkValues map[string]bool
}

// Compile compiles the request at a path such as node.setup.2. Check finds its mistakes; without that, Do returns them.
func Compile(place Place, path string, spec Spec, defaults Defaults) *Request {
	judged := spec
	if place == Login && spec.form() == httpForm && spec.OK == nil {
		judged.OK = []string{"2xx", "302", "303"} // a form redirects after the login
	}
	r := &Request{
		path: path, rules: rulesOf(place), spec: spec, linkValues: defaults.LinkValues,
		http: compileHTTP(spec, defaults), args: each.Map(spec.Args, expand.Parse), variables: map[string][]string{},
		classifier: newClassifier(judged, rulesOf(place).mismatches), save: map[string]*jq.Program{}, programs: map[string]*jq.Program{},
	}
	for key, text := range templatesOf(spec) {
		r.variables[key] = expand.Used(text)
	}
	ofResponse := []string{headersVariable, statusVariable}
	ofCondition := ofResponse
	compileCondition := jq.Compile // a stored expect may rely on the order of jq's types
	if r.rules.category == invariant {
		compileCondition = jq.CompileStrict
		ofCondition = slices.Concat(ofResponse, Lists(), []string{OperationVariable})
	}
	if slices.Contains(workloadPlaces(), place) {
		r.isOfWorkload = true
		ofCondition = slices.Concat(ofResponse, []string{requestVariable})
	}
	if spec.Always != "" {
		r.programs["always"] = jq.CompileStrict(spec.Always, ofCondition...)
	}
	for key, text := range map[string]string{"expect": spec.Expect, "result": spec.Result} {
		if text != "" {
			r.programs[key] = compileCondition(text, ofCondition...)
		}
	}
	for key, text := range map[string]string{"next": spec.Next, "items": spec.Items, "version": spec.Version} {
		if text != "" {
			r.programs[key] = jq.Compile(text, ofResponse...)
		}
	}
	for name, text := range spec.Save {
		r.save[name] = jq.Compile(text, ofResponse...)
		r.programs["save."+name] = r.save[name]
	}
	r.conditions = conditionsOf(r.rules, r.programs["expect"], r.programs["result"])
	return r
}

// templatesOf returns all templates by their keys.
func templatesOf(spec Spec) map[string]string {
	all := map[string]string{"request": spec.Request, "body": spec.Body, "command": spec.Command}
	for name, text := range spec.Headers {
		all["headers."+name] = text
	}
	for i, text := range spec.Args {
		all[fmt.Sprint("args.", i+1)] = text
	}
	return all
}

// Path returns the key of the request in its file.
func (r *Request) Path() string { return r.path }

// Place returns the place of the request.
func (r *Request) Place() Place { return r.rules.Place }

// Spec returns the keys as they are written. A nil request has none.
func (r *Request) Spec() Spec {
	if r == nil {
		return Spec{}
	}
	return r.spec
}

// Timeout returns the timeout of the request, or else that of its place, or else 0.
func (r *Request) Timeout() time.Duration { return cmp.Or(r.spec.Timeout, r.rules.Timeout) }

// IsRead reports whether the HTTP method says that the request changes nothing.
func (r *Request) IsRead() bool {
	return strings.HasPrefix(r.spec.Request, "GET ") || strings.HasPrefix(r.spec.Request, "HEAD ")
}

// Uses reports whether a template contains one of some variables.
func (r *Request) Uses(variables ...string) bool {
	for _, used := range r.variables {
		if slices.ContainsFunc(variables, func(name string) bool { return slices.Contains(used, name) }) {
			return true
		}
	}
	return false
}

// ShowsKey reports whether the service gets the key itself, and not only its uuid or number.
func (r *Request) ShowsKey() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(templatesOf(r.spec))), expand.ShowsKey)
}

// IsClient reports whether the request belongs to a client, which logs in first.
func (r *Request) IsClient() bool { return r.rules.IsClient }

// RunsOnNode reports whether a command runs where the node runs.
func (r *Request) RunsOnNode() bool { return r.rules.OnNode }

// HasPages reports whether the request asks for one page of a list.
func (r *Request) HasPages() bool { return r.spec.Next != "" || r.Uses("Page", "Offset") }

// selectsPage reports whether a template selects the page. Otherwise the output of next replaces the path.
func (r *Request) selectsPage() bool { return r.Uses("Next", "Page", "Offset") }

// JoinsItems reports whether the conditions apply to the items of all pages. Do then leaves them to JudgeItems.
func (r *Request) JoinsItems() bool {
	return r.rules.category == invariant && (r.HasPages() || r.spec.Items != "")
}

// Condition returns what a response must meet, as one line of jq, or "".
func (r *Request) Condition() string {
	texts := each.Map(r.conditions, func(c condition) string { return strings.Join(strings.Fields(c.program.String()), " ") })
	if len(texts) > 1 {
		return "(" + strings.Join(texts, ") and (") + ")"
	}
	return strings.Join(texts, "")
}

// Transport connects requests to a cluster.
type Transport struct {
	HTTP *httpclient.Client
	TLS  func(expand.Variables) (*tls.Config, error)
	// ClientCommand and NodeCommand expand a command. Mistakes are in its Err.
	ClientCommand, NodeCommand func(text string, v expand.Variables) *exec.Cmd
	// Start starts a ClientCommand, as exec.Cmd.Start does.
	Start func(*exec.Cmd) error
	// Method calls the persistent client, which has a timeout of its own.
	Method func(ctx context.Context, node int, name string, args []string, sent func()) (json.RawMessage, cluster.WriteResult)
}

// Call is the input of one attempt.
type Call struct {
	Variables expand.Variables
	Timeout   time.Duration   // replaces the default of the place, unless it is 0
	Grace     time.Duration   // is added to any timeout
	Sent      func()          // may be nil
	Run       cluster.RunFunc // runs commands in places that are OnNode
	Replace   func(*exec.Cmd) // changes a command before it runs; may be nil
	Cookies   *Jar            // may be nil
	// OmitsCookies sends none. The jar still gets those of the response, so that they can be redacted.
	OmitsCookies bool
	// Site is empty for the service itself. Any other site, such as a third party, has its own cookies and gets no common headers.
	Site string
	// Lists returns the lists that a condition of an invariant uses, as JSON. It is called after the response. It may be nil.
	Lists func(condition string) (map[string]string, error)
	// Each, unless it is nil, gets each message of the response as a judged Response of its own. Its error ends the request.
	Each func(Response) error
}

// Do expands the request and sends it once. It classifies the response, checks the conditions, and captures the values.
func (r *Request) Do(ctx context.Context, t Transport, c Call) (got Response) {
	defer func() { exchange.Observe(ctx, func() exchange.Exchange { return exchangeOf(r, c, got) }) }()
	got = r.send(ctx, t, c)
	got.request = r
	r.reportUnreadable(ctx, got.Result.Err)
	if !got.IsOK() || r.JoinsItems() {
		return got
	}
	if c.Each != nil {
		return r.splitRest(ctx, got, c)
	}
	return r.judge(ctx, got, c)
}

// JudgeItems checks the conditions on the items of all pages, as if the first page had them as one array.
func (r *Request) JudgeItems(ctx context.Context, first Response, items []any, c Call) Response {
	first.Text = string(jq.Encode(items))
	return r.judge(ctx, first, c)
}

// Unsent returns the response to a request that an earlier one has kept from being sent. The code is that of a refusal, or 0.
func (r *Request) Unsent(code int, reason string) Response {
	result := cluster.WriteResult{Outcome: cluster.Refused, Code: code, Body: reason, Err: errors.New(reason)}
	return Response{Result: result, request: r, isUnseen: true}
}

func (r *Request) judge(ctx context.Context, got Response, c Call) Response {
	got.Saved, got.Rejection = r.inspect(ctx, got, c)
	if got.Rejection != nil {
		got.Result = cluster.WriteResult{Outcome: cluster.Unknown, Code: got.Code, Err: got.Rejection}
	}
	return got
}

func (r *Request) send(ctx context.Context, t Transport, c Call) Response {
	if r.spec.form() == methodForm {
		return r.callMethod(ctx, t, c)
	}
	if timeout := cmp.Or(r.spec.Timeout, c.Timeout, r.rules.Timeout); timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = wait.ResponseTimeout(ctx, timeout+c.Grace)
		defer cancel()
	}
	limit := cmp.Or(r.rules.maxResponse, bounded.MaxAnswer)
	var got Response
	var err error
	if r.spec.form() == httpForm {
		got, err = sendHTTP(ctx, r, t, c, limit)
	} else {
		got, err = r.runCommand(ctx, t, c, limit)
	}
	if err == nil {
		got, err = r.decode(got, limit)
	}
	got.Result = r.classifier.outcome(got, err)
	if got.hasMessages && err == nil { // each of them was classified
		got.Result = cluster.WriteResult{Outcome: cluster.Acknowledged, Code: got.Code}
	}
	return got
}

func (r *Request) runCommand(ctx context.Context, t Transport, c Call, limit int) (got Response, err error) {
	build := t.ClientCommand
	if r.rules.OnNode {
		build = t.NodeCommand
	}
	cmd := build(r.spec.Command, c.Variables)
	if c.Replace != nil {
		c.Replace(cmd)
	}
	words := slices.Clone(cmd.Args) // a lab may wrap the command
	switch {
	case r.rules.OnNode:
		got, err = capture(ctx, cmd, limit, c.Run)
	case r.rules.keepsEnd:
		got, err = captureEnd(ctx, cmd, t.Start)
	default:
		got, err = capture(ctx, cmd, limit, runAsClient(t.Start, c.Sent))
	}
	got.command = words
	return got, err
}

func (r *Request) callMethod(ctx context.Context, t Transport, c Call) Response {
	args, err := r.expandArgs(c.Variables)
	if err != nil {
		return Response{Result: cluster.WriteResult{Outcome: cluster.Refused, Err: err}}
	}
	value, result := t.Method(ctx, c.Variables.Node, r.spec.Method, args, c.Sent)
	return Response{Text: string(value), Result: result}
}

func (r *Request) expandArgs(v expand.Variables) (args []string, _ error) {
	for _, arg := range r.args {
		text, err := arg.Expand(v)
		if err != nil {
			return nil, err
		}
		args = append(args, text)
		v.Seed *= 3 // equal templates draw different numbers
	}
	return args, nil
}

// inspect checks the conditions on an ok response, and returns the values to save.
func (r *Request) inspect(ctx context.Context, got Response, c Call) (map[string]any, error) {
	if err := checkAlways(ctx, got, c); err != nil {
		return nil, err
	}
	if err := checkExpected(ctx, got, c); err != nil {
		return nil, err
	}
	saved := map[string]any{}
	for name, program := range r.save {
		value, err := got.first(ctx, program, got.asJSON())
		if err != nil {
			return nil, fmt.Errorf("save.%s: %w", name, err)
		}
		saved[name] = got.resolveSaved(name, value)
	}
	return saved, nil
}

// Preview returns the request for a history, without the escapes of URLs. It ignores mistakes in templates, which Do reports.
func (r *Request) Preview(v expand.Variables) (line, body string, args []string) {
	inPath := v
	inPath.Key = cmp.Or(v.PathKey, v.Key)
	line, _ = r.http.line.Expand(inPath)
	if r.spec.form() == commandForm {
		args, _ = expand.Words(r.spec.Command, v)
	} else {
		args, _ = r.expandArgs(v)
	}
	if r.http.hasJSONBody {
		v = v.InJSON()
	}
	body, _ = r.http.body.Expand(v)
	return line, body, args
}

// PlainURL returns the URL of a GET that needs no variables, TLS, host name or list of ok responses. Otherwise it returns "".
func (r *Request) PlainURL(v expand.Variables) string {
	path, isGet := strings.CutPrefix(r.spec.Request, "GET ")
	_, hasHost := r.http.headers["Host"]
	needsSession := r.spec.At != "" || len(r.http.common) > 0
	if !isGet || needsSession || strings.Contains(path, "{{") || r.http.usesTLS || hasHost || len(r.spec.OK) > 0 {
		return ""
	}
	return r.http.origin(v) + strings.TrimSpace(path)
}
