package custom

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/custom/internal/request"
	"chaosctl/cluster/httpclient"
	"chaosctl/internal/input/bounded"
)

// A list with more pages than maxPages is taken for an endless one. Reading that many may outlast the timeout, which would blame the
// node. So a slow list ends sooner if it has far more pages than the writes explain.
const (
	maxPages   = 10_000
	sparePages = 1_000 // beyond one for each write
	slowList   = 3 * time.Second
)

// pager reads the pages of read_all.
type pager struct {
	*session

	largeList chan struct{} // has an element while a list of more than largeList bytes is read
	writes    atomic.Int64  // that were sent
}

func newPager(s *session) *pager { return &pager{session: s, largeList: make(chan struct{}, 1)} }

// checkPages returns an error if a list may not go on after this many pages and this much time.
func (p *pager) checkPages(pages int, taken time.Duration) error {
	if pages >= maxPages {
		return &cluster.LimitError{What: "the list", Limit: maxPages, Unit: "pages"}
	}
	isExpected := p.topology.attach != nil || p.requests.readAll.Timeout() > 0
	if limit := sparePages + int(p.writes.Load()); pages >= limit && taken > slowList && !isExpected {
		return fmt.Errorf("%w: if it has an end, give read_all a timeout", &cluster.LimitError{What: "the list", Limit: limit, Unit: "pages"})
	}
	return nil
}

// largeList is the size in bytes from which nodes are read one after the other. Otherwise each might take the memory of a whole limit.
const largeList = 4 << 20

// readPages reads the whole list of a node, page by page if the service returns pages. It returns how many of them had rows, but at
// least 1. It keeps only the keys with the prefix.
func (p *pager) readPages(ctx context.Context, n cluster.NodeConfig, prefix string) (rows []cluster.Row, pages int, err error) {
	o := p.requests.readAll
	v := p.topology.variables(n)
	earlier := map[string]bool{} // keys on earlier pages
	size := bounded.List{}
	hasTurn := false
	defer func() {
		if hasTurn {
			<-p.largeList
		}
	}()
	rows = []cluster.Row{}
	v.Prefix = prefix
	began := time.Now()
	for v.Page = 1; ; v.Page++ {
		if err := p.checkPages(v.Page-1, time.Since(began)); err != nil {
			return nil, v.Page - 1, err
		}
		got := p.do(ctx, o, request.Call{Variables: v})
		err := got.Result.Err
		if err != nil && v.Page > 1 {
			err = fmt.Errorf("page %d: %w", v.Page, err)
		}
		if err != nil {
			return nil, v.Page, err
		}
		if err := size.Add(len(got.Text), 0); err != nil {
			return nil, v.Page, err
		}
		if size.Bytes > largeList && !hasTurn {
			select {
			case p.largeList <- struct{}{}:
				hasTurn = true
			case <-ctx.Done():
				return nil, v.Page, context.Cause(ctx)
			}
		}
		if v.Page > 1 && o.Spec().Next == "" && got.Code == http.StatusNotFound { // some services have no page after the last one
			return rows, pages, nil
		}
		page, err := rowsOf(ctx, got, prefix)
		if err != nil {
			return nil, v.Page, err
		}
		if err := size.Add(0, len(page)); err != nil {
			return nil, v.Page, err
		}
		for _, r := range page {
			if earlier[r.ID] && (p.topology.attach == nil || strings.HasPrefix(r.ID, prefix)) { // the owner's clients move other keys
				return nil, v.Page, fmt.Errorf("key %s is on page %d and on an earlier one: the list changed meanwhile, or the request does not select a page", r.ID, v.Page)
			}
		}
		for _, r := range page {
			earlier[r.ID] = true
			if key, isOwn := strings.CutPrefix(r.ID, prefix); isOwn {
				rows = append(rows, cluster.Row{ID: r.ID, Key: key, Value: r.Value, Version: r.Version})
			}
		}
		if len(page) > 0 || pages == 0 {
			pages++
		}
		next, hasMore, err := got.NextPage(ctx, len(page) > 0)
		if !hasMore || err != nil {
			return rows, pages, err
		}
		if next != "" && next == v.Next && len(page) == 0 {
			return nil, v.Page, fmt.Errorf("after page %d, next finds the same page again: %s", v.Page, httpclient.Message([]byte(next)))
		}
		v.Next = next
		v.Offset = size.Keys
	}
}
