package main

import (
	"errors"
	"path/filepath"

	"github.com/akrylysov/pogreb"
)

const syncEachWrite = -1

type store struct{ *pogreb.DB }

func openEngine(dir string) (engine, error) {
	db, err := pogreb.Open(filepath.Join(dir, "db"), &pogreb.Options{BackgroundSyncInterval: syncEachWrite})
	return store{db}, err
}

func (s store) put(key, value string) error {
	return s.Put([]byte(key), []byte(value))
}

func (s store) remove(key string) error {
	return s.Delete([]byte(key))
}

func (s store) get(key string) (string, error) {
	value, err := s.Get([]byte(key))
	if err == nil && value == nil {
		return "", errNotFound
	}
	return string(value), err
}

func (s store) scan(visit func(key, value string)) error {
	items := s.Items()
	for {
		key, value, err := items.Next()
		if errors.Is(err, pogreb.ErrIterationDone) {
			return nil
		}
		if err != nil {
			return err
		}
		visit(string(key), string(value))
	}
}
