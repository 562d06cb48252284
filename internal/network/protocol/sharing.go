package protocol

import (
	"slices"
	"strings"
)

// MayReplace reports whether a request can mean that its caller has given up an earlier one, which still awaits its response.
//
// It cannot if the connection serves many callers. The protocols of brokers and HTTP/2 are made for that. In Redis, it depends on the
// library. Unless that is known to share, a caller with a connection of its own is taken to go on with the same command.
func (c *Conversation) MayReplace(next, earlier Request) bool {
	switch next.Protocol {
	case AMQP, Kafka, NATS:
		return false
	case Redis:
		d, isDecoded := c.cursor.decoder.(*redisDecoder)
		command, _, _ := strings.Cut(next.Name, " ")
		earlierCommand, _, _ := strings.Cut(earlier.Name, " ")
		return isDecoded && !d.isShared && command == earlierCommand
	}
	return next.Stream == 0
}

// sharesConnection takes the LIB-NAME of a client of Redis. A framework may add its own name, as in "Lettuce(spring-data-redis_v3.4)".
func sharesConnection(library string) bool {
	libraries := []string{"node-redis", "ioredis", "iovalkey", "Lettuce", "Redisson", "SE.Redis", "rueidis", "valkey-go", "Glide"}
	return slices.ContainsFunc(libraries, func(name string) bool { return strings.HasPrefix(library, name) })
}
