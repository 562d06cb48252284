package owed

// CrashLoop is the number of crashes of a supervised node, after the service has returned, that a fault does not explain.
const CrashLoop = 4

// CleanExit is the status of an exit that is no crash.
const CleanExit = "exit status 0"
