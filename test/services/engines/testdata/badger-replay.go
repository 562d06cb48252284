package main

import (
	"errors"
	"log"
	"sync"

	"github.com/dgraph-io/badger"
)

type store struct {
	*badger.DB
	writing sync.Mutex
}

func openEngine(dir string) (engine, error) {
	db, err := badger.Open(badger.DefaultOptions(dir).WithTruncate(true).WithMaxTableSize(1 << 20))
	return &store{DB: db}, err
}

func (s *store) put(key, value string) error {
	return s.change(func(tx *badger.Txn) error { return tx.Set([]byte(key), []byte(value)) })
}

func (s *store) remove(key string) error {
	return s.change(func(tx *badger.Txn) error { return tx.Delete([]byte(key)) })
}

// change lets no write follow a failed one, because both versions would append it behind a partial write, and lose it.
func (s *store) change(apply func(*badger.Txn) error) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	if err := s.Update(apply); err != nil {
		log.Fatalf("cannot write: %v", err)
	}
	return nil
}

func (s *store) get(key string) (string, error) {
	tx := s.NewTransaction(false)
	defer tx.Discard()
	item, err := tx.Get([]byte(key))
	if errors.Is(err, badger.ErrKeyNotFound) {
		return "", errNotFound
	}
	if err != nil {
		return "", err
	}
	value, err := item.ValueCopy(nil)
	return string(value), err
}

func (s *store) scan(visit func(key, value string)) error {
	tx := s.NewTransaction(false)
	defer tx.Discard()
	rows := tx.NewIterator(badger.IteratorOptions{})
	defer rows.Close()
	for rows.Rewind(); rows.Valid(); rows.Next() {
		value, err := rows.Item().ValueCopy(nil)
		if err != nil {
			return err
		}
		visit(string(rows.Item().Key()), string(value))
	}
	return nil
}
