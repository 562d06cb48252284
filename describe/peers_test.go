package describe_test

import (
	"cmp"
	"testing"

	"chaosctl/describe"
)

func TestDescriptionWithoutPeersHasOneNode(t *testing.T) {
	t.Parallel()
	const (
		server    = "node: {command: server}\n"
		byDefault = 0
	)
	for text, want := range map[string]int{
		server: 1,
		"node: {command: 'node18 app.js {{.Name}} {{.Address}}'}": 1,
		server + "# pass {{.Peers}} to node1":                     1,
		server + "guarantees: {copies: 1, catches_up: false}":     1,
		server + "defaults: {nodes: 5}":                           5,

		"node: {command: 'server {{.Peers}}'}":                            byDefault,
		"node: {command: server, env: {ALL: '{{withPort 7000 .Hosts}}'}}": byDefault,
		"node: {command: 'server {{if .Node}}--follow{{end}}'}":           byDefault,
		"node: {command: server, files: {conf: 'join = node0:7000'}}":     byDefault,
		"node: {command: server, needs_peers: true}":                      byDefault,
		"node: {command: server, form_cluster: POST /init}":               byDefault,
		server + "leader: GET /leader":                                    byDefault,
		server + "placement: sharded":                                     byDefault,
		server + "guarantees: {copies: 2}":                                byDefault,
		server + "guarantees: {failover: true}":                           byDefault,
		"roles: {web: {command: web}, db: {command: db, count: 2}}":       byDefault,
	} {
		for _, load := range []string{"operations: {order: POST /orders}", "write: {request: 'PUT /{{.Key}}', body: '{{.Value}}'}\nread: GET /{{.Key}}"} {
			d, err := describe.Parse(load+"\n"+text, t.TempDir())
			if err != nil {
				t.Errorf("%s: %v", text, err)
			} else if got := cmp.Or(d.Kind().Campaign.Nodes, d.Kind().Campaign.FallbackNodes); got != want {
				t.Errorf("%s: %d nodes, want %d", text, got, want)
			}
		}
	}
}
