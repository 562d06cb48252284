// Package suite runs tests that know nothing of faults, and lets package sweep stand between them and the application.
//
// Their HTTP calls pass a gate, one at a time. The gate behaves like their client: it can send a call again, with the cookies that the
// failed attempt has set, and the test sees only one response.
package suite
