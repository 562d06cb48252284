package describe

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"time"

	"chaosctl/cluster"
	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/request"
)

// lockSection describes locks that expire.
type lockSection struct {
	TTL     time.Duration `yaml:"ttl"`
	Acquire []Operation   `yaml:"acquire"` // the last step takes the lock
	Renew   *Operation    `yaml:"renew"`
	Release *Operation    `yaml:"release"`
}

// The limits of lock.ttl. A cycle lasts for a few TTLs.
const (
	minTTL = 100 * time.Millisecond
	maxTTL = time.Minute
)

// completeLock sets the defaults of the section, and finds its mistakes.
func completeLock(d *Definition, m *mistakes) {
	s := d.Lock
	if s == nil {
		return
	}
	if s.Acquire == nil && d.Client != nil {
		args := []string{"{{.Key}}", "{{.Owner}}", "{{.TTL.Milliseconds}}"}
		s.Acquire = []Operation{{Method: "acquire", Args: args}}
		s.Renew = cmp.Or(s.Renew, &Operation{Method: "renew", Args: args})
		s.Release = cmp.Or(s.Release, &Operation{Method: "release", Args: args[:2]})
	}
	if len(s.Acquire) == 0 {
		m.add("lock.acquire", "it is missing: it takes the lock {{.Key}} for {{.Owner}}")
	}
	switch {
	case !m.has("lock.ttl"):
		m.add("lock.ttl", "it is missing: it is the time for which the service grants a lease, such as 2s")
	case s.TTL < minTTL || s.TTL > maxTTL:
		m.add("lock.ttl", "%v must be from 100ms to 1m", s.TTL)
	}
}

// lockAdapter sends the requests for locks. The Handle of a lease holds the values that acquire has saved.
type lockAdapter struct{ *session }

var _ cluster.Locker = (*adapter)(nil)

// LockSettings implements cluster.Locker.
func (a lockAdapter) LockSettings() cluster.LockSettings {
	return cluster.LockSettings{TTL: a.lockTTL, CanRenew: a.requests.renew != nil, CanRelease: a.requests.release != nil}
}

func (a lockAdapter) leaseVariables(n cluster.NodeConfig, l *cluster.Lease) expand.Variables {
	saved, _ := l.Handle.(map[string]any)
	v := a.variables(n).WithSaved(saved)
	v.Key = l.Namespace + separator + l.Lock
	v.Owner = l.Owner
	v.TTL = a.lockTTL
	if l.Token != nil {
		v.Token = int(*l.Token)
	}
	return v
}

// Acquire implements cluster.Locker.
func (a lockAdapter) Acquire(ctx context.Context, n cluster.NodeConfig, l *cluster.Lease, sent func()) (result cluster.WriteResult) {
	saved := map[string]any{}
	l.Handle = saved
	for _, step := range a.requests.acquire {
		got := a.exchange(ctx, step, a.leaseVariables(n, l), sent)
		var token *int64
		result, token = lockResult(ctx, step, got)
		if result.Outcome != cluster.Acknowledged {
			break
		}
		l.Token = cmp.Or(token, l.Token)
		maps.Copy(saved, got.Saved)
	}
	return result
}

// Renew implements cluster.Locker.
func (a lockAdapter) Renew(ctx context.Context, n cluster.NodeConfig, l *cluster.Lease, sent func()) cluster.WriteResult {
	result, _ := lockResult(ctx, a.requests.renew, a.exchange(ctx, a.requests.renew, a.leaseVariables(n, l), sent))
	return result
}

// Release implements cluster.Locker.
func (a lockAdapter) Release(ctx context.Context, n cluster.NodeConfig, l *cluster.Lease, sent func()) cluster.WriteResult {
	result, _ := lockResult(ctx, a.requests.release, a.exchange(ctx, a.requests.release, a.leaseVariables(n, l), sent))
	return result
}

// lockResult reads the output of result, or the value of a method: true, false, or a number. Null is no answer, because drivers use it
// both for a success and for a lock that is taken.
func lockResult(ctx context.Context, r *request.Request, got request.Response) (_ cluster.WriteResult, number *int64) {
	// Without a code, a refusal would mean that the node was not reached.
	denied := cluster.WriteResult{Outcome: cluster.Refused, Mismatch: true, Code: cmp.Or(got.Code, http.StatusConflict), Body: cmp.Or(got.Result.Body, "denied")}
	hasValue := r.Spec().Result != "" || r.Spec().Method != "" && r.Spec().Save == nil
	switch {
	case got.Result.Mismatch:
		return denied, nil
	case !hasValue || !got.IsOK() && got.Rejection == nil:
		return got.Result, nil
	}
	text, err := got.Found(ctx)
	whole, isNumber := wholeNumber(text)
	switch {
	case text == "false", text == "0" && r.Place() != request.Acquire: // such a response has nothing to save
		return denied, nil
	case got.Rejection != nil, text == "true", text == "null" && r.Place() == request.Release:
		return got.Result, nil
	case isNumber:
		return got.Result, &whole
	}
	err = cmp.Or(err, fmt.Errorf("the result is %.100q", text))
	return cluster.WriteResult{Code: got.Code, Err: fmt.Errorf("%s must give true, false or a whole number: %w", r.Path(), err)}, nil
}
