package main

import (
	"maps"
	"sync"
	"time"

	"planted/internal/bug"
)

const (
	leaseTime = 3 * time.Second
	batchSize = 64

	created = "created"
	queued  = "queued"
	running = "running"
	paid    = "paid"
)

type order struct {
	ID     string `json:"id"`
	Amount int    `json:"amount"`
	State  string `json:"state"`
}

type books struct {
	Orders  map[string]order `json:"orders"`
	Revenue int              `json:"revenue"`
}

// store holds the orders, and leases the unpaid ones to workers.
type store struct {
	books
	lock    sync.Mutex
	journal journal[[]order]
	leases  map[string]time.Time
}

func startStore(dir string) error {
	s := &store{leases: map[string]time.Time{}}
	s.Orders = map[string]order{}
	if err := s.journal.open(dir, s); err != nil {
		return err
	}
	handleLocked("GET /books", &s.lock, s.list)
	handleLocked("POST /orders", &s.lock, s.create)
	handleLocked("POST /jobs/enqueue", &s.lock, s.enqueue)
	handleLocked("POST /jobs/claim", &s.lock, s.claim)
	handleLocked("POST /jobs/finish", &s.lock, s.finish)
	return nil
}

func (s *store) apply(changed []order) {
	for _, o := range changed {
		s.Orders[o.ID] = o
		if o.State == paid {
			s.Revenue += o.Amount
			delete(s.leases, o.ID)
		}
	}
}

func (s *store) list(nothing) books {
	return books{maps.Clone(s.Orders), s.Revenue}
}

// create reports whether the order is new.
func (s *store) create(o order) bool {
	if _, exists := s.Orders[o.ID]; exists {
		return false
	}
	s.journal.commit([]order{o})
	return true
}

// move changes the state of those orders that are in the state from.
func (s *store) move(orders []order, from, to string) {
	var changed []order
	for _, o := range orders {
		if stored := s.Orders[o.ID]; stored.State == from {
			stored.State = to
			changed = append(changed, stored)
		}
	}
	if len(changed) > 0 {
		s.journal.commit(changed)
	}
}

func (s *store) enqueue(o order) nothing {
	s.move([]order{o}, created, queued)
	return nothing{}
}

func (s *store) claimable(o order) bool {
	if o.State != running {
		return o.State == queued
	}
	since, leased := s.leases[o.ID]
	if !leased {
		return !bug.Is("running_jobs_orphaned")
	}
	return time.Since(since) > leaseTime
}

func (s *store) claim(nothing) []order {
	var jobs []order
	for _, o := range s.Orders {
		if len(jobs) < batchSize && s.claimable(o) {
			jobs = append(jobs, o)
			s.leases[o.ID] = time.Now()
		}
	}
	s.move(jobs, queued, running)
	return jobs
}

func (s *store) finish(jobs []order) nothing {
	if bug.Is("finish_counted_twice") {
		s.move(jobs, paid, paid)
	}
	s.move(jobs, running, paid)
	return nothing{}
}
