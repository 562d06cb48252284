package main

import (
	"errors"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
)

type store struct{ *leveldb.DB }

func openEngine(dir string) (engine, error) {
	db, err := leveldb.OpenFile(dir, nil)
	return store{db}, err
}

func (s store) put(key, value string) error {
	return s.Put([]byte(key), []byte(value), &opt.WriteOptions{Sync: true})
}

func (s store) remove(key string) error {
	return s.Delete([]byte(key), &opt.WriteOptions{Sync: true})
}

func (s store) get(key string) (string, error) {
	value, err := s.Get([]byte(key), nil)
	if errors.Is(err, leveldb.ErrNotFound) {
		return "", errNotFound
	}
	return string(value), err
}

func (s store) scan(visit func(key, value string)) error {
	rows := s.NewIterator(nil, nil)
	defer rows.Release()
	for rows.Next() {
		visit(string(rows.Key()), string(rows.Value()))
	}
	return rows.Error()
}
