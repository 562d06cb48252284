// Package database says how to run an installed PostgreSQL or Redis. The built-in systems and the roles of a description share it.
package database

// Superuser is the only user of a new PostgreSQL, and also the name of its database.
const Superuser = "postgres"

// InitdbArgs returns the arguments that create a cluster in UTF-8, whatever the locale is. The caller must sync the folder.
func InitdbArgs(dir string) []string {
	return []string{"--pgdata=" + dir, "--username=" + Superuser, "--auth=trust", "--encoding=UTF8", "--no-locale", "--no-sync"}
}

// SmallSegments is an argument of initdb. Each new segment of the WAL is filled with zeros, which for 16 MiB slows down a start.
const SmallSegments = "--wal-segsize=1"

// PostgresMemory returns the settings with which a killed server leaves nothing in /dev/shm.
func PostgresMemory() []string {
	return []string{"dynamic_shared_memory_type=mmap", "shared_memory_type=mmap"}
}

// RedisArgs returns the arguments of a server that keeps its data in an append-only file.
func RedisArgs(host, port, dir, fsync string) []string {
	return []string{
		"--port", port, "--bind", host, "--protected-mode", "no", "--dir", dir, "--appendonly", "yes", "--appendfsync", fsync, "--save", "",
	}
}

// RedisSocket is the Unix socket of RedisSocketArgs, in the folder of the server.
const RedisSocket = "redis.sock"

// RedisSocketArgs follow RedisArgs, and replace the port by a socket that other users cannot open.
func RedisSocketArgs() []string {
	return []string{"--port", "0", "--unixsocket", RedisSocket, "--unixsocketperm", "700"}
}
