// Package natsengine is the NATS server that --workers embeds, and that chaosctl engine runs. It is a package of its own because it
// takes long to compile and link. A program that needs it adds it to its registry:
//
//	r.Programs = append(r.Programs, natsengine.Program())
package natsengine

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"time"

	"github.com/gofrs/flock"
	"github.com/nats-io/nats-server/v2/server"

	"chaosctl/cluster"
	"chaosctl/cluster/process/child"
	"chaosctl/runner/event"
	"chaosctl/runner/fleet"
)

// Program returns the child process with the server.
func Program() cluster.Program {
	return cluster.Program{Name: fleet.ServerProgram, Main: func(ctx context.Context, args []string, in io.Reader, out io.Writer) error {
		if len(args) == 1 {
			return serveFile(ctx, args[0], out)
		}
		// It ignores signals: the coordinator still needs it after one that reaches all processes.
		return child.Serve(context.WithoutCancel(ctx), in, out, serveEmbedded)
	}}
}

const startTimeout = 30 * time.Second

func serveEmbedded(ctx context.Context, t fleet.ServerTask, parent *child.Parent) error {
	if t.Token == "" {
		return errors.New("the embedded server needs a secret")
	}
	lock := flock.New(filepath.Join(t.Dir, "lock")) // the server of a killed coordinator may still be ending
	waiting, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	if _, err := lock.TryLockContext(waiting, 10*time.Millisecond); err != nil {
		return fmt.Errorf("lock %s: %w", t.Dir, err)
	}
	defer lock.Close() //nolint:errcheck // the lock ends with the process
	o := &server.Options{Host: "127.0.0.1", Port: t.Port, Authorization: t.Token, AuthTimeout: 10, JetStream: true, StoreDir: t.Dir}
	if t.Port == 0 {
		o.Port = server.RANDOM_PORT
	}
	return serve(ctx, o, io.Discard, func(s *server.Server) error {
		port, err := json.Marshal(s.Addr().(*net.TCPAddr).Port) //nolint:forcetypeassert // it listens on TCP
		return errors.Join(err, parent.Emit(event.Event{Type: event.StepFinished, Step: port}))
	})
}

func serveFile(ctx context.Context, path string, log io.Writer) error {
	o, err := readConfig(path)
	if err != nil {
		return err
	}
	if o.JetStream = true; o.Host == "" {
		o.Host = "127.0.0.1"
	}
	if err := check(o); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	monitor, err := takeMonitorPort(ctx, o)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if monitor != nil {
		defer monitor.Close() //nolint:errcheck // the process ends
	}
	return serve(ctx, o, log, func(s *server.Server) error {
		if monitor != nil {
			go serveMonitor(monitor, s, o.HTTPBasePath)
		}
		_, err := fmt.Fprintf(log, "The engine listens at %s\n", s.ClientURL())
		return err
	})
}

func serve(ctx context.Context, o *server.Options, log io.Writer, ready func(*server.Server) error) error {
	o.SyncAlways, o.NoSigs = true, true // by default, JetStream acknowledges a message up to two minutes before it is on the disk
	s, err := server.NewServer(o)
	if err != nil {
		return err
	}
	l := &logger{out: log, fatal: make(chan error, 1)}
	s.SetLogger(l, false, false)
	s.Start()
	defer s.WaitForShutdown()
	defer s.Shutdown()
	if len(l.fatal) == 0 && s.ReadyForConnections(startTimeout) {
		err = ready(s)
	} else if len(l.fatal) == 0 {
		err = errors.New("the server did not become ready")
	}
	if err != nil {
		return err
	}
	select {
	case <-ctx.Done():
		return nil
	case err := <-l.fatal:
		return err
	}
}

// logger prints warnings and errors, and keeps the first fatal one.
type logger struct {
	out   io.Writer
	fatal chan error
}

func (*logger) Noticef(string, ...any)              {}
func (*logger) Debugf(string, ...any)               {}
func (*logger) Tracef(string, ...any)               {}
func (l *logger) Errorf(format string, args ...any) { l.Warnf(format, args...) }

func (l *logger) Warnf(format string, args ...any) {
	fmt.Fprintf(l.out, "%s warning=%q\n", time.Now().UTC().Format(time.RFC3339), fmt.Sprintf(format, args...))
}

func (l *logger) Fatalf(format string, args ...any) {
	select {
	case l.fatal <- fmt.Errorf(format, args...):
	default:
	}
}
