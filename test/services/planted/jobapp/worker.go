package main

import (
	"crypto/rand"
	"errors"
	"log"
	"net/http"
	"time"

	"planted/internal/bug"
)

// runWorker never returns. Jobs that fail come back when their lease ends.
func runWorker(b backends) {
	for {
		if err := b.processJobs(); err != nil {
			log.Printf("process jobs: %v", err)
			time.Sleep(200 * time.Millisecond)
		}
		time.Sleep(30 * time.Millisecond)
	}
}

func (b backends) processJobs() error {
	var jobs []order
	if err := b.store.call(http.MethodPost, "/jobs/claim", nothing{}, &jobs); err != nil {
		return err
	}
	if len(jobs) == 0 {
		return nil
	}
	if err := b.chargeOrders(jobs); err != nil {
		return err
	}
	return b.store.call(http.MethodPost, "/jobs/finish", jobs, &nothing{})
}

func (b backends) chargeOrders(jobs []order) error {
	var charges []charge
	for _, job := range jobs {
		key := job.ID
		if bug.Is("new_key_per_attempt") {
			key = rand.Text()
		}
		charges = append(charges, charge{Key: key, Order: job.ID, Amount: job.Amount})
	}
	err := b.payments.call(http.MethodPost, "/charges", charges, &nothing{})
	var status statusError
	if bug.Is("rejection_counts_as_paid") && errors.As(err, &status) && status < http.StatusInternalServerError {
		return nil
	}
	return err
}
