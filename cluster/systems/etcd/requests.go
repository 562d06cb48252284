package etcd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"chaosctl/cluster"
	"chaosctl/cluster/httpclient"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/stdlib/wait"
)

// pair is a key with its value. JSON has both in base64.
type pair struct {
	Key   []byte `json:"key"`
	Value []byte `json:"value,omitempty"`
}

// separator ends the namespace in a key. The next character begins the keys of no namespace.
const separator = '/'

// rangePath is that of reads.
const rangePath = "/v3/kv/range"

func fullKey(namespace, key string) string { return namespace + string(separator) + key }

// Write implements cluster.System. It sends the request once.
func (a *Adapter) Write(ctx context.Context, n cluster.NodeConfig, w cluster.Write) cluster.WriteResult {
	id := fullKey(w.Namespace, w.Key)
	var answer struct {
		Header header `json:"header"`
	}
	result := a.change(ctx, n, "/v3/kv/put", pair{[]byte(id), []byte(w.Value)}, w.Sent, &answer)
	result.ID, result.Version = id, answer.Header.Revision
	return result
}

// Delete implements cluster.System. It sends the request once.
func (a *Adapter) Delete(ctx context.Context, n cluster.NodeConfig, d cluster.Deletion) cluster.WriteResult {
	var answer struct {
		Deleted int `json:"deleted,string"`
	}
	result := a.change(ctx, n, "/v3/kv/deleterange", pair{Key: []byte(d.ID)}, d.Sent, &answer)
	if result.Outcome == cluster.Acknowledged && answer.Deleted == 0 {
		result.Outcome, result.NotFound = cluster.Refused, true
	}
	return result
}

// Swap implements cluster.Swapper by a transaction.
func (a *Adapter) Swap(ctx context.Context, n cluster.NodeConfig, s cluster.Swap) cluster.WriteResult {
	type compare struct {
		pair
		Target string `json:"target"`
		Result string `json:"result"`
	}
	type operation struct {
		Put pair `json:"request_put"`
	}
	var answer struct {
		Header    header `json:"header"`
		Succeeded bool   `json:"succeeded"`
	}
	result := a.change(ctx, n, "/v3/kv/txn", struct {
		Compare []compare   `json:"compare"`
		Success []operation `json:"success"`
	}{
		[]compare{{pair{[]byte(s.ID), []byte(s.Expected)}, "VALUE", "EQUAL"}}, []operation{{pair{[]byte(s.ID), []byte(s.Value)}}},
	}, s.Sent, &answer)
	if result.Outcome == cluster.Acknowledged && !answer.Succeeded {
		result.Outcome, result.Mismatch = cluster.Refused, true
	} else {
		result.Version = answer.Header.Revision
	}
	result.ID = s.ID
	return result
}

// rangeRequest selects one key, or all keys before End.
type rangeRequest struct {
	Key          []byte `json:"key"`
	End          []byte `json:"range_end,omitempty"`
	Serializable bool   `json:"serializable"` // the node answers from its own data, which may be old
}

type rangeAnswer struct {
	KVs []struct {
		pair
		Revision int64 `json:"mod_revision,string"`
	} `json:"kvs"`
}

// Read implements cluster.RowReader by a linearizable read.
func (a *Adapter) Read(ctx context.Context, n cluster.NodeConfig, id string) (row cluster.Row, found bool, err error) {
	ctx, cancel := wait.ResponseTimeout(ctx, a.options.Timeout)
	defer cancel()
	var answer rangeAnswer
	if _, err := a.ask(ctx, n, rangePath, rangeRequest{Key: []byte(id)}, &answer); err != nil || len(answer.KVs) == 0 {
		return cluster.Row{}, false, err
	}
	return cluster.Row{ID: id, Value: string(answer.KVs[0].Value), Version: answer.KVs[0].Revision}, true, nil
}

// ReadAll implements cluster.System. It returns what the node itself has.
func (a *Adapter) ReadAll(ctx context.Context, n cluster.NodeConfig, namespace string) (cluster.NodeContents, error) {
	prefix := fullKey(namespace, "")
	var answer rangeAnswer
	_, err := a.ask(ctx, n, rangePath, rangeRequest{[]byte(prefix), append([]byte(namespace), separator+1), true}, &answer)
	if err = cmp.Or(err, new(bounded.List).Add(0, len(answer.KVs))); err != nil {
		return cluster.NodeContents{}, fmt.Errorf("read node %d: %w", n.Index, err)
	}
	contents := cluster.NodeContents{Pages: 1, Rows: []cluster.Row{}}
	for _, kv := range answer.KVs {
		key, isInRange := strings.CutPrefix(string(kv.Key), prefix)
		if !isInRange {
			return cluster.NodeContents{}, fmt.Errorf("read node %d: the key %.100q does not begin with %q", n.Index, kv.Key, prefix)
		}
		contents.Rows = append(contents.Rows, cluster.Row{Key: key, ID: string(kv.Key), Value: string(kv.Value), Version: kv.Revision})
	}
	return contents, nil
}

// change sends a request once. A status that blames the request means that it had no effect. After any other error, etcd may still
// apply it.
func (a *Adapter) change(ctx context.Context, n cluster.NodeConfig, path string, request any, sent func(), into any) cluster.WriteResult {
	ctx, cancel := wait.ResponseTimeout(ctx, a.options.Timeout)
	defer cancel()
	answer, err := a.send(ctx, n, path, request, sent, into)
	result := cluster.WriteResult{Code: answer.Code}
	switch {
	case err == nil:
		result.Outcome = cluster.Acknowledged
		return result
	case answer.Unseen || hadNoEffect(answer.Code):
		result.Outcome = cluster.Refused
	}
	if result.Body = httpclient.Message(answer.Body); answer.Code == 0 || answer.Code == http.StatusOK {
		result.Err = err
	}
	return result
}

// hadNoEffect is false for status 429, because etcd applies the change that exceeds its quota.
func hadNoEffect(status int) bool { return status == http.StatusBadRequest }

func (a *Adapter) ask(ctx context.Context, n cluster.NodeConfig, path string, request, into any) (httpclient.Answer, error) {
	return a.send(ctx, n, path, request, nil, into)
}

// call is ask for a request whose status is enough.
func (a *Adapter) call(ctx context.Context, n cluster.NodeConfig, path string, request any) error {
	_, err := a.ask(ctx, n, path, request, &struct{}{})
	return err
}

// send sends a request once and decodes the answer.
func (a *Adapter) send(ctx context.Context, n cluster.NodeConfig, path string, request any, sent func(), into any) (httpclient.Answer, error) {
	body, err := json.Marshal(request)
	if err != nil {
		return httpclient.Answer{Unseen: true}, err
	}
	limit := bounded.MaxAnswer
	if r, isRange := request.(rangeRequest); isRange && r.End != nil {
		limit = bounded.MaxPage
	}
	answer, err := a.client.Do(ctx, httpclient.Request{
		Method: http.MethodPost, URL: url(n.Address(), clientPort) + path, Body: body, Sent: sent, MaxAnswer: int64(limit) + 1, IsRead: path == rangePath,
	})
	switch {
	case err != nil:
		return answer, err
	case answer.Code != http.StatusOK:
		return answer, fmt.Errorf("status %d: %s", answer.Code, httpclient.Message(answer.Body))
	}
	if err := cmp.Or(bounded.CheckSize(answer.Body, limit), bounded.CheckJSON(answer.Body)); err != nil {
		return answer, err
	}
	if err := json.Unmarshal(answer.Body, into); err != nil {
		return answer, errors.Join(errors.New("the response is no valid JSON"), err)
	}
	return answer, nil
}
