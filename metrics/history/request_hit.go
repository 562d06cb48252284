package history

import "chaosctl/metrics/evidence"

// RequestsHit is the fact that counts the requests between nodes that a fault has aimed at and hit.
const RequestsHit = "requests_hit"

// RequestsLeft is a fact of 1 if a fault was to hit each different request, and has ended while new ones still came.
const RequestsLeft = "requests_left"

// RequestUnseen is a fact of 1 if the links of a fault have carried requests, but never the one at which it aims.
const RequestUnseen = "request_unseen"

// The values of RequestHit.Response.
const (
	ResponseOK    = "ok"
	ResponseError = "error"
)

// RequestHit is a request between nodes that a fault has hit.
type RequestHit = evidence.RequestHit
