package main

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strconv"
	"sync"

	"planted/internal/bug"
)

type follower struct {
	store    *store
	mu       sync.Mutex
	incoming *os.File
	seq      uint64 // of the incoming snapshot
	received uint64
}

func (f *follower) receiveLog(w http.ResponseWriter, r *http.Request) {
	entries, err := decode(r.Body)
	if err == nil {
		err = f.store.Append(entries)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	fmt.Fprint(w, f.store.Seq())
}

func (f *follower) receiveSnapshot(w http.ResponseWriter, r *http.Request) {
	number := func(name string) uint64 {
		n, _ := strconv.ParseUint(r.URL.Query().Get(name), 10, 64)
		return n
	}
	chunk, err := io.ReadAll(r.Body)
	if err == nil {
		err = f.storeChunk(number("seq"), number("offset"), number("size"), chunk)
	}
	if err != nil {
		log.Printf("snapshot refused: %v", err)
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	fmt.Fprint(w, f.store.Seq())
}

func (f *follower) storeChunk(seq, offset, size uint64, chunk []byte) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if seq <= f.store.Seq() || seq < f.seq {
		return nil // late or repeated
	}
	if seq > f.seq {
		file, err := os.Create(f.store.dir + "/snapshot.part")
		if err != nil {
			return err
		}
		f.incoming.Close()
		f.incoming = file
		f.seq = seq
		f.received = 0
		log.Printf("receiving snapshot at seq %d", seq)
	}
	if offset > f.received {
		err := fmt.Errorf("chunk at offset %d, but only %d bytes were received", offset, f.received)
		if bug.Is("snapshot_resume") {
			must("store a snapshot", err)
		}
		return err
	}
	if _, err := f.incoming.WriteAt(chunk, int64(offset)); err != nil {
		return err
	}
	f.received = max(f.received, offset+uint64(len(chunk)))
	if f.received < size {
		return nil
	}
	entries, err := decode(io.NewSectionReader(f.incoming, 0, int64(size)))
	if err == nil {
		err = f.store.Install(entries, seq)
	}
	if err == nil {
		discard(f.incoming)
	}
	return err
}
