package mongofeed

import (
	"context"
	"fmt"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
)

// oplogFollower applies the oplog of a replica set, which has each committed change in order.
//
// It uses a plain query. A primary runs that only when all earlier writes are visible in the oplog, so the result has each write that was
// acknowledged. A change stream or a tailable cursor promises no such thing, and waits if there is nothing new.
type oplogFollower struct {
	role     string
	position bson.Timestamp // It is that of the last applied entry.
	stale    []string       // These namespaces were dropped or replaced, and must be read again.
}

// oplogEntry is also an operation inside a transaction, which has no time of its own.
type oplogEntry struct {
	Time      bson.Timestamp `bson:"ts"`
	Operation string         `bson:"op"`
	Namespace string         `bson:"ns"`
	Object    bson.Raw       `bson:"o"`
	Target    bson.Raw       `bson:"o2"` // It has the _id of an update.
}

func oplogOf(s *shadow) *mongo.Collection { return s.client.Database("local").Collection("oplog.rs") }

func (f *oplogFollower) refresh(ctx context.Context, s *shadow) error {
	if f.position.IsZero() {
		return f.restart(ctx, s)
	}
	isContinuous, err := f.applyNewEntries(ctx, s)
	if err != nil {
		return err
	}
	if !isContinuous {
		return f.restart(ctx, s)
	}
	if err := s.reload(ctx, f.stale); err != nil {
		return err
	}
	f.stale = nil
	return nil
}

// restart reads all collections. It takes the position first, so a concurrent write may be applied again, which has the same result.
func (f *oplogFollower) restart(ctx context.Context, s *shadow) error {
	var last oplogEntry
	newestFirst := options.FindOne().SetSort(bson.D{{Key: "$natural", Value: -1}})
	if err := oplogOf(s).FindOne(ctx, bson.D{}, newestFirst).Decode(&last); err != nil {
		return fmt.Errorf("read the oplog: %w", err)
	}
	if err := s.reloadAll(ctx); err != nil {
		return err
	}
	f.position = last.Time
	return nil
}

// applyNewEntries reports false if the oplog lacks the last applied entry, because it has overflowed or a crash has lost its end.
func (f *oplogFollower) applyNewEntries(ctx context.Context, s *shadow) (isContinuous bool, _ error) {
	// The known entry comes without its object, which may have megabytes.
	object := bson.M{"$cond": bson.A{bson.M{"$eq": bson.A{"$ts", f.position}}, "$$REMOVE", "$o"}}
	fields := options.Find().SetProjection(bson.M{"ts": 1, "op": 1, "ns": 1, "o2": 1, "o": object})
	cursor, err := oplogOf(s).Find(ctx, bson.M{"ts": bson.M{"$gte": f.position}}, fields)
	if err != nil {
		return false, err
	}
	defer func() { _ = cursor.Close(ctx) }()
	for cursor.Next(ctx) {
		var entry oplogEntry
		if err := cursor.Decode(&entry); err != nil {
			return false, err
		}
		if !isContinuous {
			if !entry.Time.Equal(f.position) {
				return false, nil
			}
			isContinuous = true
			continue
		}
		if err := f.apply(s, entry, fmt.Sprintf("%s %d.%d", f.role, entry.Time.T, entry.Time.I)); err != nil {
			return false, err
		}
		f.position = entry.Time
	}
	return isContinuous, cursor.Err()
}

func (f *oplogFollower) apply(s *shadow, entry oplogEntry, transaction string) error {
	if entry.Operation == "c" {
		return f.applyCommand(s, entry, transaction)
	}
	c := s.collection(entry.Namespace)
	if c == nil {
		return nil
	}
	switch entry.Operation {
	case "i":
		return s.put(c, idOf(entry.Object), entry.Object, transaction)
	case "d":
		return s.put(c, idOf(entry.Object), nil, transaction)
	case "u":
		id := idOf(entry.Target)
		document, err := applyUpdate(c.documents[id], entry.Object)
		if err != nil {
			f.stale = append(f.stale, entry.Namespace)
			return nil //nolint:nilerr // The server has the result of an update in an unknown format.
		}
		return s.put(c, id, document, transaction)
	}
	return nil
}

func (f *oplogFollower) applyCommand(s *shadow, entry oplogEntry, transaction string) error {
	var command struct {
		Operations  []oplogEntry `bson:"applyOps"`
		Dropped     string       `bson:"drop"`
		RenamedFrom string       `bson:"renameCollection"`
		RenamedTo   string       `bson:"to"`
	}
	if err := bson.Unmarshal(entry.Object, &command); err != nil {
		return fmt.Errorf("a command in the oplog: %w", err)
	}
	switch {
	case command.Dropped != "":
		database, _, _ := strings.Cut(entry.Namespace, ".")
		f.stale = append(f.stale, database+"."+command.Dropped)
	case command.RenamedFrom != "":
		f.stale = append(f.stale, command.RenamedFrom, command.RenamedTo)
	}
	for _, operation := range command.Operations {
		if err := f.apply(s, operation, transaction); err != nil {
			return err
		}
	}
	return nil
}
