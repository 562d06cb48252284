// This program stores notes in Redis. Arguments: DATABASE ADDRESS
package main

import (
	"context"
	"errors"
	"log"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

func main() {
	options, err := redis.ParseURL(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	options.PoolSize = 10
	options.DialTimeout = time.Second
	options.ReadTimeout = 500 * time.Millisecond
	client := redis.NewClient(options)

	route("PUT /notes/{id}", func(ctx context.Context, id, text string) (object, error) {
		return object{"id": id}, client.Set(ctx, "note:"+id, text, 0).Err()
	})
	route("GET /notes/{id}", func(ctx context.Context, id, _ string) (object, error) {
		text, err := client.Get(ctx, "note:"+id).Result()
		if errors.Is(err, redis.Nil) {
			return object{"text": nil}, nil
		}
		return object{"text": text}, err
	})
	route("GET /boards/{id}", func(ctx context.Context, ids, _ string) (object, error) {
		return loadBoard(ctx, client, strings.Split(ids, ","))
	})
	log.Fatal(http.ListenAndServe(os.Args[2], nil))
}

// loadBoard returns those of the notes that it can read.
func loadBoard(ctx context.Context, client *redis.Client, ids []string) (object, error) {
	pipeline := client.Pipeline()
	reads := map[string]*redis.StringCmd{}
	for _, id := range ids {
		reads[id] = pipeline.Get(ctx, "note:"+id)
	}
	_, err := pipeline.Exec(ctx)
	board := object{}
	for id, read := range reads {
		if read.Err() == nil && read.Val() != "" {
			board[id] = read.Val()
		}
	}
	if len(board) == 0 {
		return nil, err
	}
	return board, nil
}
