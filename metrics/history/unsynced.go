package history

import "chaosctl/metrics/evidence"

// The facts of a power cut without a simulated drive.
const (
	DisksModelled    = "disks_modelled"    // counts the nodes whose calls a model has followed instead
	DisksUnseen      = "disks_unseen"      // counts those of them that hid calls from it, and so have lost nothing
	DisksUnexplained = "disks_unexplained" // counts those of them that have kept a change which it cannot explain
)

// The disks on which a node can lose power.
const (
	DriveDisk = "drive"
	ModelDisk = "model"
)

// UnsyncedFile is a change of a file that a power cut has undone.
type UnsyncedFile = evidence.UnsyncedFile

// FileChange says what a node did to a file.
type FileChange = evidence.FileChange

// The changes of a file.
const (
	FileWritten       = evidence.FileWritten
	FileOverwritten   = evidence.FileOverwritten
	FileCreated       = evidence.FileCreated
	FileReplaced      = evidence.FileReplaced
	FileRenamed       = evidence.FileRenamed
	FileRemoved       = evidence.FileRemoved
	FileTruncated     = evidence.FileTruncated
	FileTorn          = evidence.FileTorn
	FileSyncFailed    = evidence.FileSyncFailed
	FileAttributesSet = evidence.FileAttributesSet
)
