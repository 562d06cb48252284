package main

import (
	"path/filepath"

	"go.etcd.io/bbolt"
)

const bucket = "rows"

type store struct{ *bbolt.DB }

func openEngine(dir string) (engine, error) {
	db, err := bbolt.Open(filepath.Join(dir, "data.db"), 0o600, &bbolt.Options{NoFreelistSync: true})
	if err != nil {
		return nil, err
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		_, err := tx.CreateBucketIfNotExists([]byte(bucket))
		return err
	})
	return store{db}, err
}

func (s store) put(key, value string) error {
	return s.Update(func(tx *bbolt.Tx) error {
		return tx.Bucket([]byte(bucket)).Put([]byte(key), []byte(value))
	})
}

func (s store) remove(key string) error {
	return s.Update(func(tx *bbolt.Tx) error {
		return tx.Bucket([]byte(bucket)).Delete([]byte(key))
	})
}

func (s store) get(key string) (value string, err error) {
	err = s.View(func(tx *bbolt.Tx) error {
		found := tx.Bucket([]byte(bucket)).Get([]byte(key))
		if found == nil {
			return errNotFound
		}
		value = string(found)
		return nil
	})
	return value, err
}

func (s store) scan(visit func(key, value string)) error {
	return s.View(func(tx *bbolt.Tx) error {
		return tx.Bucket([]byte(bucket)).ForEach(func(key, value []byte) error {
			visit(string(key), string(value))
			return nil
		})
	})
}
