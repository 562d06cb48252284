// Package effects compares what a call of a test suite leaves in an SQL database under a fault with what it leaves undisturbed.
//
// It counts rows and amounts between two samples, so no other call may run beside the one that it observes. Suppose that each recorded
// sign-up adds one row to users and one to addresses. A call that gets an error and leaves only the user is then half done.
package effects
