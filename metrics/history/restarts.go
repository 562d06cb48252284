package history

// OOMKills is the fact of a FaultWindow that counts the processes that the kernel killed at a memory limit of the fault.
const OOMKills = "oom_kills"

// MayLeaveDown reports whether the nodes of a fault may not run after it. Those that do not are restarted, unless they are gone.
func (w FaultWindow) MayLeaveDown() bool { return w.Killed || w.Restarted || w.allowsExit() }

func (w FaultWindow) allowsExit() bool { return w.DiskFailed || w.Starved }
