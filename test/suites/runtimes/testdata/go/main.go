// A store with a file for each key: store HOST PORT careful|careless.
package main

import (
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"os"
)

func sync(path string) error {
	if os.Args[3] != "careful" {
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}

func put(_ http.ResponseWriter, r *http.Request) {
	key := r.PathValue("key")
	value, err := io.ReadAll(r.Body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	temporary := key + ".tmp"
	if err := errors.Join(os.WriteFile(temporary, value, 0o600), sync(temporary), os.Rename(temporary, key), sync(".")); err != nil {
		log.Fatal(err)
	}
}

func main() {
	http.HandleFunc("PUT /{key}", put)
	http.Handle("GET /", http.FileServer(http.Dir(".")))
	log.Fatal(http.ListenAndServe(net.JoinHostPort(os.Args[1], os.Args[2]), nil))
}
