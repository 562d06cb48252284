package simservice

import "chaosctl/metrics/history"

// Defect is the name of a bug.
type Defect string

const (
	readsGarbage           Defect = "read-returns-garbage"
	readsRefused           Defect = "read-shows-refused-write"
	missesOwnChange        Defect = "client-misses-own-change"
	nodeReadsStale         Defect = "node-misses-own-change"
	notLinearizable        Defect = "read-misses-finished-change"
	listsGarbage           Defect = "list-has-garbage"
	listsPhantom           Defect = "list-has-unknown-key"
	listsTwice             Defect = "list-has-key-twice"
	listGoesBack           Defect = "list-goes-back"
	versionsDiffer         Defect = "versions-differ"
	versionGoesBack        Defect = "version-goes-back"
	losesWrite             Defect = "loses-write"
	losesUpdate            Defect = "loses-update"
	losesDelete            Defect = "loses-delete"
	survivorsLose          Defect = "survivors-of-power-cut-lose-write"
	keepsOneCopy           Defect = "keeps-one-copy"
	staysBehind            Defect = "node-stays-behind"
	neverSyncs             Defect = "never-syncs"
	peersNeverSync         Defect = "peers-never-sync"
	forgetsDeletes         Defect = "forgets-deletes-in-crash"
	acksAlone              Defect = "acknowledges-without-copies"
	exits                  Defect = "exits"
	exitsRoundLater        Defect = "exits-a-round-after-disk-error"
	panics                 Defect = "panics-before-faults"
	neverStarts            Defect = "does-not-restart"
	startsSlowly           Defect = "restarts-slowly"
	agreesSlowly           Defect = "agrees-slowly"
	leaksMemory            Defect = "leaks-memory"
	staysUnavailable       Defect = "stays-unavailable"
	relapses               Defect = "serves-one-write-only"
	noFailover             Defect = "no-failover"
	nodeRefuses            Defect = "one-node-refuses"
	locksShard             Defect = "part-of-keys-stays-locked"
	locksKey               Defect = "one-key-stays-locked"
	refusesReads           Defect = "reads-stay-broken"
	refusesDeletes         Defect = "deletes-stay-broken"
	refusesDequeues        Defect = "dequeues-stay-broken"
	losesAppend            Defect = "loses-append"
	readsAborted           Defect = "reads-aborted-append"
	listsDiffer            Defect = "lists-differ"
	losesMessage           Defect = "loses-message"
	repeatsMessage         Defect = "repeats-message"
	reordersMessages       Defect = "reorders-messages"
	deliversUnknownMessage Defect = "delivers-unknown-message"
)

type defect struct {
	name  Defect
	suits func(Design) bool // the design promises what it breaks, and clients can see that
}

// Defects returns the names of all defects.
func Defects() []Defect {
	var names []Defect
	for _, d := range defects() {
		names = append(names, d.name)
	}
	return names
}

func defects() (all []defect) {
	add := func(family string, suits func(Design) bool, names ...Defect) {
		for _, name := range names {
			all = append(all, defect{name, func(d Design) bool { return (family == "" || family == d.Family) && (suits == nil || suits(d)) }})
		}
	}
	const rows, lists, queues = history.Rows, history.Transactions, history.Queues
	showsDisks := func(d Design) bool { return !d.hidesNodes() && !d.StaleReads && !d.NeedsPeers && !d.Unsynced }
	catchesUp := func(d Design) bool { return d.CatchesUp && d.Nodes > 1 && !d.hidesNodes() }
	add(rows, nil, readsGarbage, readsRefused, listsGarbage, listsPhantom, listsTwice, losesWrite, losesUpdate, losesDelete)
	add(rows, nil, locksKey, refusesReads, refusesDeletes)
	add(rows, func(d Design) bool { return d.ReadYourWrites && !d.Linearizable && d.StaleReads }, missesOwnChange)
	add(rows, func(d Design) bool { return !d.RelaysReads && !d.StaleReads && !d.hidesNodes() }, nodeReadsStale)
	add(rows, func(d Design) bool { return d.Linearizable }, notLinearizable)
	add(rows, func(d Design) bool { return !d.hidesNodes() }, listGoesBack)
	add(rows, func(d Design) bool { return d.Unsynced && d.Copies > 1 }, survivorsLose)
	add(rows, func(d Design) bool { return d.Copies > 1 && !d.hidesNodes() }, keepsOneCopy)
	add(rows, catchesUp, staysBehind, agreesSlowly)
	add(rows, func(d Design) bool { return d.HasVersions && catchesUp(d) }, versionsDiffer)
	add(rows, func(d Design) bool { return d.HasVersions && !d.hidesNodes() }, versionGoesBack)
	add(rows, showsDisks, neverSyncs, forgetsDeletes)
	add(rows, func(d Design) bool { return showsDisks(d) && d.Copies > 1 }, peersNeverSync)
	add("", nil, exits, exitsRoundLater, panics, neverStarts, startsSlowly, leaksMemory, staysUnavailable, relapses, locksShard)
	add("", func(d Design) bool { return d.Copies > 1 && !d.hidesNodes() }, acksAlone)
	add("", func(d Design) bool { return !d.ManualFailover && d.Nodes > max(2, d.Copies) }, noFailover)
	add("", func(d Design) bool { return !d.HasLeader && !d.HasDriver && d.Nodes > 1 }, nodeRefuses)
	add(lists, nil, losesAppend, readsAborted)
	add(lists, catchesUp, listsDiffer)
	add(queues, nil, refusesDequeues, losesMessage, deliversUnknownMessage)
	add(queues, func(d Design) bool { return d.ExactlyOnce }, repeatsMessage)
	add(queues, func(d Design) bool { return d.Ordered }, reordersMessages)
	return all
}

func (d Design) hidesNodes() bool { return d.HasDriver && !d.NamesResponder }
