// Mongoshop stores each order and counts it, in one transaction of MongoDB. Its arguments are its own address and the URL of the database.
package main

import (
	"context"
	"log"
	"net/http"
	"os"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
)

func main() {
	client, err := mongo.Connect(options.Client().ApplyURI(os.Args[2]))
	if err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("POST /orders/{key}", func(w http.ResponseWriter, r *http.Request) {
		if err := order(r.Context(), client.Database("app"), r.PathValue("key")); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})
	http.HandleFunc("GET /orders/{key}", func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), time.Minute) // The driver passes that on as maxTimeMS.
		defer cancel()
		switch err := client.Database("app").Collection("orders").FindOne(ctx, bson.M{"_id": r.PathValue("key")}).Err(); {
		case mongo.IsTimeout(err):
			w.WriteHeader(http.StatusGatewayTimeout)
		case err != nil:
			http.Error(w, err.Error(), http.StatusNotFound)
		}
	})
	log.Fatal(http.ListenAndServe(os.Args[1], nil))
}

func order(ctx context.Context, db *mongo.Database, key string) error {
	session, err := db.Client().StartSession()
	if err != nil {
		return err
	}
	defer session.EndSession(ctx)
	_, err = session.WithTransaction(ctx, func(ctx context.Context) (any, error) {
		if _, err := db.Collection("orders").InsertOne(ctx, bson.M{"_id": key}); err != nil {
			return nil, err
		}
		increment := bson.M{"$inc": bson.M{"count": 1}}
		return db.Collection("totals").UpdateByID(ctx, "orders", increment, options.UpdateOne().SetUpsert(true))
	})
	if mongo.IsDuplicateKeyError(err) { // The client has repeated its request.
		return nil
	}
	return err
}
