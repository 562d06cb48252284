package aimemory

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"chaosctl/cluster"
	"chaosctl/cluster/httpclient"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/stdlib/wait"
)

const (
	pageSize = 200  // the largest page that the server returns
	maxPages = 1000 // a longer list is taken for an endless one
)

// page is one page of the list.
type page struct {
	Memories *[]memory `json:"memories"`
}

// memory has pointers to tell missing fields from empty ones.
type memory struct {
	ID        *string `json:"id"`
	Title     *string `json:"title"`
	Content   *string `json:"content"`
	Namespace *string `json:"namespace"`
	fields
}

// ReadAll implements cluster.System. It also fails if a row appears on two pages: the order changed
// meanwhile, and other rows may have been missed.
func (a *Adapter) ReadAll(ctx context.Context, n cluster.NodeConfig, namespace string) (cluster.NodeContents, error) {
	return a.readAll(ctx, n, namespace, false)
}

// ReadAllFields implements cluster.FieldStore.
func (a *Adapter) ReadAllFields(ctx context.Context, n cluster.NodeConfig, namespace string) (cluster.NodeContents, error) {
	return a.readAll(ctx, n, namespace, true)
}

// Read implements cluster.FieldStore.
func (a *Adapter) Read(ctx context.Context, n cluster.NodeConfig, id string) (row cluster.Row, found bool, err error) {
	ctx, cancel := wait.ResponseTimeout(ctx, a.timeout)
	defer cancel()
	var answer struct{ Memory memory }
	err = a.get(ctx, memoryURL(n, id), &answer)
	var status *statusError
	if errors.As(err, &status) && isNotFound(status.code, []byte(status.message)) {
		return cluster.Row{}, false, nil
	}
	if err != nil {
		return cluster.Row{}, false, fmt.Errorf("read %s from node %d: %w", id, n.Index, err)
	}
	if err := answer.Memory.validate(); err != nil {
		return cluster.Row{}, false, fmt.Errorf("read %s from node %d: it %w", id, n.Index, err)
	}
	return answer.Memory.rowWithFields(), true, nil
}

func (a *Adapter) readAll(
	ctx context.Context, n cluster.NodeConfig, namespace string, withFields bool,
) (cluster.NodeContents, error) {
	contents := cluster.NodeContents{PageSize: pageSize}
	rows, err := a.readPages(ctx, n, namespace, withFields, &contents.Pages)
	if err != nil {
		return contents, fmt.Errorf("list node %d: page %d: %w", n.Index, contents.Pages+1, err)
	}
	contents.Rows = rows
	return contents, nil
}

// readPages reads pages until a short one and counts them.
func (a *Adapter) readPages(
	ctx context.Context, n cluster.NodeConfig, namespace string, withFields bool, pages *int,
) ([]cluster.Row, error) {
	rows := []cluster.Row{}
	earlier := make(map[string]bool) // ids on earlier pages; duplicates on one page are kept
	var size bounded.List
	for *pages < maxPages {
		page, err := a.readPage(ctx, n, namespace, withFields, *pages*pageSize)
		if err != nil {
			return nil, err
		}
		for _, r := range page {
			if earlier[r.ID] {
				return nil, fmt.Errorf("row %s was on an earlier page: the order changed during the read", r.ID)
			}
		}
		for _, r := range page {
			earlier[r.ID] = true
			if err := size.Add(rowSize(r), 1); err != nil {
				return nil, err
			}
		}
		rows = append(rows, page...)
		*pages++
		if len(page) < pageSize {
			return rows, nil
		}
	}
	return nil, &cluster.LimitError{What: "the list", Limit: maxPages, Unit: "pages"}
}

// rowSize counts what is kept of a memory, which is a small part of its text.
func rowSize(r cluster.Row) int {
	size := len(r.ID) + len(r.Key) + len(r.Value)
	for _, value := range r.Fields {
		size += len(value)
	}
	return size
}

func (a *Adapter) readPage(
	ctx context.Context, n cluster.NodeConfig, namespace string, withFields bool, offset int,
) ([]cluster.Row, error) {
	query := url.Values{
		"namespace": {namespace},
		"limit":     {strconv.Itoa(pageSize)},
		"offset":    {strconv.Itoa(offset)},
	}
	text, err := a.getText(ctx, memoriesURL(n)+"?"+query.Encode())
	if err != nil {
		return nil, err
	}
	return a.pages.rows(text, namespace, withFields)
}

func decodePage(text []byte, namespace string, withFields bool) ([]cluster.Row, error) {
	var p page
	if err := bounded.DecodeJSON(text, &p); err != nil {
		return nil, err
	}
	if p.Memories == nil {
		return nil, errors.New(`it has no "memories"`)
	}
	if len(*p.Memories) > pageSize {
		return nil, fmt.Errorf("it has %d rows instead of at most %d", len(*p.Memories), pageSize)
	}
	rows := make([]cluster.Row, 0, len(*p.Memories))
	for i, m := range *p.Memories {
		if err := m.validate(); err != nil {
			return nil, fmt.Errorf("row %d %w", i, err)
		}
		if *m.Namespace != namespace {
			return nil, fmt.Errorf("row %s is in namespace %q instead of %q", *m.ID, *m.Namespace, namespace)
		}
		if withFields {
			rows = append(rows, m.rowWithFields())
		} else {
			rows = append(rows, m.row())
		}
	}
	return rows, nil
}

// statusError is an answer with a status other than 200.
type statusError struct {
	code    int
	message string
}

func (e *statusError) Error() string { return fmt.Sprintf("status %d: %s", e.code, e.message) }

// get reads the JSON answer to a request.
func (a *Adapter) get(ctx context.Context, url string, answer any) error {
	text, err := a.getText(ctx, url)
	if err != nil {
		return err
	}
	return bounded.DecodeJSON(text, answer)
}

func (a *Adapter) getText(ctx context.Context, url string) ([]byte, error) {
	response, err := a.client.Do(ctx, httpclient.Request{
		Method: http.MethodGet, URL: url, Header: a.header(), MaxAnswer: bounded.MaxPage + 1, IsRead: true,
	})
	switch {
	case response.Code == 0:
		return nil, err
	case response.Code != http.StatusOK:
		return nil, &statusError{response.Code, httpclient.Message(response.Body)}
	case err != nil:
		return nil, err
	}
	return response.Body, bounded.CheckSize(response.Body, bounded.MaxPage)
}

func (m memory) validate() error {
	if m.ID == nil || m.Title == nil || m.Content == nil || m.Namespace == nil {
		return errors.New("lacks id, title, content or namespace")
	}
	return nil
}

func (m memory) row() cluster.Row { return cluster.Row{Key: *m.Title, ID: *m.ID, Value: *m.Content} }

func (m memory) rowWithFields() cluster.Row {
	row := m.row()
	row.Fields = m.byName()
	return row
}
