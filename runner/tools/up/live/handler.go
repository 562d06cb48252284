package live

import (
	"cmp"
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"

	"chaosctl/faults/fault"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/linux/procs"
	"chaosctl/runner/tools/up/api"
)

// maxFaultText is the size in bytes of the largest request.
const maxFaultText = 8 << 10

// Handler returns the API of a session below /TOKEN. Nodes start with ctx, so that a client that gives up leaves none half started.
func Handler(ctx context.Context, s *Session, token string) http.Handler {
	mux := http.NewServeMux()
	route := func(pattern string, serve func(*http.Request) (any, error)) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			r = s.withClient(r)
			result, err := serve(r)
			if s.config.UpdatePorts != nil {
				s.config.UpdatePorts()
			}
			if started, ok := result.(api.Started); ok && err == nil {
				w.Header().Set("Location", "faults/"+started.ID)
			}
			respond(w, s.config.Redactor, result, err)
		})
	}
	route("GET /cluster", func(*http.Request) (any, error) { return s.describe(ctx) })
	route("GET /requests", func(*http.Request) (any, error) { return s.requests() })
	route("POST /ready", func(r *http.Request) (any, error) { return serveReady(ctx, s, r) })
	route("POST /reset", func(r *http.Request) (any, error) { return s.resetFor(ctx, clientOf(r)) })
	route("POST /faults", func(r *http.Request) (any, error) { return serveStart(ctx, s, r) })
	route("DELETE /faults", func(r *http.Request) (any, error) { return serveHeal(ctx, s, r) })
	route("DELETE /faults/{id}", func(r *http.Request) (any, error) { return serveHeal(ctx, s, r) })
	if s.config.IsSaved {
		route("POST /restore", func(*http.Request) (any, error) { return struct{}{}, s.Restore(ctx) })
	}
	route("/", func(*http.Request) (any, error) { return nil, unknownRoute() })
	routes := http.StripPrefix("/"+token, mux)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		given, _, hasRoute := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
		switch {
		case subtle.ConstantTimeCompare([]byte(given), []byte(token)) != 1:
			respond(w, nil, nil, &api.Error{Code: api.Forbidden, Message: "the URL must begin with all of " + api.URLVariable})
		case !hasRoute:
			respond(w, nil, nil, unknownRoute())
		default:
			routes.ServeHTTP(w, r)
		}
	})
}

func unknownRoute() error {
	const routes = "GET /cluster, GET /requests, POST /faults, DELETE /faults/ID, DELETE /faults, POST /ready and POST /reset"
	return &api.Error{Code: api.NotFound, Message: "the routes are " + routes}
}

func badRequest(format string, args ...any) error {
	return &api.Error{Code: api.BadRequest, Message: fmt.Sprintf(format, args...)}
}

func serveStart(ctx context.Context, s *Session, r *http.Request) (api.Started, error) {
	body, err := io.ReadAll(io.LimitReader(r.Body, maxFaultText+1))
	text := strings.TrimSpace(string(body))
	if err != nil || text == "" || len(body) > maxFaultText || text[0] == '{' {
		return api.Started{}, badRequest("the body must be a fault as plain text of up to %d bytes, such as pause(node=0)", maxFaultText)
	}
	pid, err := strconv.Atoi(cmp.Or(r.URL.Query().Get("pid"), "0"))
	if err != nil {
		return api.Started{}, badRequest("pid must be the number of a process")
	}
	isShared, err := flag(r, "shared")
	if err != nil {
		return api.Started{}, err
	}
	owner, hasOwner := procs.Identify(pid)
	hasOwner = hasOwner && !s.config.IsOutside
	by := starter{owner: clientOf(r), isShared: isShared}
	if hasOwner && s.config.Callers != nil {
		s.config.Callers.Remember(pid)
		by.owner = pid
	}
	g, err := s.start(ctx, text, by)
	if err != nil {
		return api.Started{}, err
	}
	if r.Context().Err() != nil { // no client will learn the id
		g.abort()
	} else if hasOwner {
		go g.followOwner(owner)
	}
	return g.describe(), nil
}

func serveHeal(ctx context.Context, s *Session, r *http.Request) (api.Evidence, error) {
	allowsNoEffect, err := flag(r, "allow_no_effect")
	if err != nil {
		return api.Evidence{}, err
	}
	if id := r.PathValue("id"); id != "" {
		return s.heal(ctx, r.Context(), id, allowsNoEffect)
	}
	return s.healAll(ctx, r.Context(), clientOf(r), allowsNoEffect)
}

func serveReady(ctx context.Context, s *Session, r *http.Request) (api.Cluster, error) {
	isFinished, err := flag(r, "finished")
	switch {
	case err != nil:
		return api.Cluster{}, err
	case isFinished:
		return s.finishTest(ctx)
	}
	return s.awaitReady(ctx)
}

// flag reads a parameter of the query that is false by default.
func flag(r *http.Request, name string) (bool, error) {
	value, err := strconv.ParseBool(cmp.Or(r.URL.Query().Get(name), "false"))
	if err != nil {
		return false, badRequest("%s must be true or false", name)
	}
	return value, nil
}

type (
	connKey   struct{}
	clientKey struct{}
)

// WithConn is the ConnContext of a server for Handler, which then knows the processes of its clients.
func WithConn(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, conn)
}

// withClient notes that the sender of a request is a test process, and adds its pid.
func (s *Session) withClient(r *http.Request) *http.Request {
	conn, isKnown := r.Context().Value(connKey{}).(*net.TCPConn)
	if !isKnown || s.config.Callers == nil {
		return r
	}
	pid := s.config.Callers.Identify(conn)
	s.config.Callers.AddClient(pid)
	return r.WithContext(context.WithValue(r.Context(), clientKey{}, pid))
}

// clientOf returns the pid of withClient, or callers.Unknown.
func clientOf(r *http.Request) int {
	pid, _ := r.Context().Value(clientKey{}).(int)
	return pid
}

func respond(w http.ResponseWriter, redactor *secret.Redactor, result any, err error) {
	w.Header().Set("Content-Type", "application/json")
	if err != nil {
		failure := api.Error{Code: codeOf(err), Message: err.Error()}
		if own, ok := errors.AsType[*api.Error](err); ok {
			failure.Evidence = own.Evidence
		}
		w.WriteHeader(statusOf(failure.Code))
		result = secret.Fields(redactor, failure)
	} else if evidence, ok := result.(api.Evidence); ok {
		result = secret.Fields(redactor, evidence)
	}
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(result) // the client may have gone
}

func codeOf(err error) api.Code {
	own, isOwn := errors.AsType[*api.Error](err)
	switch {
	case is[*fault.UnhealedError](err):
		return api.Unhealed
	case isOwn:
		return own.Code
	case errors.Is(err, ErrNeverReached):
		return api.NoEffect
	case is[*fault.ParameterError](err):
		return api.BadRequest
	case is[*fault.UnsupportedError](err):
		return api.Unsupported
	case is[*fault.NoTargetError](err), errors.Is(err, fault.ErrNodeExited):
		return api.NoTarget
	}
	return api.Internal
}

func statusOf(code api.Code) int {
	switch code {
	case api.BadRequest:
		return http.StatusBadRequest
	case api.Forbidden:
		return http.StatusForbidden
	case api.NotFound:
		return http.StatusNotFound
	case api.Unsupported:
		return http.StatusUnprocessableEntity
	case api.NoTarget, api.NoEffect, api.Crashed, api.NotReady:
		return http.StatusConflict
	default:
		return http.StatusInternalServerError
	}
}
