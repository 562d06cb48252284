package history

// RequestsHit is the fact that counts the requests between nodes that a fault has aimed at and hit.
const RequestsHit = "requests_hit"

// RequestsLeft is a fact of 1 if a fault was to hit each different request, and has ended while new ones still came.
const RequestsLeft = "requests_left"

// RequestUnseen is a fact of 1 if the links of a fault have carried requests, but never the one at which it aims.
const RequestUnseen = "request_unseen"

// RequestHit is a request between nodes that a fault has hit. Names of requests have no values.
type RequestHit struct {
	AtUS    int64    `json:"at_us"` // since the start of the cycle
	From    int      `json:"from"`
	To      int      `json:"to"`
	Name    string   `json:"name"`
	Outcome string   `json:"outcome"`           // such as "response lost"
	HeldMS  int64    `json:"held_ms,omitempty"` // how long the fault kept the caller waiting
	GaveUp  bool     `json:"gave_up,omitempty"` // the caller then closed the connection, or used it for another request
	Next    []string `json:"next,omitempty"`    // the next requests of its node on any connection, apart from handshakes
}
