package mongofeed

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"chaosctl/cluster/feed"
)

// maxBytes bounds the documents in the shadow copy.
const maxBytes = 256 << 20

const idField = "_id"

// shadow is a copy of all documents. It notes each difference that it gets as a change.
type shadow struct {
	client     *mongo.Client
	isExcepted func(table, column string) bool

	collections map[string]*collection // by namespace, such as app.orders
	bytes       int
	isRecording bool          // It is false during the first reading.
	changes     []feed.Change // They outlast a Take that fails, because the copy already has them.
}

type collection struct {
	namespace  string
	table      string
	isExcepted bool
	documents  map[string]bson.Raw // by idOf
}

func newShadow(isExcepted func(table, column string) bool) *shadow {
	return &shadow{isExcepted: isExcepted, collections: map[string]*collection{}}
}

func (s *shadow) takeChanges() []feed.Change {
	changes := s.changes
	s.changes = nil
	return changes
}

func internalDatabases() []string { return []string{"admin", "local", "config"} }

func isInternal(namespace string) bool {
	database, name, _ := strings.Cut(namespace, ".")
	isTemporary := strings.HasPrefix(name, "tmp.agg_out.") // The stage $out renames it to its target.
	return name == "" || slices.Contains(internalDatabases(), database) || strings.HasPrefix(name, "system.") || isTemporary
}

func nameOf(namespace string) string {
	_, name, _ := strings.Cut(namespace, ".")
	return name
}

func idOf(document bson.Raw) string {
	id := document.Lookup(idField)
	return string(rune(id.Type)) + string(id.Value)
}

// collection returns nil for a namespace that is left out. A new table is qualified with its database if a known collection or a peer
// has the same name. An older table keeps its name.
func (s *shadow) collection(namespace string, peers ...string) *collection {
	if isInternal(namespace) {
		return nil
	}
	c := s.collections[namespace]
	if c == nil {
		c = &collection{namespace: namespace, table: nameOf(namespace), documents: map[string]bson.Raw{}}
		isNamesake := func(other string) bool { return other != namespace && nameOf(other) == c.table }
		if slices.ContainsFunc(peers, isNamesake) || slices.ContainsFunc(slices.Collect(maps.Keys(s.collections)), isNamesake) {
			c.table = namespace
		}
		c.isExcepted = s.excepts(c, "")
		s.collections[namespace] = c
	}
	if c.isExcepted {
		return nil
	}
	return c
}

// excepts accepts both names of a collection.
func (s *shadow) excepts(c *collection, column string) bool {
	return s.isExcepted(nameOf(c.namespace), column) || s.isExcepted(c.namespace, column)
}

// put stores a document, or deletes it if that is nil.
func (s *shadow) put(c *collection, id string, document bson.Raw, transaction string) error {
	previous := c.documents[id]
	if bytes.Equal(previous, document) {
		return nil
	}
	size := s.bytes + len(document) - len(previous)
	if size > maxBytes {
		return fmt.Errorf("they exceed the limit of %d MiB: start the store with less data", maxBytes>>20)
	}
	if s.isRecording {
		if err := s.record(c, previous, document, transaction); err != nil {
			return fmt.Errorf("a document of %s: %w", c.table, err)
		}
	}
	s.bytes = size
	if document == nil {
		delete(c.documents, id)
	} else {
		c.documents[id] = slices.Clone(document) // It is a part of the driver's buffer.
	}
	return nil
}

func (s *shadow) record(c *collection, previous, next bson.Raw, transaction string) error {
	isExcepted := func(column string) bool { return s.excepts(c, column) }
	before, err := encodeRow(previous, isExcepted)
	if err != nil {
		return err
	}
	after, err := encodeRow(next, isExcepted)
	if err == nil && !bytes.Equal(before, after) {
		s.changes = append(s.changes, feed.Change{Table: c.table, Key: []string{idField}, Old: before, New: after, Transaction: transaction})
	}
	return err
}

// listCollections returns their UUIDs by namespace. It leaves out views and time series, whose documents are stored elsewhere.
func (s *shadow) listCollections(ctx context.Context) (map[string]string, error) {
	databases, err := s.client.ListDatabaseNames(ctx, bson.M{"name": bson.M{"$nin": internalDatabases()}})
	if err != nil {
		return nil, err
	}
	uuids := map[string]string{}
	for _, database := range databases {
		collections, err := s.client.Database(database).ListCollectionSpecifications(ctx, bson.M{"type": "collection"})
		if err != nil {
			return nil, err
		}
		for _, c := range collections {
			if namespace := database + "." + c.Name; c.UUID != nil && !isInternal(namespace) {
				uuids[namespace] = string(c.UUID.Data)
			}
		}
	}
	return uuids, nil
}

// reloadAll compares all collections with the server, also those that it no longer has.
func (s *shadow) reloadAll(ctx context.Context) error {
	stored, err := s.listCollections(ctx)
	if err != nil {
		return err
	}
	return s.reload(ctx, slices.AppendSeq(slices.Collect(maps.Keys(stored)), maps.Keys(s.collections)))
}

// reload compares some collections with the server.
func (s *shadow) reload(ctx context.Context, namespaces []string) error {
	namespaces = slices.Compact(slices.Sorted(slices.Values(namespaces)))
	for _, namespace := range namespaces {
		c := s.collection(namespace, namespaces...)
		if c == nil {
			continue
		}
		if err := s.reloadCollection(ctx, c); err != nil {
			return err
		}
	}
	return nil
}

func (s *shadow) reloadCollection(ctx context.Context, c *collection) error {
	database, name, _ := strings.Cut(c.namespace, ".")
	cursor, err := s.client.Database(database).Collection(name).Find(ctx, bson.D{})
	if err != nil {
		return err
	}
	defer func() { _ = cursor.Close(ctx) }()
	isStored := make(map[string]bool, len(c.documents))
	for cursor.Next(ctx) {
		id := idOf(cursor.Current)
		isStored[id] = true
		if err := s.put(c, id, cursor.Current, ""); err != nil {
			return err
		}
	}
	if err := cursor.Err(); err != nil || len(isStored) == len(c.documents) {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(c.documents)) {
		if isStored[id] {
			continue
		}
		if err := s.put(c, id, nil, ""); err != nil {
			return err
		}
	}
	return nil
}
