package evidence

import "fmt"

// UnsyncedFile is a change of a file that a power cut has undone. Files whose names differ only in numbers and ids share one.
type UnsyncedFile struct {
	Node   int        `json:"node"`
	File   string     `json:"file"`             // within the node's folder; of several, the one that changed last
	Others int        `json:"others,omitempty"` // the number of further files
	Change FileChange `json:"change"`
	Bytes  int64      `json:"bytes,omitempty"` // that all of the files have lost
	// HasKeys is set if keys of the workload were seen in such a file. They are invisible in compressed data.
	HasKeys bool `json:"has_keys,omitempty"`
}

// FileChange says what a node did to a file.
type FileChange string

// The changes of a file.
const (
	FileWritten     FileChange = "written"
	FileOverwritten FileChange = "overwritten" // its Bytes count whole pages
	FileCreated     FileChange = "created"
	FileReplaced    FileChange = "replaced"
	FileRenamed     FileChange = "renamed"
	FileRemoved     FileChange = "removed"
	FileTruncated   FileChange = "truncated"
	FileTorn        FileChange = "torn"        // only a part of an append has survived
	FileSyncFailed  FileChange = "sync_failed" // its Bytes count whole sectors

	FileAttributesSet FileChange = "attributes_set" // its mode, owner or extended attributes
)

// String returns a text such as "journal: 48 KiB written, never synced".
func (u UnsyncedFile) String() string {
	name := u.File
	if u.Others > 0 {
		name += fmt.Sprintf(" and %d like it", u.Others)
	}
	switch u.Change {
	case FileWritten:
		return fmt.Sprintf("%s: %s written, never synced", name, formatBytes(u.Bytes))
	case FileOverwritten:
		return fmt.Sprintf("%s: up to %s overwritten, never synced", name, formatBytes(u.Bytes))
	case FileCreated:
		return fmt.Sprintf("%s: created with %s and gone, the new name was never synced", name, formatBytes(u.Bytes))
	case FileReplaced:
		return name + ": replaced, but the old file is back, the rename was never synced"
	case FileSyncFailed:
		return fmt.Sprintf("%s: up to %s lost in a sync that failed, and never written again", name, formatBytes(u.Bytes))
	case FileAttributesSet:
		return name + ": mode, owner or extended attributes set, never synced"
	case FileTorn:
		return name + ": the power cut tore an append that was not yet synced"
	}
	return fmt.Sprintf("%s: %s, never synced", name, u.Change)
}

func formatBytes(n int64) string {
	const kibi, mebi = 1 << 10, 1 << 20
	switch {
	case n >= 10*mebi:
		return fmt.Sprintf("%d MiB", n/mebi)
	case n >= 10*kibi:
		return fmt.Sprintf("%d KiB", n/kibi)
	}
	return fmt.Sprintf("%d bytes", n)
}
