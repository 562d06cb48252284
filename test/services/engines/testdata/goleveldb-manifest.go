package main

import (
	"errors"
	"log"
	"sync"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
)

type store struct {
	*leveldb.DB
	writing sync.Mutex
}

func openEngine(dir string) (engine, error) {
	db, err := leveldb.OpenFile(dir, nil)
	return &store{DB: db}, err
}

func (s *store) put(key, value string) error {
	var batch leveldb.Batch
	batch.Put([]byte(key), []byte(value))
	return s.commit(&batch)
}

func (s *store) remove(key string) error {
	var batch leveldb.Batch
	batch.Delete([]byte(key))
	return s.commit(&batch)
}

// commit lets no write follow a failed one, because both versions can acknowledge and then lose it.
func (s *store) commit(batch *leveldb.Batch) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	if err := s.Write(batch, &opt.WriteOptions{Sync: true}); err != nil {
		log.Fatalf("cannot write: %v", err)
	}
	return nil
}

func (s *store) get(key string) (string, error) {
	value, err := s.Get([]byte(key), nil)
	if errors.Is(err, leveldb.ErrNotFound) {
		return "", errNotFound
	}
	return string(value), err
}

func (s *store) scan(visit func(key, value string)) error {
	rows := s.NewIterator(nil, nil)
	defer rows.Release()
	for rows.Next() {
		visit(string(rows.Key()), string(rows.Value()))
	}
	return rows.Error()
}
