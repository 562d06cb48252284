package main

import (
	"maps"
	"sync"
	"time"

	"planted/internal/bug"
)

const receiptsPerSecond = 100_000

type charge struct {
	Key     string // A charge with a known key has no effect.
	Order   string
	Amount  int
	Receipt int64
}

type payments struct {
	Charges     map[string]charge
	LastReceipt int64
	lock        sync.Mutex
	journal     journal[[]charge]
}

func startPayments(dir string) error {
	p := &payments{Charges: map[string]charge{}}
	if err := p.journal.open(dir, p); err != nil {
		return err
	}
	handleLocked("GET /charges", &p.lock, p.list)
	handleLocked("POST /charges", &p.lock, p.collect)
	return nil
}

func (p *payments) apply(charges []charge) {
	for _, c := range charges {
		p.Charges[c.Key] = c
		p.LastReceipt = c.Receipt
	}
}

func (p *payments) list(nothing) map[string]charge { return maps.Clone(p.Charges) }

// nextReceipt returns a number made of the current second and a counter.
func nextReceipt(last int64) int64 {
	second := time.Now().Unix()
	if bug.Is("receipts_follow_clock") && second != last/receiptsPerSecond {
		return second * receiptsPerSecond
	}
	return max(second*receiptsPerSecond, last+1)
}

func (p *payments) collect(charges []charge) nothing {
	var fresh []charge
	receipt := p.LastReceipt
	for _, c := range charges {
		if _, known := p.Charges[c.Key]; !known {
			receipt = nextReceipt(receipt)
			c.Receipt = receipt
			fresh = append(fresh, c)
		}
	}
	if len(fresh) > 0 {
		p.journal.commit(fresh)
	}
	return nothing{}
}
