// Package live serves campaigns in a browser while they run: a page that updates itself, past campaigns, and metrics.
package live

import (
	"cmp"
	"context"
	_ "embed" // for the script
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	"chaosctl/internal/network/owner"
	"chaosctl/metrics/check"
	"chaosctl/reports"
	"chaosctl/reports/site"
)

//go:embed live.js
var script []byte

// Options select what a Server shows.
type Options struct {
	Runs     string // the output folder, or the folder of a campaign
	Campaign string // the folder of the campaign to follow; empty for the newest one
	// Token must be in the first request of a browser. Without one, Start creates it unless the address is a loopback address,
	// where only this user and root are then admitted.
	Token string
	// Running returns the cycles that have no record yet; nil if they are unknown.
	Running func() []site.RunningCycle
	// Heal ends active faults before their time; nil if that is not possible.
	Heal func()
	// Checkers are those of this program; nil means check.All(). A campaign that names another one cannot pass.
	Checkers []check.Checker
}

// Server serves the pages until Close.
type Server struct {
	options Options
	http    http.Server
	url     string
	past    pastSite
	ending  chan struct{} // closed by Close

	mu   sync.Mutex // guards live
	live *site.Live
}

// Limits for slow clients, and for the end of the server.
const (
	headerTimeout = 10 * time.Second
	closeTimeout  = 2 * time.Second
)

// Start listens on an address, and serves in the background.
func Start(ctx context.Context, address string, o Options) (*Server, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	bound := listener.Addr().(*net.TCPAddr)
	o.Token = cmp.Or(o.Token, newToken(bound.IP))
	s := &Server{options: o, url: urlOf(bound, o.Token), ending: make(chan struct{})}
	if s.live, err = site.NewLive(o.Runs, o.Campaign); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	s.live.Checkers = o.Checkers
	s.http = http.Server{Handler: s.handler(), ConnContext: owner.WithConn, ReadHeaderTimeout: headerTimeout}
	go func() { _ = s.http.Serve(listener) }() // ends with Close
	return s, nil
}

// urlOf returns the address for a browser. A server on all addresses has the name of its host.
func urlOf(bound *net.TCPAddr, token string) string {
	address := bound.String()
	if name, err := os.Hostname(); err == nil && bound.IP.IsUnspecified() {
		address = net.JoinHostPort(name, fmt.Sprint(bound.Port))
	}
	if token != "" {
		return "http://" + address + "/?" + tokenParameter + "=" + token
	}
	return "http://" + address + "/"
}

// URL returns the address of the first page, with the token if there is one.
func (s *Server) URL() string { return s.url }

// Close sends the last results to open pages and ends the server.
func (s *Server) Close() error {
	close(s.ending)
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	err := s.http.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) { // a client does not read
		err = s.http.Close()
	}
	return errors.Join(err, s.past.remove())
}

func (s *Server) handler() http.Handler {
	pages := http.NewServeMux()
	pages.HandleFunc("GET /{$}", s.servePage)
	pages.HandleFunc("GET /live.js", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/javascript; charset=utf-8")
		_, _ = w.Write(script)
	})
	pages.HandleFunc("GET /events", s.serveEvents)
	pages.HandleFunc("GET /past/{file...}", s.servePast)
	pages.HandleFunc("GET /metrics", s.serveMetrics)
	if s.options.Heal != nil {
		pages.HandleFunc("POST /heal", func(w http.ResponseWriter, r *http.Request) {
			s.options.Heal()
			http.Redirect(w, r, "./", http.StatusSeeOther)
		})
	}
	all := http.NewServeMux()
	all.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	all.Handle("/", s.restrictAccess(pages))
	return secure(all)
}

// view is the content of the live page.
type view struct{ status, results []byte }

func (s *Server) view() (view, error) {
	var running []site.RunningCycle
	if s.options.Running != nil {
		running = s.options.Running()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.live.Update()
	if err != nil {
		return view{}, err
	}
	var v view
	if v.status, err = s.live.Status(running); err == nil {
		v.results, err = s.live.Results()
	}
	return v, err
}

func (s *Server) servePage(w http.ResponseWriter, _ *http.Request) {
	v, err := s.view()
	if err != nil {
		fail(w, err)
		return
	}
	s.mu.Lock()
	page, err := s.live.Page(v.status, v.results, s.options.Heal != nil)
	s.mu.Unlock()
	if err != nil {
		fail(w, err)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", livePolicy)
	_, _ = w.Write(page)
}

// serveMetrics serves the metrics of the last finished campaign.
func (s *Server) serveMetrics(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	s.mu.Lock()
	err := s.live.Update()
	dirs := s.live.Others()
	s.mu.Unlock()
	if err == nil {
		err = reports.WriteLastMetrics(w, dirs)
	}
	if err != nil {
		fail(w, err)
	}
}

func fail(w http.ResponseWriter, err error) {
	http.Error(w, "cannot read the campaigns: "+err.Error(), http.StatusInternalServerError)
}
