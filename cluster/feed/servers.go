package feed

import (
	"context"
	"net"
)

// Engine is a family of servers without SQL.
type Engine string

// The engines. Valkey counts as Redis.
const (
	Redis   Engine = "redis"
	MongoDB Engine = "mongodb"
)

// Server is a store without SQL, and an account that may read all of it.
type Server struct {
	Node           int
	Role           string
	Engine         Engine
	Address        string
	User, Password string
	Dial           func(ctx context.Context, network, address string) (net.Conn, error)
}
