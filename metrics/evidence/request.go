// Package evidence describes what a fault did to requests and files. Histories and the client of chaosctl up share these types, so it
// imports only the standard library.
package evidence

// RequestHit is a request between nodes that a fault has hit. Names of requests have no values.
type RequestHit struct {
	AtUS    int64    `json:"at_us"` // since the start of the cycle
	From    int      `json:"from"`
	To      int      `json:"to"`
	Name    string   `json:"name"`
	Outcome string   `json:"outcome"`           // such as "response lost"
	HeldMS  int64    `json:"held_ms,omitempty"` // how long the fault kept the caller waiting
	GaveUp  bool     `json:"gave_up,omitempty"` // the caller then closed the connection, canceled the request, or sent another one
	Next    []string `json:"next,omitempty"`    // the next requests of its node on any connection, apart from handshakes

	// Response is "ok" or "error", for the server's own response. It is empty if there was none, or if that is unknown.
	Response string `json:"response,omitempty"`
	// Unfinished says why the fault came before the server was seen to finish. The request may then have had no effect.
	Unfinished string `json:"unfinished,omitempty"`
}
