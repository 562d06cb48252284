package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
)

func readLog(path string) []entry {
	data, err := os.ReadFile(path)
	if !os.IsNotExist(err) {
		must("read a log", err)
	}
	entries, err := decode(bytes.NewReader(data))
	if err != nil {
		log.Printf("%s: %v after %d records, dropping the tail", filepath.Base(path), err, len(entries))
	}
	return entries
}

// openStore moves what the logs hold into a table, and starts a new manifest.
func openStore(c config) *store {
	s := &store{config: c, wake: make(chan struct{}, 1)}
	var err error
	s.dirFile, err = os.Open(s.dir)
	must("open the directory", err)
	if records := readLog(s.dir + "/MANIFEST"); len(records) > 0 {
		must("parse the manifest", json.Unmarshal([]byte(records[len(records)-1].value), &s.version))
	}
	for _, id := range s.version.Tables {
		file, err := os.Open(s.path(id, "sst"))
		must("open a table", err)
		entries, err := decode(file)
		must("read a table", err)
		s.tables = append(s.tables, newTable(id, file, entries))
	}
	s.seq = s.version.Seq
	s.ids.Store(s.version.Flushed)
	files, err := os.ReadDir(s.dir)
	must("list the directory", err)
	replayed := rows{}
	var obsolete []string
	for _, f := range files {
		var id int64
		var kind string
		if n, _ := fmt.Sscanf(f.Name(), "%d.%s", &id, &kind); n != 2 {
			continue
		}
		s.ids.Store(max(id, s.ids.Load()))
		if kind == "wal" && id > s.version.Flushed {
			for _, e := range readLog(s.path(id, kind)) {
				replayed.add(e)
				s.remember(e)
			}
		}
		if !slices.Contains(s.version.Tables, id) {
			obsolete = append(obsolete, s.path(id, kind))
		}
	}
	if len(replayed) > 0 {
		t, err := s.writeTable(replayed.sorted(true))
		must("write a table", err)
		s.tables = append(s.tables, t)
	}
	s.manifest, err = os.Create(s.dir + "/MANIFEST.tmp")
	must("create the manifest", err)
	s.logVersion(s.tables, s.ids.Load(), s.seq)
	must("rename the manifest", os.Rename(s.dir+"/MANIFEST.tmp", s.dir+"/MANIFEST"))
	s.syncDir()
	for _, path := range obsolete {
		os.Remove(path)
	}
	s.mem, err = s.newMemtable()
	must("create a log", err)
	log.Printf("opened at seq %d: %d tables, %d keys replayed", s.seq, len(s.tables), len(replayed))
	go s.maintain()
	return s
}
