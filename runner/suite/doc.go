// Package suite sweeps the HTTP calls of a test suite that knows nothing of faults.
//
// Each run of the suite gets a new cluster. Its calls pass a gate, one at a time, so that requests and changed rows belong to one call.
// Two runs without faults are the recordings. Suppose that they show POST /users to send INSERT users, COMMIT, INSERT profiles and COMMIT,
// and to get status 201. A later run fails INSERT profiles, and the call gets 500. The test does not see that: the gate repeats the call,
// as a user would. The retry gets 409, although the first attempt has not stored everything. So the sign-up is half done.
//
// A run with many faults only screens them. It does not wait for repairs, and cannot say which fault has broken a test. The search gives
// each suspect a run of its own, and only that can fail. The one exception is a crash.
package suite
