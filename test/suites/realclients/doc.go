// Package realclients tests the proxy and its decoders with real client libraries and servers. Run it with "make test-protocols".
package realclients
