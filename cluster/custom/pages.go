package custom

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"chaosctl/cluster"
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

// checkPages returns an error if a list may not go on after this many pages and this much time.
func (a *adapter) checkPages(pages int, taken time.Duration) error {
	if pages >= maxPages {
		return &cluster.LimitError{What: "the list", Limit: maxPages, Unit: "pages"}
	}
	isExpected := a.service.Attach != nil || a.service.ReadAll.Timeout > 0
	if limit := sparePages + int(a.writes.Load()); pages >= limit && taken > slowList && !isExpected {
		return fmt.Errorf("%w: if it has an end, give read_all a timeout", &cluster.LimitError{What: "the list", Limit: limit, Unit: "pages"})
	}
	return nil
}

// largeList is the size in bytes from which nodes are read one after the other. Otherwise each might take the memory of a whole limit.
const largeList = 4 << 20

// readPages reads the whole list of a node, page by page if the service returns pages. It returns how many of them had rows, but at
// least 1. It keeps only the keys with the prefix.
func (a *adapter) readPages(ctx context.Context, n cluster.NodeConfig, prefix string) (rows []cluster.Row, pages int, err error) {
	o, v := a.service.ReadAll, a.service.variables(n)
	earlier := map[string]bool{} // keys on earlier pages
	size, hasTurn := bounded.List{}, false
	defer func() {
		if hasTurn {
			<-a.largeList
		}
	}()
	rows, v.Prefix = []cluster.Row{}, prefix
	began := time.Now()
	for v.Page = 1; ; v.Page++ {
		if err := a.checkPages(v.Page-1, time.Since(began)); err != nil {
			return nil, v.Page - 1, err
		}
		answer, err := a.send(ctx, o, v, nil)
		if err != nil && v.Page > 1 {
			err = fmt.Errorf("page %d: %w", v.Page, err)
		}
		if err != nil {
			return nil, v.Page, err
		}
		if err := size.Add(len(answer.text), 0); err != nil {
			return nil, v.Page, err
		}
		if size.Bytes > largeList && !hasTurn {
			select {
			case a.largeList <- struct{}{}:
				hasTurn = true
			case <-ctx.Done():
				return nil, v.Page, context.Cause(ctx)
			}
		}
		if v.Page > 1 && o.Next == "" && answer.code == http.StatusNotFound { // some services have no page after the last one
			return rows, pages, nil
		}
		page, err := o.rows(answer, prefix)
		if err != nil {
			return nil, v.Page, err
		}
		if err := size.Add(0, len(page)); err != nil {
			return nil, v.Page, err
		}
		for _, r := range page {
			if earlier[r.ID] && (a.service.Attach == nil || strings.HasPrefix(r.ID, prefix)) { // the owner's clients move other keys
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
		next, hasMore, err := o.nextPage(answer, len(page) > 0)
		if !hasMore || err != nil {
			return rows, pages, err
		}
		if next != "" && next == v.Next && len(page) == 0 {
			return nil, v.Page, fmt.Errorf("after page %d, next finds the same page again: %s", v.Page, httpclient.Message([]byte(next)))
		}
		v.Next, v.Offset = next, size.Keys
	}
}

// nextPage returns what next finds in an answer. Without next, numbered pages end with an empty one.
func (o *Operation) nextPage(a answer, hasRows bool) (next string, hasMore bool, err error) {
	if o.Next == "" {
		return "", hasRows && o.uses("Page", "Offset"), nil
	}
	if o.meaning(a) != done {
		return "", false, nil
	}
	found, err := find(o.Next, a)
	if err != nil || len(found) == 0 || found[0] == nil || found[0] == false {
		return "", false, err
	}
	next = toText(found[0])
	return next, next != "", nil
}

// uses reports whether a template of the operation contains one of the variables.
func (o *Operation) uses(variables ...string) bool {
	pattern := regexp.MustCompile(`\{\{[^}]*\.(` + strings.Join(variables, "|") + `)\b`)
	texts := []string{o.Request, o.Body, o.Command}
	for _, text := range o.Headers {
		texts = append(texts, text)
	}
	return pattern.MatchString(strings.Join(texts, "\n"))
}

// follow returns the path to request after the first page, if next finds a path or a URL and the request has no variable for it.
func (o *Operation) follow(path string, v variables) (string, error) {
	if v.Next == "" || o.uses("Next", "Page", "Offset") {
		return path, nil
	}
	u, err := url.Parse(v.Next)
	if err == nil && !strings.HasPrefix(u.Path, "/") {
		err = errors.New("it is neither a path nor a URL: insert it into the request as {{.Next}}")
	}
	if err != nil {
		return "", fmt.Errorf("next finds %.100q: %w", v.Next, err)
	}
	return u.RequestURI(), nil
}
