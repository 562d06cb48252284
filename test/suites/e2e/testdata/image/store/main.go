// Command store is a key-value store of one node, for an image. It keeps its data in $DATA, and syncs it unless $SYNC is false.
// It exits cleanly instead of serving more than $EXIT_AFTER writes.
package main

import (
	"bytes"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"os"
	"strconv"
	"sync"
	"syscall"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

//go:noinline
func load(file *os.File) map[string]string {
	content, err := io.ReadAll(file)
	check(err)
	rows, decoder := map[string]string{}, json.NewDecoder(bytes.NewReader(content))
	var end int64
	for decoder.Decode(&rows) == nil {
		end = decoder.InputOffset()
	}
	check(file.Truncate(end))
	return rows
}

func main() {
	file, err := os.OpenFile(os.Getenv("DATA")+"/rows", os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	check(err)
	rows := load(file)
	writes := 0
	var mu sync.Mutex
	http.HandleFunc("PUT /keys/{key}", func(_ http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(r.Body)
		if err != nil {
			return
		}
		mu.Lock()
		defer mu.Unlock()
		if strconv.Itoa(writes) == os.Getenv("EXIT_AFTER") {
			syscall.Exit(0)
		}
		writes++
		check(json.NewEncoder(file).Encode(map[string]string{r.PathValue("key"): string(value)}))
		if rows[r.PathValue("key")] = string(value); os.Getenv("SYNC") != "false" {
			check(file.Sync())
		}
	})
	http.HandleFunc("GET /keys", func(w http.ResponseWriter, _ *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		_ = json.NewEncoder(w).Encode(rows)
	})
	check(http.ListenAndServe(":80", nil))
}
