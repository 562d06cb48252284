package main

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"

	"github.com/tidwall/buntdb"
)

type store struct{ *buntdb.DB }

func openEngine(dir string) (engine, error) {
	path := filepath.Join(dir, "data.db")
	if err := dropTornTail(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	db, err := buntdb.Open(path)
	if err != nil {
		return nil, err
	}
	err = db.SetConfig(buntdb.Config{SyncPolicy: buntdb.Always, AutoShrinkPercentage: 100, AutoShrinkMinSize: 16 << 10})
	return store{db}, err
}

// dropTornTail cuts the file at its first zero, which no row of text has. Both versions repair a short record, but not one with a hole.
func dropTornTail(path string) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if hole := bytes.IndexByte(data, 0); hole >= 0 {
		return os.Truncate(path, int64(hole))
	}
	return nil
}

func (s store) put(key, value string) error {
	return s.Update(func(tx *buntdb.Tx) error {
		_, _, err := tx.Set(key, value, nil)
		return err
	})
}

func (s store) remove(key string) error {
	return s.Update(func(tx *buntdb.Tx) error {
		_, err := tx.Delete(key)
		if errors.Is(err, buntdb.ErrNotFound) {
			return nil
		}
		return err
	})
}

func (s store) get(key string) (value string, err error) {
	err = s.View(func(tx *buntdb.Tx) error {
		value, err = tx.Get(key)
		return err
	})
	if errors.Is(err, buntdb.ErrNotFound) {
		return "", errNotFound
	}
	return value, err
}

func (s store) scan(visit func(key, value string)) error {
	return s.View(func(tx *buntdb.Tx) error {
		return tx.Ascend("", func(key, value string) bool {
			visit(key, value)
			return true
		})
	})
}
