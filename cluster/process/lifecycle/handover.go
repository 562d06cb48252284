package lifecycle

// HandoverVariable names a folder in the environment of a command that starts a container and then exits with status 0. The first
// process of the container takes its place as the node.
const HandoverVariable = "CHAOSCTL_HANDOVER"

// The files in that folder. Each has a number.
const (
	StartedFile    = "started"     // the pid of the container, from the command
	StopSignalFile = "stop-signal" // the signal that replaces SIGTERM, from the command
	InitFile       = "init"        // its pid again if that is the init of chaosctl, from the command
	RunningFile    = "running"     // the pid of the container from the handover to its end
)

// MemoryFile in that folder has a cgroup.LimitWatch as JSON, from the command.
const MemoryFile = "memory.json"
