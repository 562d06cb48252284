// Package mongofeed follows the documents of MongoDB as rows.
//
// MongoDB keeps no old values, so the source has a shadow copy of all documents. On a replica set, it applies the oplog to that copy. A
// standalone server has no oplog, so there it reads each collection again that has been written to.
package mongofeed

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"chaosctl/cluster/feed"
)

const (
	// takeTimeout leaves time to read a whole store again.
	takeTimeout = 30 * time.Second
	// selectionTimeout is the time for which the driver tries to reach the server.
	selectionTimeout = 5 * time.Second
	// deltaWireVersion is that of MongoDB 5.0, whose oplog is the first to have updates as deltas.
	deltaWireVersion = 13
)

// A follower keeps a shadow copy up to date. Its first call reads all collections.
type follower interface {
	refresh(ctx context.Context, s *shadow) error
}

type source struct {
	server   feed.Server
	shadow   *shadow
	follower follower // It is nil for a secondary.
}

// Open begins to follow all databases of a server, apart from MongoDB's own. A secondary or an arbiter has no changes. The function
// isExcepted reports whether to leave out a column, or a whole table if the column is "".
func Open(ctx context.Context, server feed.Server, isExcepted func(table, column string) bool) (feed.Source, error) {
	ctx, cancel := context.WithTimeout(ctx, takeTimeout)
	defer cancel()
	s := &source{server: server, shadow: newShadow(isExcepted)}
	if err := s.begin(ctx); err != nil {
		s.Close()
		return nil, fmt.Errorf("read the documents of %s: %w", server.Role, err)
	}
	return s, nil
}

func (s *source) begin(ctx context.Context) error {
	if err := s.connect(); err != nil {
		return err
	}
	var hello struct {
		IsPrimary   bool   `bson:"ismaster"`
		IsSecondary bool   `bson:"secondary"`
		IsArbiter   bool   `bson:"arbiterOnly"`
		SetName     string `bson:"setName"`
		Message     string `bson:"msg"`
		WireVersion int    `bson:"maxWireVersion"`
	}
	if err := s.shadow.client.Database("admin").RunCommand(ctx, bson.D{{Key: "isMaster", Value: 1}}).Decode(&hello); err != nil {
		return err
	}
	switch {
	case hello.IsSecondary, hello.IsArbiter:
		s.Close()
		return nil
	case !hello.IsPrimary:
		return errors.New("its replica set is not ready: initiate the set in after_start or form_cluster")
	case hello.Message == "isdbgrid":
		return errors.New("the router of a sharded cluster does not show its changes: use a replica set")
	case hello.SetName != "" && hello.WireVersion >= deltaWireVersion:
		s.follower = &oplogFollower{role: s.server.Role}
	default:
		s.follower = &counterFollower{}
	}
	err := s.follower.refresh(ctx, s.shadow)
	s.shadow.isRecording = true
	return err
}

type dialer func(ctx context.Context, network, address string) (net.Conn, error)

func (d dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return d(ctx, network, address)
}

func (s *source) connect() (err error) {
	o := options.Client().
		SetHosts([]string{s.server.Address}).
		SetDirect(true).
		SetDialer(dialer(s.server.Dial)).
		SetRetryReads(false).
		SetServerMonitoringMode(options.ServerMonitoringModePoll).
		SetServerSelectionTimeout(selectionTimeout)
	if s.server.User != "" {
		o.SetAuth(options.Credential{Username: s.server.User, Password: s.server.Password})
	}
	s.shadow.client, err = mongo.Connect(o)
	return err
}

// Take implements feed.Source. It tries twice, because the server may have restarted or ended an idle connection.
func (s *source) Take(ctx context.Context) ([]feed.Change, error) {
	if s.follower == nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, takeTimeout)
	defer cancel()
	err := s.follower.refresh(ctx, s.shadow)
	if mongo.IsNetworkError(err) {
		err = s.follower.refresh(ctx, s.shadow)
	}
	if err != nil {
		return nil, fmt.Errorf("read the changes of %s: %w", s.server.Role, err)
	}
	return s.shadow.takeChanges(), nil
}

// Close implements feed.Source.
func (s *source) Close() {
	if s.shadow.client == nil {
		return
	}
	// The driver would wait for a dead server, only to end sessions that expire anyway.
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	_ = s.shadow.client.Disconnect(ended)
	s.shadow.client = nil
	s.follower = nil
}
