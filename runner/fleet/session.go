package fleet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"chaosctl/cluster/process/child"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner"
	"chaosctl/runner/event"
)

// session is the part of a worker in one run of a coordinator.
type session struct {
	worker *worker
	store  *store
	id     string
	name   string // of the campaign
	dir    string
	heal   child.HealSignal

	alive, wanted context.Context //nolint:containedctx // they are the lifetimes of the session
	kill, stop    context.CancelFunc

	// These are set by prepare.
	settings   object
	known      runner.Campaign // the settings that this release knows, with their secrets
	executable string
	acceptsIDs bool // it knows subordinate ids
	paths      map[string]string
	queue      jetstream.Consumer

	// The mutex of the worker guards these.
	membership
	campaign  announcement
	heard     time.Time
	tasks     map[*task]struct{}
	hasLapsed bool
	hasEnded  bool
}

func newSession(ctx context.Context, w *worker, a announcement) *session {
	s := &session{
		worker: w, store: &store{Conn: w.conn, key: a.Key}, id: a.Session, name: a.ID, dir: filepath.Join(w.folder.path, strconv.Itoa(w.joined)),
		membership: membership{State: preparing}, campaign: a, heard: time.Now(), tasks: map[*task]struct{}{},
	}
	s.alive, s.kill = context.WithCancel(ctx)
	s.wanted, s.stop = context.WithCancel(s.alive)
	return s
}

func (s *session) follow(a announcement) {
	if a.Heals > s.campaign.Heals {
		s.heal.Send()
	}
	switch s.campaign, s.heard = a, time.Now(); a.State {
	case stopping:
		s.stop()
	case ended:
		s.kill()
	}
	for t := range s.tasks {
		if a.hasClosed(t.job.Number) { // another worker was faster
			t.stop()
		}
	}
}

// latest returns the last announcement, and how far the clock of this host is ahead of the coordinator's.
func (s *session) latest() (announcement, time.Duration) {
	s.worker.mu.Lock()
	defer s.worker.mu.Unlock()
	return s.campaign, s.heard.Sub(s.campaign.Time)
}

func (s *session) serve() {
	defer s.kill()
	w := s.worker
	if err := s.prepare(s.wanted); err == nil {
		w.log("campaign=%q joined=true", s.name)
		w.update(func() { s.State = ready })
		s.takeShards()
		w.log("campaign=%q left=true", s.name)
	} else if s.wanted.Err() == nil {
		s.refuse(err)
	}
	_ = os.RemoveAll(s.dir) // the worker tries again at its end
	w.update(func() {
		if s.hasEnded = true; s.State != refused {
			s.State = ended
		}
	})
}

// refuse ends the session because of a problem of this host, so that other workers get its shards.
func (s *session) refuse(err error) {
	if s.worker.folder.isDiskFull(err.Error()) {
		err = s.worker.folder.fullError()
	}
	s.stop()
	isFirst := false
	s.worker.update(func() {
		if isFirst = s.State != refused; isFirst {
			s.membership = membership{refused, err.Error()}
		}
	})
	if isFirst {
		s.worker.log("campaign=%q refused=%q", s.name, err.Error())
	}
}

// prepare fetches the files of the campaign, and checks that this host can run it.
func (s *session) prepare(ctx context.Context) (err error) {
	switch a, _ := s.latest(); {
	case a.Protocol != protocol:
		return errors.New("its version of chaosctl does not work with that of the coordinator: install the same one")
	case a.Platform != platform:
		return fmt.Errorf("it has another architecture: it is %s, and the programs of the campaign are for %s", platform, a.Platform)
	}
	if err := errors.Join(s.worker.folder.checkSpace(), os.Mkdir(s.dir, 0o755)); err != nil {
		return err
	}
	err = s.store.retry(ctx, electionTimeout, func(ctx context.Context) (err error) {
		if s.store.objects, err = s.store.files.ObjectStore(ctx, s.store.bucket()); err == nil {
			s.queue, err = s.store.js.Consumer(ctx, s.store.shardsStream(), s.id)
		}
		return err
	})
	var m manifest
	if err == nil {
		err = s.store.getJSON(ctx, manifestObject, &m)
	}
	if err != nil {
		return fmt.Errorf("read the campaign from the engine: %w", err)
	}
	if err := s.readSettings(m.Campaign); err != nil {
		return err
	}
	if s.executable = m.Executable; s.worker.Session != "" || len(m.Files) == 0 {
		s.acceptsIDs = true
		return nil // the coordinator has checked this host
	}
	if s.paths, err = s.store.fetch(ctx, m.Files, s.dir, s.worker.executable); err != nil {
		return err
	}
	s.executable = s.paths[m.Executable]
	return s.checkHost(ctx)
}

// readSettings completes a campaign with the secrets of this host, because those never travel over the engine.
func (s *session) readSettings(campaign []byte) error {
	var sources struct{ Secrets, Credentials secret.Sources }
	if err := json.Unmarshal(campaign, &sources); err != nil {
		return fmt.Errorf("read the campaign from the engine: %w", err)
	}
	secrets := s.worker.Secrets
	credentials := s.worker.Credentials
	if s.worker.Session == "" {
		var secretsErr, credentialsErr error
		secrets, secretsErr = sources.Secrets.Read()
		credentials, credentialsErr = sources.Credentials.Read()
		if err := errors.Join(secretsErr, credentialsErr); err != nil {
			return err
		}
	}
	campaign = secret.EditStored(campaign, credentials.Reveal)
	_ = json.Unmarshal(campaign, &s.known) // it only serves to redact
	s.known.Secrets = secrets
	err := json.Unmarshal(campaign, &s.settings)
	delete(s.settings, "credentials")
	return err
}

func (s *session) checkHost(ctx context.Context) error {
	task := map[string]any{"campaign": s.settings, "dir": s.dir, "paths": s.paths, "offers_ids": true}
	check, err := s.start(ctx, child.Options{Program: runner.PreflightProgram}, task)
	if err != nil {
		return err
	}
	if err := check.Events(func(e event.Event) { s.acceptsIDs = s.acceptsIDs || e.Type == runner.AcceptsIDs }); err != nil {
		if _, reason, ok := strings.Cut(err.Error(), "error: "); ok {
			return errors.New(reason)
		}
		return err
	}
	return nil
}

// start runs the executable of the coordinator. A child that was forked while the file was written has it open for a moment.
func (s *session) start(ctx context.Context, o child.Options, task any) (*child.Child, error) {
	o.Executable = s.executable
	o.Secrets = s.known.Secrets
	for attempt := 1; ; attempt++ {
		started, err := child.Start(ctx, o, task)
		if err == nil || !strings.Contains(err.Error(), "text file busy") || attempt == 5 || !wait.Sleep(ctx, retryDelay) {
			return started, err
		}
	}
}

// takeShards asks for a shard only while a slot is free, so that no shard waits on a busy worker.
func (s *session) takeShards() {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	for n := 1; s.wanted.Err() == nil; n++ {
		select {
		case s.worker.slots <- struct{}{}:
		case <-s.wanted.Done():
			return
		}
		release := sync.OnceFunc(func() { <-s.worker.slots })
		m := s.next()
		if m == nil {
			release()
			continue
		}
		tasks.Go(func() {
			defer release()
			s.run(m, filepath.Join(s.dir, strconv.Itoa(n)), release)
		})
	}
}

// next returns nil if no shard comes soon. Other campaigns wait for the slot.
func (s *session) next() jetstream.Msg {
	if err := s.worker.folder.checkSpace(); err != nil {
		s.refuse(err)
		return nil
	}
	ctx, cancel := context.WithTimeout(s.wanted, heartbeat)
	defer cancel()
	m, err := s.queue.Next(jetstream.FetchContext(ctx))
	if err != nil && !errors.Is(err, nats.ErrTimeout) {
		wait.Sleep(ctx, retryDelay)
	}
	return m
}
