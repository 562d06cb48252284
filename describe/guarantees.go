package describe

import (
	"cmp"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"chaosctl/cluster/system/guarantee"
	"chaosctl/describe/internal/suggest"
	"chaosctl/metrics/history"
)

// guarantees decodes the section with the words of --guarantees.
func (d *decoder) guarantees(path string, node ast.Node, g *Guarantees) {
	var paths []string
	values := map[string]string{} // by path; a key replaces one that << has merged
	d.entries(path, node, "keys such as copies and synced", func(path, key string, value ast.Node) {
		decode := func(target any) bool {
			before := len(d.all)
			d.decode(path, value, reflect.ValueOf(target).Elem())
			return len(d.all) == before
		}
		switch isSet, text := false, ""; {
		case key == "copies":
			decode(&g.Copies)
		case key == "redelivery":
			decode(&g.Redelivery)
		case slices.Contains(guarantee.Words(), guarantee.Normalize(key)):
			if decode(&isSet) {
				paths, values[path] = append(paths, path), strconv.FormatBool(isSet)
			}
		case slices.Contains(guarantee.Choices(), key):
			if decode(&text) && text != "" {
				paths, values[path] = append(paths, path), text
			}
		default:
			keys := slices.Concat([]string{"copies", "redelivery"}, guarantee.Words(), guarantee.Choices())
			d.addAt(d.position(path), "", "unknown key %q: %s", key, strings.ReplaceAll(suggest.Nearest(keys, key), "-", "_"))
		}
	})
	g.stated = &guarantee.Statement{}
	for _, entry := range paths {
		if err := g.stated.Set(strings.TrimPrefix(entry, path+"."), values[entry]); err != nil {
			d.add(entry, "%w", err)
		}
	}
	g.Delivery = values[path+".delivery"]
	g.setFields()
}

// setFields copies the statement into the exported fields, which a Go program may read and change.
func (g *Guarantees) setFields() {
	p := g.stated.Apply(history.Guarantees{ManualFailover: true})
	g.Failover, g.ReadYourWrites, g.StaleReads = !p.ManualFailover, p.ReadYourWrites, p.StaleReads
	g.DetectsCorruption, g.Ordered = p.DetectsCorruption, p.Ordered
	if value, isStated := g.stated.Get("unsynced"); isStated {
		g.Synced = new(!value)
	}
	if value, isStated := g.stated.Get("catches-up"); isStated {
		g.CatchesUp = &value
	}
	if p.Linearizable {
		g.Consistency = linearizable
	}
	if p.ExactlyOnce {
		g.Delivery = exactlyOnce
	} else if p.AtLeastOnce {
		g.Delivery = atLeastOnce
	}
}

func (g *Guarantees) statement() *guarantee.Statement {
	return cmp.Or(g.stated, &guarantee.Statement{})
}

// promised returns the guarantees with their defaults.
func (g *Guarantees) promised() history.Guarantees {
	p := g.statement().Apply(history.Guarantees{Durable: true, Convergent: true, Bounded: true})
	p.CatchesUp, p.Unsynced, p.ManualFailover = isTrue(g.CatchesUp), !isTrue(g.Synced), !g.Failover
	p.Linearizable, p.ReadYourWrites, p.StaleReads = g.Consistency == linearizable, g.ReadYourWrites, g.StaleReads
	p.AtLeastOnce, p.ExactlyOnce = g.Delivery == atLeastOnce, g.Delivery == exactlyOnce
	p.Ordered, p.DetectsCorruption = g.Ordered, g.DetectsCorruption
	return p
}

// unstatedKeys returns the missing keys that could explain a failure. A key that is false is stated.
func unstatedKeys(d *Definition, t *topology) (keys []string) {
	if _, isStated := d.Guarantees.statement().Get("stale-reads"); !isStated {
		keys = append(keys, "stale_reads")
	}
	if _, isStated := d.Guarantees.statement().Get("restart-after-disk-error"); !isStated && d.Attach == nil {
		keys = append(keys, "restart_after_disk_error")
	}
	for path := range sectionsOf(d) {
		if _, isStated := d.source.positions[path+".needs_peers"]; !isStated && !t.hasDependencies() && d.Compose == nil {
			keys = append(keys, "needs_peers")
			break
		}
	}
	isCommand := func(o *Operation) bool { return o != nil && o.Command != "" }
	requests := []*Operation{d.Read, d.ReadAll, d.Delete, d.Swap, cmp.Or(d.Queue, &logSection{}).Produce}
	if d.Write != nil {
		requests = append(requests, &d.Write.Operation)
		for _, step := range d.Write.steps {
			requests = append(requests, &step)
		}
	}
	if d.routing == "" && (d.Client != nil || slices.ContainsFunc(requests, isCommand)) {
		keys = append(keys, "routing")
	}
	return keys
}
