package member

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"time"
)

// managerPort is the port at which members talk about who is the primary.
const managerPort = "8008"

// peerTimeout bounds a question to another member, which may be cut off.
const peerTimeout = 300 * time.Millisecond

// Status describes a member.
type Status struct {
	Term    int  `json:"term"` // of the latest election that it knows
	Primary bool `json:"primary"`
	Ready   bool `json:"ready"` // it is the primary or receives the log of one

	SeesPrimary bool     `json:"sees_primary"`
	HasData     bool     `json:"has_data"`
	Reigns      []reign  `json:"reigns"`
	End         position `json:"end"` // of its log
}

// candidacy asks for a vote.
type candidacy struct {
	Term   int      `json:"term"`
	Reigns []reign  `json:"reigns"`
	End    position `json:"end"`
}

// Ask returns the status of the member at an address.
func Ask(ctx context.Context, client *http.Client, address string) (Status, error) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	var s Status
	err := exchange(ctx, client, http.MethodGet, address, "/status", nil, &s)
	return s, err
}

func exchange(ctx context.Context, client *http.Client, method, address, path string, question, answer any) error {
	body, err := json.Marshal(question)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, method, "http://"+net.JoinHostPort(address, managerPort)+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s %s: status %d", method, request.URL, response.StatusCode)
	}
	return json.NewDecoder(response.Body).Decode(answer)
}

// askPeers returns the status of each other member that answers, by index.
func (m *member) askPeers(ctx context.Context) map[int]Status {
	type answer struct {
		peer   int
		status Status
		err    error
	}
	answers := make(chan answer)
	for i, address := range m.Addresses {
		if i != m.Index {
			go func() {
				status, err := Ask(ctx, m.client, address)
				answers <- answer{i, status, err}
			}()
		}
	}
	statuses := map[int]Status{}
	for range len(m.Addresses) - 1 {
		if a := <-answers; a.err == nil {
			statuses[a.peer] = a.status
		}
	}
	return statuses
}

// countVotes asks other members for their votes and returns how many agree, with the member's own.
func (m *member) countVotes(ctx context.Context, voters map[int]Status, c candidacy) int {
	ctx, cancel := context.WithTimeout(ctx, voteTimeout)
	defer cancel()
	votes := make(chan bool)
	for i := range voters {
		go func() {
			agrees := false
			err := exchange(ctx, m.client, http.MethodPost, m.Addresses[i], "/vote", c, &agrees)
			votes <- err == nil && agrees
		}()
	}
	count := 1
	for range voters {
		if <-votes {
			count++
		}
	}
	return count
}

func (m *member) routes() http.Handler {
	routes := http.NewServeMux()
	routes.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) { _ = json.NewEncoder(w).Encode(m.currentStatus()) })
	routes.HandleFunc("POST /vote", func(w http.ResponseWriter, r *http.Request) {
		var c candidacy
		if err := json.NewDecoder(r.Body).Decode(&c); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		_ = json.NewEncoder(w).Encode(m.vote(r.Context(), c))
	})
	return routes
}
