package redisfeed

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/redis/go-redis/v9"

	"chaosctl/internal/network/protocol"
)

// noExpiry is the result of PTTL for a key that exists and does not expire.
const noExpiry = -1

// read returns the content of those keys that exist and do not expire. A key that changes meanwhile is in the next report.
func (c *connection) read(ctx context.Context, database int, keys []string) (map[string]content, error) {
	types, err := c.readTypes(ctx, database, keys)
	if err != nil {
		return nil, err
	}
	pipeline := c.session.Pipeline()
	commands := map[string]redis.Cmder{}
	for key, keyType := range types {
		commands[key] = queueRead(ctx, pipeline, key, keyType)
	}
	if _, err := pipeline.Exec(ctx); err != nil && !hasVanished(err) {
		return nil, err
	}
	contents := map[string]content{}
	for key, command := range commands {
		if hasVanished(command.Err()) {
			continue
		}
		if err := command.Err(); err != nil {
			return nil, err
		}
		contents[key] = contentOf(command)
		if len(contents[key].members) > maxMembers {
			return nil, fmt.Errorf("the %s %s exceeds the limit of %d members: start the store with less data",
				types[key], protocol.KeyPattern(key), maxMembers)
		}
	}
	return contents, nil
}

// hasVanished reports whether a key was deleted after its type was read. Another type may have replaced it.
func hasVanished(err error) bool {
	return errors.Is(err, redis.Nil) || redis.HasErrorPrefix(err, "WRONGTYPE")
}

// readTypes selects a database, and returns the types of those keys that exist and do not expire.
func (c *connection) readTypes(ctx context.Context, database int, keys []string) (map[string]string, error) {
	pipeline := c.session.Pipeline()
	pipeline.Select(ctx, database)
	types := make([]*redis.StatusCmd, len(keys))
	expiries := make([]*redis.DurationCmd, len(keys))
	for i, key := range keys {
		types[i] = pipeline.Type(ctx, key)
		expiries[i] = pipeline.PTTL(ctx, key)
	}
	if _, err := pipeline.Exec(ctx); err != nil {
		return nil, err
	}
	persistent := map[string]string{}
	for i, key := range keys {
		if expiries[i].Val() == noExpiry && types[i].Val() != "none" {
			persistent[key] = types[i].Val()
		}
	}
	return persistent, nil
}

// queueRead asks for one member more than the limit, so that a huge collection is refused without being read. The commands for random
// members return all of them if the count suffices.
func queueRead(ctx context.Context, pipeline redis.Pipeliner, key, keyType string) redis.Cmder {
	const count = maxMembers + 1
	switch keyType {
	case "string":
		return pipeline.Get(ctx, key)
	case "hash":
		return pipeline.HRandFieldWithValues(ctx, key, count)
	case "list":
		return pipeline.LRange(ctx, key, 0, count-1)
	case "set":
		return pipeline.SRandMemberN(ctx, key, count)
	case "zset":
		return pipeline.ZRangeWithScores(ctx, key, 0, count-1)
	case "stream":
		return pipeline.XRangeN(ctx, key, "-", "+", count)
	}
	return pipeline.Dump(ctx, key) // It is the type of a module.
}

func contentOf(command redis.Cmder) content {
	c := content{columns: map[string]string{}, members: map[memberID]member{}}
	copies := map[string]int{}
	add := func(name string, m member) {
		c.members[memberID{name: name, copy: copies[name]}] = m
		copies[name]++
	}
	switch command := command.(type) {
	case *redis.StringCmd:
		c.columns[valueColumn] = command.Val()
	case *redis.KeyValueSliceCmd:
		fields := command.Val()
		for _, field := range fields {
			if len(fields) <= maxMembers && isColumnName(field.Key) { // A hash that was cut off must exceed the limit.
				c.columns[field.Key] = field.Value
			} else {
				add(field.Key, member{value: field.Value})
			}
		}
	case *redis.StringSliceCmd:
		for _, value := range command.Val() {
			add(value, member{value: value})
		}
	case *redis.ZSliceCmd:
		for _, z := range command.Val() {
			value := fmt.Sprint(z.Member)
			add(value, member{value: value, score: strconv.FormatFloat(z.Score, 'f', -1, 64)})
		}
	case *redis.XMessageSliceCmd:
		// The ID of an entry is left out, because its sequence number depends on timing.
		for _, entry := range command.Val() {
			value := encodeEntry(entry.Values)
			add(value, member{value: value})
		}
	}
	return c
}
