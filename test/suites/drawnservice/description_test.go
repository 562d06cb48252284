//go:build e2e

package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

const storeOperations = `
write: {request: "PUT /write/{{.Key}}", body: "{{.Value}}", not_leader: [421], timeout: 1s}
delete: {request: "DELETE /delete/{{.Key}}", not_leader: [421]}
read: {request: "GET /read/{{.Key}}"}
read_all: {request: GET /list}`

const queueOperations = `
queue:
  partitions: %d
  groups: 2
  produce: {request: "POST /produce/{{.Queue}}/{{.Partition}}", body: "{{.Value}}", result: ., not_leader: [421], timeout: 1s}
  poll: {request: "POST /poll/{{.Queue}}/{{.Group}}", result: ".[]", timeout: 1s}
  commit: {request: "PUT /commit/{{.Queue}}/{{.Partition}}/{{.Group}}", body: "{{add .Offset 1}}", timeout: 1s}`

const applicationOperations = `
operations:
  order: {request: "PUT /order/{{.Key}}", weight: 3, timeout: 1s}
  review: {request: "PUT /review/{{.Key}}", timeout: 1s}
  browse: {request: GET /browse, timeout: 1s}`

const auditInvariant = `  audit: {request: GET /audit, result: .rows >= 0, when: eventually}`

const ordersInvariant = `  orders_are_kept:
    request: GET /list
    result: . as $rows | all($acked[] | select(.name == %q); $rows[.key] != null)`

const jobsInvariant = "jobs_are_done"

func (c jobCheck) invariant() string {
	if c == eachJob {
		return `{each: order, request: "GET /job/{{.Key}}", result: .done}`
	}
	return `{request: GET /backlog, result: .waiting == 0, when: eventually}`
}

// description returns the file that describes a shape to chaosctl. It does not depend on the defect.
func (s shape) description(program string) string {
	lines := append([]string{"name: drawn"}, s.describeNodes(program)...)
	guarantees := fmt.Sprintf("synced: %t, failover: %t, catches_up: %[2]t", s.isSynced, s.hasFailover)
	switch s.kind {
	case store:
		lines = append(lines, storeOperations)
	case queue:
		lines = append(lines, fmt.Sprintf(queueOperations, partitions))
		guarantees += ", redelivery: 300ms"
	case application:
		lines = append(lines, applicationOperations)
	}
	if s.hasInvariants || s.jobs != "" {
		lines = append(lines, "invariants:")
	}
	if s.jobs != "" {
		lines = append(lines, fmt.Sprintf("  %s: %s", jobsInvariant, s.jobs.invariant()))
	}
	if s.hasInvariants {
		selected := map[bool]string{false: "order", true: "purchase"}[s.mistake == blindInvariant]
		lines = append(lines, auditInvariant, fmt.Sprintf(ordersInvariant, selected))
	}
	if s.hasLeader {
		lines = append(lines, "leader: {request: GET /leader, timeout: 300ms}")
	}
	return strings.Join(append(lines, "guarantees: {"+guarantees+"}\n"), "\n")
}

func (s shape) describeNodes(program string) []string {
	keys := func(hosts string) string {
		command := fmt.Sprintf("'%s' -seed %d -node {{.Node}} -data {{.Dir}} -records {{.Folder}} -hosts %s", program, s.seed, hosts)
		return fmt.Sprintf("command: %q, ready: {request: GET /ready}", command)
	}
	if s.topology != tiered {
		return []string{"node: {" + keys("{{.Hosts}}") + "}", fmt.Sprintf("defaults: {nodes: %d}", len(s.roles))}
	}
	traits := map[role]string{
		frontEnd: "count: 2, holds_data: false, depends_on: [db]",
		database: "serves: false",
		cache:    "serves: false, holds_data: false",
		worker:   "serves: false, holds_data: false, depends_on: [db]",
	}
	if s.isCacheOptional {
		traits[cache] += ", optional: true"
	}
	if s.has(exitsWithoutDatabase) {
		traits[worker] += ", restarts: true"
	}
	roles := slices.Compact(slices.Clone(s.roles))
	var hosts []string
	for _, r := range roles {
		hosts = append(hosts, fmt.Sprintf("{{.Roles.%s.Hosts}}", r))
	}
	lines := []string{"roles:"}
	for _, r := range roles {
		lines = append(lines, fmt.Sprintf("  %s: {%s, %s}", r, traits[r], keys(strings.Join(hosts, ","))))
	}
	return lines
}

// flags returns the flags of "chaosctl run" for a shape.
func (s shape) flags() []string {
	flags := []string{
		"--cycles", "1", "--seed", strconv.FormatInt(int64(s.seed), 16), "--workload", s.workload, "--concurrency", "4",
		"--max-recovery", recoveryLimit.String(), "--settle-timeout", clearOutage.String(),
	}
	hasRandomErrors := s.defect != nil && s.defect.scope == halfOfRequests
	switch {
	case s.fault.action == control:
		return append(flags, "--fault", "none", "--writes", "100", "--rate", "20")
	case hasRandomErrors: // only lasting traffic shows a share
		return append(flags, "--schedule", fmt.Sprintf("%s with(load=%s)", s.rounds(), s.fault.length+longFault+time.Second))
	case s.link == inBursts:
		return append(flags, "--schedule", s.rounds()+" with(burst=20)")
	case s.link != "":
		return append(flags, "--schedule", s.rounds()+" with(writes=120)")
	default:
		return append(flags, "--schedule", fmt.Sprintf("%s with(writes=60)", s.fault))
	}
}
