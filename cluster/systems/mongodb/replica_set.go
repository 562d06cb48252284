// Package mongodb makes an installed MongoDB a replica set of one member, without its shell. Only a replica set has transactions.
package mongodb

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"chaosctl/cluster"
	"chaosctl/internal/network/portguard"
)

const pollInterval = 20 * time.Millisecond

// The codes of the server's errors.
const (
	invalidReplicaSetConfig = 93
	notYetInitialized       = 94
)

// AwaitPrimary returns when the server at an address accepts writes. If necessary, it initiates the set that the server's option replSet
// names. Drivers leave their first address for the advertised one, and the server must reach itself there too.
func AwaitPrimary(ctx context.Context, address, advertised string) error {
	client, err := mongo.Connect(options.Client().SetHosts([]string{address}).SetDirect(true))
	if err != nil {
		return err
	}
	defer func() { _ = client.Disconnect(ctx) }()
	return cluster.Await(ctx, pollInterval, func(ctx context.Context) error { return advance(ctx, client.Database("admin"), advertised) })
}

// advance takes the next step towards a primary, and returns nil once the server is one.
func advance(ctx context.Context, admin *mongo.Database, advertised string) error {
	if err := portguard.Check(ctx); err != nil {
		return err
	}
	var hello struct {
		IsPrimary bool `bson:"isWritablePrimary"`
	}
	if err := admin.RunCommand(ctx, bson.M{"hello": 1}).Decode(&hello); err != nil || hello.IsPrimary {
		return err
	}
	err := admin.RunCommand(ctx, bson.M{"replSetGetStatus": 1}).Err()
	refusal, _ := errors.AsType[mongo.CommandError](err)
	switch refusal.Code {
	case notYetInitialized:
		err = configure(ctx, admin, "replSetInitiate", advertised)
	case invalidReplicaSetConfig: // The server has not found itself at its start, because the address was still closed or has changed.
		err = configure(ctx, admin, "replSetReconfig", advertised, bson.E{Key: "force", Value: true})
	}
	if err != nil {
		return err
	}
	return errors.New("MongoDB is not yet the primary of its replica set")
}

func configure(ctx context.Context, admin *mongo.Database, command, advertised string, arguments ...bson.E) error {
	settings, err := admin.RunCommand(ctx, bson.M{"getCmdLineOpts": 1}).Raw()
	if err != nil {
		return err
	}
	name, _ := settings.Lookup("parsed", "replication", "replSet").StringValueOK()
	config := bson.M{"_id": name, "version": 1, "members": bson.A{bson.M{"_id": 0, "host": advertised}}}
	if err := admin.RunCommand(ctx, append(bson.D{{Key: command, Value: config}}, arguments...)).Err(); err != nil {
		return fmt.Errorf("%s: %w", command, err)
	}
	return nil
}
