package crashcommand

import (
	"fmt"

	"chaosctl/cluster/hook/filecall"
)

// Address finds a call again in another run, such as the second write to app.py. New files share one count, because their names may be
// random. Each existing file has its own, because threads may take the files in another order.
type Address struct {
	Call string `json:"call"`
	File string `json:"existing_file,omitempty"`
	Nth  int    `json:"nth"`
}

// Call changes or syncs a file. A request to a database has only a name.
type Call struct {
	Name  string `json:"call,omitempty"`
	File  string `json:"file,omitempty"`
	To    string `json:"to,omitempty"`    // of a rename or a link
	Bytes int64  `json:"bytes,omitempty"` // of a write
	Error string `json:"error,omitempty"` // from the fault
	IsHit bool   `json:"hit,omitempty"`   // the fault came at this call

	address           Address
	inode             uint64
	isJudged          bool // one of its files is
	syncs             bool
	grows, overwrites bool  // its file
	canFail           bool  // it syncs one file or folder
	used              int64 // the blocks that the command has taken, with this call
}

// String returns the call for people.
func (c Call) String() string {
	switch {
	case c.File == "": // a request
		return c.Name
	case c.To != "":
		return fmt.Sprintf("%s of %s to %s", c.Name, c.File, c.To)
	case c.Bytes > 0:
		return fmt.Sprintf("%s of %s (%d bytes)", c.Name, c.File, c.Bytes)
	}
	return c.Name + " of " + c.File
}

// callOf returns false unless an access concerns a file that the sweep tracks. The address lacks its count.
func callOf(a *filecall.Access, w *workspace) (c Call, isTracked bool) {
	c = Call{Name: a.Name, syncs: a.Name == filecall.Sync, canFail: a.Kind == filecall.Syncs, address: Address{Call: a.Name}}
	if a.Kind == filecall.SyncsAll {
		c.File = "all files"
		c.isJudged = true
		return c, true
	}
	for i, t := range a.Targets {
		name, role := w.locate(t.Path)
		if i == 0 {
			c.File = name
			c.inode = t.Stat.Ino
		} else {
			c.To = name
		}
		isTracked = isTracked || role != untracked
		c.isJudged = c.isJudged || role == judged
		if role == judged && w.hasOld(name) {
			c.address.File = name
		}
	}
	if a.Name == filecall.Write && isTracked {
		span := a.Written()
		c.Bytes = span.Length
		c.syncs = a.Extent().IsSync
		c.grows = span.Offset+span.Length > a.Targets[0].Stat.Size
		c.overwrites = span.Offset < a.Targets[0].Stat.Size
	}
	if a.Name == filecall.Truncate && isTracked {
		c.grows = a.Length > a.Targets[0].Stat.Size
	}
	return c, isTracked && a.Name != ""
}
