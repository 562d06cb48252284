// Package workload is the workload family rows: clients write rows under keys, and all nodes must end up with the same rows.
package workload

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/each"
	"chaosctl/runner/load"
)

// Default is the workload of a campaign that names none.
const Default = "inserts"

// Workload is one kind of load.
type Workload struct {
	Name     string
	summary  string
	plan     func(*planner) []step
	isSpread bool // clients go on during the whole fault instead of working as fast as they can
}

// All returns the built-in workloads.
func All() []Workload {
	return []Workload{
		{Default, "every write has its own key", planInserts, false},
		{"upserts", "writes overwrite a few keys", planUpserts, false},
		{"mixed", "clients create, update, delete and read rows on all nodes", planMixed, true},
		{"deletes", "every third operation deletes an earlier row", planDeletes, false},
		{"namespaces", "writes alternate between two namespaces", planNamespaces, false},
		{"large-values", "clients create, overwrite and delete rows of up to 64 KiB", planLargeValues, false},
	}
}

// Names returns the names of the built-in workloads.
func Names() []string {
	return each.Map(All(), func(w Workload) string { return w.Name })
}

// Options are the parameters of a plan. Equal options give equal plans.
type Options struct {
	Workload  string // empty for the default
	Writes    int    // number of operations
	Clients   int    // operations are dealt to the clients in turn
	Namespace string
	KeyPrefix string     // of every key
	Tag       string     // part of every value
	Rand      *rand.Rand // the only source of random choices
	// Fields describes the fields of rows besides their value. Without any, no workload updates them.
	Fields  []cluster.Field
	CanRead bool // the system is a cluster.RowReader
	CanSwap bool // it is a cluster.Swapper
	Sharded bool // a full read of a node cannot show that a key is missing
}

// Plan is the fixed list of operations of one cycle.
type Plan struct {
	Namespace string
	steps     []step
	isSpread  bool // as in Workload
}

// step is one operation.
type step struct {
	action    action
	namespace string
	key       string            // of the row to create
	value     string            // of the row to create
	fields    map[string]string // of the row to create; nil if only its value counts
	route     load.Route
	// target is the key of the row to change or read. If the clients know no such row, they create the other one.
	target string
	update cluster.Update // the new value of a field
}

// action is the kind of a step.
type action uint8

const (
	create action = iota
	update
	swap // the value, if the clients know it
	remove
	readRow
	readAll // and look for target
)

// isChange reports whether an action changes something.
func (a action) isChange() bool { return a < readRow }

// newPlan plans the operations of a cycle.
func newPlan(o Options) (Plan, error) {
	if o.Workload == "" {
		o.Workload = Default
	}
	all := All()
	i := slices.IndexFunc(all, func(w Workload) bool { return w.Name == o.Workload })
	if i < 0 {
		return Plan{}, fmt.Errorf("unknown workload %q: the workloads are %s", o.Workload, strings.Join(Names(), ", "))
	}
	return Plan{o.Namespace, all[i].plan(&planner{o}), all[i].isSpread}, nil
}

// HasFields reports whether the plan writes rows with several fields, so that all of them must be read.
func (p Plan) HasFields() bool {
	return slices.ContainsFunc(p.steps, func(s step) bool { return s.fields != nil })
}

func (p Plan) has(a action) bool {
	return slices.ContainsFunc(p.steps, func(s step) bool { return s.action == a })
}

// overwrites reports whether the plan writes a key more than once.
func (p Plan) overwrites() bool {
	written := map[rowKey]bool{}
	for _, s := range p.steps {
		key := rowKey{s.namespace, s.key}
		if s.action == create {
			if written[key] {
				return true
			}
			written[key] = true
		}
	}
	return false
}

// OtherNamespaces lists the namespaces that the plan uses besides its own.
func (p Plan) OtherNamespaces() []string {
	var others []string
	for _, s := range p.steps {
		if s.namespace != p.Namespace && !slices.Contains(others, s.namespace) {
			others = append(others, s.namespace)
		}
	}
	return others
}

// Digest identifies the plan, to compare two runs of one seed.
func (p Plan) Digest() string {
	hash := sha256.New()
	for _, s := range p.steps {
		node := -1 - min(int(s.route), 1) // stored digests have -1 for the primary, and -2 for the client's node
		fmt.Fprintf(hash, "%d %s %s %s %v %d %s %s %s %v\n",
			s.action, s.namespace, s.key, s.value, s.fields, node, s.target, s.update.Field, s.update.Value, s.route == load.NextNode)
	}
	return hex.EncodeToString(hash.Sum(nil)[:16])
}

// hotKeys is the number of keys that overwriting workloads use.
const hotKeys = 10

type planner struct{ Options }

func (p *planner) write(key string) step {
	random := make([]byte, 32+p.Rand.IntN(64))
	for i := range random {
		random[i] = byte(p.Rand.Uint32())
	}
	value := strings.Join([]string{p.Tag, key, hex.EncodeToString(random)}, " ")
	return step{namespace: p.Namespace, key: key, value: value}
}

func (p *planner) uniqueKey(i int) string { return fmt.Sprintf("%s-w%d", p.KeyPrefix, i) }
func (p *planner) probePrefix() string    { return p.KeyPrefix + "-p" }
func (p *planner) hotPrefix() string      { return p.KeyPrefix + "-k" }
func (p *planner) hotKey() string         { return fmt.Sprint(p.hotPrefix(), p.Rand.IntN(hotKeys)) }

func planInserts(p *planner) []step {
	steps := make([]step, p.Writes)
	for i := range steps {
		steps[i] = p.write(p.uniqueKey(i))
	}
	return steps
}

func planUpserts(p *planner) []step {
	steps := make([]step, p.Writes)
	for i := range steps {
		steps[i] = p.write(p.hotKey())
	}
	return steps
}

// planDeletes lets every third operation of a client delete a row that the client wrote before.
func planDeletes(p *planner) []step {
	steps := make([]step, p.Writes)
	written := make([][]string, p.Clients) // by client: the keys that it wrote and that no step deletes
	for i := range steps {
		steps[i] = p.write(p.uniqueKey(i))
		own := &written[i%p.Clients]
		if i/p.Clients%3 != 2 || len(*own) == 0 {
			*own = append(*own, steps[i].key)
			continue
		}
		at := p.Rand.IntN(len(*own))
		steps[i].action, steps[i].target = remove, (*own)[at]
		*own = slices.Delete(*own, at, at+1)
	}
	return steps
}

func planNamespaces(p *planner) []step {
	steps := planInserts(p)
	for i := range steps {
		if i%2 == 1 {
			steps[i].namespace = p.Namespace + "-b"
		}
	}
	return steps
}
