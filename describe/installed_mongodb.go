package describe

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"chaosctl/cluster"
	"chaosctl/cluster/systems/mongodb"
)

const mongoDBSetName = "rs0"

// mongoDBNode is postgresNode for MongoDB. The server is a replica set of one member, which awaitMongoDB initiates.
func mongoDBNode(settings map[string]string) (n Node, missing error) {
	const port = 27017
	const socket = "mongodb.sock"
	server, isInstalled := findProgram("mongod")
	if !isInstalled {
		missing = errors.New("MongoDB is not installed: install it from mongodb.com or conda-forge, and add the folder of the program mongod to PATH")
	}
	all := overlay(map[string]string{
		"replSet":               mongoDBSetName,
		"oplogSize":             "64",
		"wiredTigerCacheSizeGB": "0.25",
		// By default, an empty server allocates 200 MB for its journal.
		"wiredTigerEngineConfigString":                 "log=(prealloc=false,file_max=8MB)",
		"setParameter.diagnosticDataCollectionEnabled": "false",
		// The transaction of a killed client keeps its locks until it expires. No application could shorten that outage of a minute.
		"setParameter.transactionLifetimeLimitSeconds": "2",
		// After SIGTERM, a primary would wait 15 seconds for its clients to turn to another member.
		"setParameter.shutdownTimeoutMillisForSignaledShutdown": "0",
	}, settings)
	// The server has no password. On the network of the host, it has only a socket that other users cannot open.
	flags := []string{"--dbpath=.", "--port={{.Port}}", "--nounixsocket", "--bind_ip={{if .SharesHost}}./" + socket + "{{else}}{{.Host}}{{end}}"}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		flags = append(flags, mongoDBFlag(name, all[name]))
	}
	return Node{Port: port, privacy: privacy{socket: socket}, Command: literal(server) + " " + quoted(flags)}, missing
}

func mongoDBFlag(name, value string) string {
	if parameter, isParameter := strings.CutPrefix(name, "setParameter."); isParameter {
		return "--setParameter=" + parameter + "=" + value
	}
	if value == "true" { // A switch takes no value.
		return "--" + name
	}
	return "--" + name + "=" + value
}

// awaitMongoDB follows each start of an installed MongoDB. It precedes the role's own steps, which may write.
func (s starter) awaitMongoDB(ctx context.Context, n cluster.NodeConfig) error {
	if node, _ := s.topology.node(n.Index); node.system != mongoDBSystem {
		return nil
	}
	stop := s.watchStart(n, "its replica set")
	defer stop()
	if err := s.awaitOwnPort(ctx, n); err != nil {
		return err
	}
	address := s.topology.address(n, n.Index)
	return mongodb.AwaitPrimary(ctx, address, cmp.Or(n.Advertised, address))
}
