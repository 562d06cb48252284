package durable

import "time"

// gate makes calls wait for a power cut or a slow flush.
type gate struct {
	armed  chan struct{} // closed by the sync that freezes the gate; nil unless a cut waits for one
	frozen chan struct{} // closed by thaw; nil while calls pass
	delay  time.Duration // of each sync
}

// atSync returns nil if a sync may take effect now.
func (g *gate) atSync(hasWaited bool) (wait <-chan struct{}) {
	if g.armed != nil {
		close(g.armed)
		g.freeze()
		return g.frozen
	}
	if g.delay == 0 || hasWaited {
		return nil
	}
	delayed := make(chan struct{})
	time.AfterFunc(g.delay, func() { close(delayed) })
	return delayed
}

func (g *gate) freeze() {
	g.armed = nil
	if g.frozen == nil {
		g.frozen = make(chan struct{})
	}
}

func (g *gate) thaw() {
	g.armed = nil
	if g.frozen != nil {
		close(g.frozen)
		g.frozen = nil
	}
}
