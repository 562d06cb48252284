package describe

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/httpclient"
	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/request"
	"chaosctl/internal/input/bounded"
)

// A list with more pages than maxPages is taken for an endless one. Reading that many may outlast the timeout, which would blame the
// node. So a slow list ends sooner if it has far more pages than the writes explain.
const (
	maxPages   = 10_000
	sparePages = 1_000 // beyond one for each write
	slowList   = 3 * time.Second
)

// pager reads the pages of read_all and of invariants.
type pager struct {
	*session

	largeList chan struct{} // has an element while a list of more than largeList bytes is read
	writes    atomic.Int64  // that were sent
}

func newPager(s *session) *pager { return &pager{session: s, largeList: make(chan struct{}, 1)} }

// checkPages returns an error if a list may not go on after this many pages and this much time.
func (p *pager) checkPages(r *request.Request, pages int, taken time.Duration) error {
	if pages >= maxPages {
		return &cluster.LimitError{What: "the list", Limit: maxPages, Unit: "pages"}
	}
	isExpected := p.topology.attach != nil || r.Spec().Timeout > 0
	if limit := sparePages + int(p.writes.Load()); pages >= limit && taken > slowList && !isExpected {
		return fmt.Errorf("%w: if it has an end, give %s a timeout", &cluster.LimitError{What: "the list", Limit: limit, Unit: "pages"}, r.Path())
	}
	return nil
}

// largeList is the size in bytes from which nodes are read one after the other. Otherwise each might take the memory of a whole limit.
const largeList = 4 << 20

// listing is one pass through the pages of a request.
type listing struct {
	request *request.Request
	send    func(context.Context, *request.Request, request.Call) request.Response
	// take gets each page with its number, from 1, and returns the number of its elements.
	take func(got request.Response, page int) (int, error)
}

// walk asks for one page after the other, within the limits of a list. It returns how many of them had elements, but at least 1.
func (p *pager) walk(ctx context.Context, l listing, v expand.Variables) (pages int, _ error) {
	size := bounded.List{}
	hasTurn := false
	defer func() {
		if hasTurn {
			<-p.largeList
		}
	}()
	began := time.Now()
	for v.Page = 1; ; v.Page++ {
		if err := p.checkPages(l.request, v.Page-1, time.Since(began)); err != nil {
			return v.Page - 1, err
		}
		got := l.send(ctx, l.request, request.Call{Variables: v})
		err := got.Result.Err
		if err != nil && v.Page > 1 {
			err = fmt.Errorf("page %d: %w", v.Page, err)
		}
		if err != nil {
			return v.Page, err
		}
		if err := size.Add(len(got.Text), 0); err != nil {
			return v.Page, err
		}
		if size.Bytes > largeList && !hasTurn {
			select {
			case p.largeList <- struct{}{}:
				hasTurn = true
			case <-ctx.Done():
				return v.Page, context.Cause(ctx)
			}
		}
		if v.Page > 1 && l.request.Spec().Next == "" && got.Code == http.StatusNotFound { // some services have no page after the last one
			return pages, nil
		}
		count, err := l.take(got, v.Page)
		if err != nil {
			return v.Page, err
		}
		if err := size.Add(0, count); err != nil {
			return v.Page, err
		}
		if count > 0 || pages == 0 {
			pages++
		}
		next, hasMore, err := got.NextPage(ctx, count > 0)
		if !hasMore || err != nil {
			return pages, err
		}
		if next != "" && next == v.Next && count == 0 {
			return v.Page, fmt.Errorf("after page %d, next finds the same page again: %s", v.Page, httpclient.Message([]byte(next)))
		}
		v.Next = next
		v.Offset = size.Keys
	}
}

// readPages reads the whole list of a node, and keeps the keys with the prefix. It counts the pages as walk does.
func (p *pager) readPages(ctx context.Context, n cluster.NodeConfig, prefix string) (rows []cluster.Row, pages int, err error) {
	earlier := map[string]bool{} // keys on earlier pages
	rows = []cluster.Row{}
	take := func(got request.Response, number int) (int, error) {
		page, err := rowsOf(ctx, got, prefix)
		for _, r := range page {
			if earlier[r.ID] && (p.topology.attach == nil || strings.HasPrefix(r.ID, prefix)) { // the owner's clients move other keys
				return 0, fmt.Errorf("key %s is on page %d and on an earlier one: the list changed meanwhile, or the request does not select a page", r.ID, number)
			}
		}
		for _, r := range page {
			earlier[r.ID] = true
			if key, isOwn := strings.CutPrefix(r.ID, prefix); isOwn {
				rows = append(rows, cluster.Row{ID: r.ID, Key: key, Value: r.Value, Version: r.Version})
			}
		}
		return len(page), err
	}
	v := p.variables(n)
	v.Prefix = prefix
	pages, err = p.walk(ctx, listing{request: p.requests.readAll, send: p.do, take: take}, v)
	if err != nil {
		return nil, pages, err
	}
	return rows, pages, nil
}
