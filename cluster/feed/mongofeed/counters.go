package mongofeed

import (
	"context"
	"fmt"

	"go.mongodb.org/mongo-driver/v2/bson"
)

// maxReloadedDocuments bounds a collection that is read whole after each write.
const maxReloadedDocuments = 20_000

// counterFollower serves a server without an oplog. The command top counts the writes of each collection, before their responses. Unlike
// dbHash, it reads no documents, so an idle server costs the same whatever it stores.
//
// The counters miss a collection that is dropped, renamed, or replaced by the stage $out. The list of collections shows that by their
// UUIDs, but takes longer. So it is read only after a command, or when a counter has come or gone.
type counterFollower struct {
	counters map[string]counter // by namespace; nil before the first reading
	uuids    map[string]string  // by namespace
}

type counter struct {
	writes, commands int64
	writeTime        int64 // It tells the writes after a restart from as many earlier ones.
}

func (f *counterFollower) refresh(ctx context.Context, s *shadow) error {
	counters, err := readCounters(ctx, s)
	if err != nil {
		f.counters = nil // The server may restart with other data.
		return err
	}
	uuids := f.uuids
	if f.mayHaveOtherCollections(s, counters) {
		if uuids, err = s.listCollections(ctx); err != nil {
			return err
		}
	}
	changed, err := f.changedCollections(s, counters, uuids)
	if err != nil {
		return err
	}
	if err := s.reload(ctx, changed); err != nil {
		return err
	}
	f.counters = counters
	f.uuids = uuids
	return nil
}

func (f *counterFollower) mayHaveOtherCollections(s *shadow, counters map[string]counter) bool {
	if f.counters == nil || len(counters) != len(f.counters) {
		return true
	}
	for namespace, now := range counters {
		before, wasCounted := f.counters[namespace]
		isCreated := f.uuids[namespace] == "" && now != before
		if !wasCounted || isCreated || now.commands != before.commands {
			return true
		}
	}
	for namespace, c := range s.collections {
		// The reading for the copy has given it a counter, which only its removal takes away.
		if _, isCounted := counters[namespace]; !isCounted && len(c.documents) > 0 {
			return true
		}
	}
	return false
}

func (f *counterFollower) changedCollections(s *shadow, counters map[string]counter, uuids map[string]string) (changed []string, _ error) {
	for namespace := range f.uuids {
		if uuids[namespace] == "" {
			changed = append(changed, namespace)
		}
	}
	for namespace, uuid := range uuids {
		before := f.counters[namespace]
		now := counters[namespace]
		c := s.collections[namespace]
		switch {
		case f.counters == nil, uuid != f.uuids[namespace]:
		case now.writes == before.writes && now.writeTime == before.writeTime:
			continue
		case c != nil && len(c.documents) > maxReloadedDocuments:
			return nil, fmt.Errorf("the collection %s has %d documents, and the limit without an oplog is %d: "+
				"run a replica set, as system: mongodb does", c.table, len(c.documents), maxReloadedDocuments)
		}
		changed = append(changed, namespace)
	}
	return changed, nil
}

func readCounters(ctx context.Context, s *shadow) (map[string]counter, error) {
	response, err := s.client.Database("admin").RunCommand(ctx, bson.D{{Key: "top", Value: 1}}).Raw()
	if err != nil {
		return nil, err
	}
	totals, _ := response.Lookup("totals").DocumentOK()
	elements, err := totals.Elements()
	if err != nil {
		return nil, fmt.Errorf("the response to top: %w", err)
	}
	counters := map[string]counter{}
	for _, element := range elements {
		usage, isDocument := element.Value().DocumentOK()
		if !isDocument || isInternal(element.Key()) {
			continue
		}
		var c counter
		c.writes, _ = usage.Lookup("writeLock", "count").AsInt64OK()
		c.writeTime, _ = usage.Lookup("writeLock", "time").AsInt64OK()
		c.commands, _ = usage.Lookup("commands", "count").AsInt64OK()
		counters[element.Key()] = c
	}
	return counters, nil
}
