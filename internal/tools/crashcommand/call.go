package crashcommand

import (
	"cmp"
	"fmt"
	"slices"

	"chaosctl/internal/sys/confine"
	"chaosctl/internal/sys/filecall"
)

// Address finds a call again in another run, such as the second write to app.py. New files share one count, because their names may be
// random. Each existing file has its own, because threads may take the files in another order.
type Address struct {
	Call string `json:"call"`
	File string `json:"existing_file,omitempty"`
	Nth  int    `json:"nth"`
}

// Call changes or syncs a file.
type Call struct {
	Name  string `json:"call,omitempty"`
	File  string `json:"file,omitempty"`
	To    string `json:"to,omitempty"`    // of a rename or a link
	Bytes int64  `json:"bytes,omitempty"` // of a write
	Error string `json:"error,omitempty"` // from a full disk
	IsHit bool   `json:"hit,omitempty"`   // the fault came at this call

	address  Address
	inode    uint64
	isInCopy bool // and not only in the temporary folder
	syncs    bool
	peak     int64 // the most blocks that the command has needed, with this call
}

// String returns the call for people.
func (c Call) String() string {
	switch {
	case c.To != "":
		return fmt.Sprintf("%s of %s to %s", c.Name, c.File, c.To)
	case c.Bytes > 0:
		return fmt.Sprintf("%s of %s (%d bytes)", c.Name, c.File, c.Bytes)
	}
	return c.Name + " of " + c.File
}

// callOf returns false unless an access changes or syncs the copy or the temporary folder. The address lacks its count.
func callOf(a *filecall.Access, w *workspace) (Call, bool) {
	c := Call{Name: a.Name, syncs: a.Name == filecall.Sync, address: Address{Call: a.Name}}
	if a.Kind == filecall.SyncsAll {
		c.File = "all files"
		c.isInCopy = true
		return c, true
	}
	isOurs := func(t filecall.Target) bool { return w.nameOf(t.Path) != "" }
	if a.Name == "" || a.Name == filecall.Open || !slices.ContainsFunc(a.Targets, isOurs) {
		return c, false
	}
	for i, t := range a.Targets {
		name := cmp.Or(w.nameOf(t.Path), w.original(t.Path))
		if i == 0 {
			c.File = name
			c.inode = t.Stat.Ino
		} else {
			c.To = name
		}
		c.isInCopy = c.isInCopy || confine.Contains(w.copy.Dir, t.Path)
		if w.copy.Has(name) {
			c.address.File = name
		}
	}
	if a.Name == filecall.Write {
		c.Bytes = a.Written().Length
		c.syncs = a.Extent().IsSync
	}
	return c, true
}
