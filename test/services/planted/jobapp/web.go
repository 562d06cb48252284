package main

import (
	"net/http"
	"sync"

	"planted/internal/bug"
)

// report counts what is wrong or unfinished.
type report struct {
	Unpaid         int `json:"unpaid"`
	Uncharged      int `json:"uncharged"`
	Overcharged    int `json:"overcharged"`
	SharedReceipts int `json:"shared_receipts"`
	RevenueGap     int `json:"revenue_gap"`
}

func startWeb(b backends) {
	place := b.placeOrder
	if bug.Is("seen_before_stored") {
		place = skipRepeats(place)
	}
	handle("POST /orders", place)
	handle("GET /orders", b.listOrders)
	handle("GET /audit", b.audit)
}

// skipRepeats passes on only the first request for each order, even if that one fails.
func skipRepeats(place func(order) (nothing, error)) func(order) (nothing, error) {
	var seen sync.Map
	return func(o order) (nothing, error) {
		if _, repeated := seen.LoadOrStore(o.ID, nothing{}); repeated {
			return nothing{}, nil
		}
		return place(o)
	}
}

func (b backends) placeOrder(o order) (nothing, error) {
	o.State = queued
	if bug.Is("enqueue_after_commit") {
		o.State = created
	}
	var isNew bool
	err := b.store.call(http.MethodPost, "/orders", o, &isNew)
	if err == nil && isNew && o.State == created {
		err = b.store.call(http.MethodPost, "/jobs/enqueue", o, &nothing{})
	}
	return nothing{}, err
}

func (b backends) listOrders(nothing) (books, error) {
	var all books
	err := b.store.call(http.MethodGet, "/books", nil, &all)
	return all, err
}

// audit reads the orders before the charges, so it sees the charge of every paid order.
func (b backends) audit(nothing) (report, error) {
	all, err := b.listOrders(nothing{})
	if err != nil {
		return report{}, err
	}
	var charges map[string]charge
	if err := b.payments.call(http.MethodGet, "/charges", nil, &charges); err != nil {
		return report{}, err
	}
	charged := map[string]int{}
	receipts := map[int64]bool{}
	for _, c := range charges {
		charged[c.Order] += c.Amount
		receipts[c.Receipt] = true
	}
	r := report{
		Overcharged:    len(charges) - len(charged),
		SharedReceipts: len(charges) - len(receipts),
		RevenueGap:     all.Revenue,
	}
	for _, o := range all.Orders {
		if o.State != paid {
			r.Unpaid++
			continue
		}
		r.RevenueGap -= o.Amount
		if charged[o.ID] < o.Amount {
			r.Uncharged++
		}
	}
	return r, nil
}
