package proxy

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// rotationSample is the number of earlier requests that show which connections take turns.
const rotationSample = 16

// Rotation describes the workers that take turns at the last request that a fault has hit. The proxy knows them by their connections.
type Rotation struct {
	// Workers includes the one that was hit. It is 1 if each request has a connection of its own.
	Workers int

	proxy  *Proxy
	hit    *Logged
	began  time.Time
	others map[endpoint]bool // the connections that were open beside that of the hit
}

// endpoint is the caller's end of a connection.
type endpoint struct {
	Link
	port uint16
}

func (l *Logged) endpoint() endpoint { return endpoint{l.Link, l.Port} }

// Rotation finds the last hit in the log, and the connections that have shared its request. Call it after BeginLog.
func (p *Proxy) Rotation() Rotation {
	p.mu.Lock()
	defer p.mu.Unlock()
	r := Rotation{Workers: 1, proxy: p, began: time.Now(), others: map[endpoint]bool{}}
	isOpen := map[endpoint]bool{}
	for c := range p.conns {
		isOpen[endpoint{c.link, c.callerPort()}] = true
	}
	sampled := 0
	for _, l := range slices.Backward(p.log) {
		switch {
		case r.hit == nil && l.Outcome != "":
			r.hit = l
		case r.hit != nil && r.isLikeHit(l):
			isOther := l.endpoint() != r.hit.endpoint() && isOpen[l.endpoint()]
			if isOther && !r.others[l.endpoint()] && sampled < rotationSample {
				r.Workers++
			}
			r.others[l.endpoint()] = isOther
			sampled++
		}
	}
	return r
}

// isLikeHit needs the lock of the proxy.
func (r Rotation) isLikeHit(l *Logged) bool {
	catalogs := r.proxy.catalogs
	return l.To == r.hit.To && catalogs[l.Link].Name(l.Name) == catalogs[r.hit.Link].Name(r.hit.Name)
}

// HasReturned reports whether the worker that was hit has got a response to that request since, on its old connection or on a new one.
func (r Rotation) HasReturned() bool {
	r.proxy.mu.Lock()
	defer r.proxy.mu.Unlock()
	for _, l := range slices.Backward(r.proxy.log) {
		if l.Sent.Before(r.began) {
			break
		}
		if l.From == r.hit.From && !r.others[l.endpoint()] && l.Response == history.ResponseOK && r.isLikeHit(l) {
			return true
		}
	}
	return false
}
