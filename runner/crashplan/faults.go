package crashplan

import (
	"slices"
	"syscall"

	"chaosctl/cluster/hook/filecall"
)

// The kinds of faults.
const (
	CtrlC     = "ctrl_c"
	Kill      = "kill"
	DiskFull  = "disk_full"
	DiskError = "disk_error"
	PowerCut  = "power_cut"

	LostConnection = "lost_connection"
	ServerError    = "server_error"
)

// Ending says how a node continues after an error. A command always goes on to its end.
type Ending string

// The endings. Each shows damage that the others can hide.
const (
	GoesOn  Ending = "goes on" // so it can acknowledge writes behind a damaged record; then it crashes
	Stops   Ending = "stops"   // so it can save a spoiled state
	Crashes Ending = "crashes" // before a later write repairs the damage
)

// Fault is what can happen at a call.
type Fault struct {
	Kind    string
	IsShort bool   // a write stores a part of its bytes, and that of the rest fails
	IsAfter bool   // the database has carried the request out
	Ending  Ending // of an error of a node
}

// Errno returns the error of a kind of fault, or 0 if it ends the program.
func Errno(kind string) syscall.Errno {
	return map[string]syscall.Errno{DiskFull: syscall.ENOSPC, DiskError: syscall.EIO}[kind]
}

// Subject is a set of the things that get faults.
type Subject int

// The subjects.
const (
	Command Subject = 1 << iota
	Node
	Client // a command whose calls are its requests to a database
)

type row struct {
	Fault
	subjects Subject
	suits    func(Call) bool
}

// table has the faults in the order of their points at one call. Stored recordings depend on the order of the rows for nodes.
//
// A command gets an error at a sync, and a full disk for all else. Each further error would cost it a run for every call, and its
// handling is mostly the same.
func table() []row {
	changes := func(c Call) bool { return c.Name != filecall.Read && !c.IsLookup }
	named := func(names ...string) func(Call) bool {
		return func(c Call) bool { return slices.Contains(names, c.Name) }
	}
	anyCall := func(Call) bool { return true }
	writes := named(filecall.Write)
	writesAtStop := func(c Call) bool { return writes(c) && c.Phase == Stop }
	return []row{
		{Fault{Kind: CtrlC}, Command, changes},
		{Fault{Kind: Kill}, Command | Node, changes},
		{Fault{Kind: PowerCut}, Command | Node, changes},

		{Fault{Kind: DiskFull}, Command, named(filecall.Write, filecall.Mkdir)},
		{Fault{Kind: DiskFull, IsShort: true}, Command, writes},
		{Fault{Kind: DiskError}, Command, named(filecall.Sync)},

		{Fault{Kind: DiskError, Ending: GoesOn}, Node, anyCall},
		{Fault{Kind: DiskError, Ending: GoesOn, IsShort: true}, Node, writes},
		{Fault{Kind: DiskError, Ending: Stops}, Node, anyCall},
		{Fault{Kind: DiskError, Ending: Stops, IsShort: true}, Node, writesAtStop},
		{Fault{Kind: DiskError, Ending: Crashes}, Node, anyCall},
		{Fault{Kind: DiskFull, Ending: GoesOn}, Node, writes},
		{Fault{Kind: DiskFull, Ending: Stops}, Node, writes},

		// Most bugs show after a commit. A fault before it leaves the data of the previous commit, but other files and other sequences.
		{Fault{Kind: Kill, IsAfter: true}, Client, named(Commit)},
		{Fault{Kind: LostConnection, IsAfter: true}, Client, named(Commit)},
		{Fault{Kind: ServerError}, Client, named(Commit, LastWrite)},
		{Fault{Kind: LostConnection}, Client, named(Commit)},
		{Fault{Kind: Kill}, Client, named(Commit)},
	}
}

// FaultsAt returns the faults of a call. A node that is stopping cannot go on.
func FaultsAt(s Subject, c Call) (faults []Fault) {
	for _, r := range table() {
		if r.subjects&s != 0 && r.suits(c) && (r.Ending != GoesOn || c.Phase != Stop) {
			faults = append(faults, r.Fault)
		}
	}
	return faults
}

// EndingOfTry returns the ending for one of many tries at the same call. They take turns with a period of five, so that a caller
// who also takes turns at two, three or four variants gives each of them each ending.
func EndingOfTry(try int) Ending {
	turns := []Ending{Crashes, Stops, Crashes, GoesOn, Stops}
	return turns[try%len(turns)]
}
