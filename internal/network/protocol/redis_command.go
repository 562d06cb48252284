package protocol

import (
	"encoding/hex"
	"strings"
)

const (
	maxRedisKeyword  = 24
	scriptHashDigits = 8
)

// redisKeyword returns a command or a subcommand in upper case.
func redisKeyword(element []byte) string {
	keyword := strings.ToUpper(string(element))
	if keyword == "" || len(keyword) > maxRedisKeyword || !consistsOf(keyword, "ABCDEFGHIJKLMNOPQRSTUVWXYZ"+wordSeparators) {
		return "command"
	}
	return keyword
}

// parseCommand names a command. An argument reaches the name only where it is known to be a key, a channel or a part of the program.
func parseCommand(verb string, v *redisValue) statement {
	withKey := func(i int, e effect) statement {
		key := string(v.element(i))
		s := statement{name: verb + " " + maskKey(key), sent: verb + " " + key, effect: e}
		if e == reads {
			s.sources = []string{strings.ToLower(KeyPattern(key))}
		}
		return s
	}
	switch verb {
	case "AUTH", "HELLO", "SELECT", "READONLY", "READWRITE", "COMMAND", "REPLCONF", "SYNC", "PSYNC", "MONITOR":
		return statement{name: verb, effect: setsUp}
	case "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE":
		return withKey(1, setsUp)
	case "MULTI", "DISCARD", "RESET":
		return statement{name: verb, effect: controls, isBoundary: true}
	case "EXEC":
		return statement{name: verb, effect: commits}
	case "PING", "ECHO", "INFO", "TIME", "ROLE", "DBSIZE", "SCAN", "KEYS", "UNWATCH", "QUIT", "ASKING", "WAIT", "WAITAOF",
		"UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE":
		return statement{name: verb, effect: reads}
	case "CLIENT", "CONFIG", "CLUSTER", "SENTINEL", "SCRIPT", "FUNCTION", "ACL", "XGROUP", "XINFO", "OBJECT", "MEMORY", "PUBSUB":
		return parseSubcommand(verb, v)
	case "EVAL", "EVALSHA":
		return statement{name: "EVALSHA " + scriptHash(v), sent: sentScript(verb, v), effect: writes}
	case "EVAL_RO", "EVALSHA_RO":
		return statement{name: "EVALSHA_RO " + scriptHash(v), sent: sentScript(verb, v), effect: reads}
	case "FCALL":
		return withKey(1, writes)
	case "LMPOP", "ZMPOP", "BITOP":
		return withKey(2, writes)
	case "SINTERCARD", "ZINTERCARD", "ZINTER", "ZUNION", "ZDIFF":
		return withKey(2, reads)
	case "BLMPOP", "BZMPOP":
		return withKey(3, writes)
	case "XREAD":
		return withKey(streamIndex(v, 1), reads)
	case "XREADGROUP":
		return withKey(streamIndex(v, 4), writes)
	case "GET", "MGET", "GETRANGE", "GETBIT", "BITCOUNT", "STRLEN", "EXISTS", "TYPE", "TTL", "PTTL", "DUMP", "WATCH", "FCALL_RO",
		"HGET", "HMGET", "HGETALL", "HEXISTS", "HKEYS", "HVALS", "HLEN", "HSCAN", "LLEN", "LRANGE", "LINDEX", "LPOS",
		"SCARD", "SMEMBERS", "SISMEMBER", "SMISMEMBER", "SRANDMEMBER", "SSCAN", "SINTER", "SUNION", "SDIFF",
		"ZCARD", "ZCOUNT", "ZSCORE", "ZMSCORE", "ZRANK", "ZREVRANK", "ZRANGE", "ZREVRANGE", "ZRANGEBYSCORE", "ZREVRANGEBYSCORE",
		"ZRANGEBYLEX", "ZSCAN", "XLEN", "XRANGE", "XREVRANGE", "XPENDING", "PFCOUNT", "GEOSEARCH", "GEOPOS", "JSON.GET",
		"BITPOS", "BITFIELD_RO", "EXPIRETIME", "PEXPIRETIME", "SORT_RO", "HSTRLEN", "HRANDFIELD", "ZRANDMEMBER", "ZLEXCOUNT",
		"ZREVRANGEBYLEX", "GEODIST", "GEOHASH", "GEORADIUS_RO", "JSON.MGET":
		return withKey(1, reads)
	case "EXPIRE", "PEXPIRE", "EXPIREAT", "PEXPIREAT", "PERSIST", "PUBLISH", "SPUBLISH":
		return withKey(1, mayWrite) // many transactions end with these, so an earlier write names them better
	case "SET", "SETNX", "SETEX", "PSETEX", "MSET", "MSETNX", "GETSET", "GETDEL", "GETEX", "APPEND", "SETRANGE", "SETBIT", "BITFIELD",
		"INCR", "INCRBY", "INCRBYFLOAT", "DECR", "DECRBY", "DEL", "UNLINK", "RENAME", "RENAMENX", "COPY", "RESTORE", "SORT",
		"HSET", "HSETNX", "HMSET", "HDEL", "HINCRBY", "HINCRBYFLOAT",
		"LPUSH", "RPUSH", "LPUSHX", "RPUSHX", "LPOP", "RPOP", "BLPOP", "BRPOP", "RPOPLPUSH", "BRPOPLPUSH", "LMOVE", "BLMOVE",
		"LREM", "LSET", "LTRIM", "LINSERT", "SADD", "SREM", "SPOP", "SMOVE", "SINTERSTORE", "SUNIONSTORE", "SDIFFSTORE",
		"ZADD", "ZREM", "ZINCRBY", "ZPOPMIN", "ZPOPMAX", "BZPOPMIN", "BZPOPMAX", "ZREMRANGEBYSCORE", "ZREMRANGEBYRANK",
		"ZUNIONSTORE", "ZINTERSTORE", "XADD", "XACK", "XDEL", "XTRIM", "XCLAIM", "XAUTOCLAIM", "PFADD", "GEOADD", "JSON.SET", "JSON.DEL":
		return withKey(1, writes)
	}
	return statement{name: verb, effect: mayWrite}
}

func parseSubcommand(verb string, v *redisValue) statement {
	name := verb + " " + redisKeyword(v.element(1))
	switch {
	case name == "SCRIPT LOAD":
		return statement{name: name + " " + scriptHash(v), effect: setsUp}
	case verb == "CLIENT":
		return statement{name: name, effect: setsUp}
	case name == "CONFIG GET", name == "SCRIPT EXISTS", verb == "XINFO", verb == "OBJECT", verb == "PUBSUB":
		return statement{name: name, effect: reads}
	}
	return statement{name: name, effect: mayWrite}
}

// streamIndex returns the index of the first key of XREAD or XREADGROUP.
func streamIndex(v *redisValue, firstOption int) int {
	i := firstOption
	for i < maxRedisElements && !v.hasWord(i, "STREAMS") {
		i++
	}
	return i + 1
}

// sentScript returns the command with its whole hash, or alone if it contains the script.
func sentScript(verb string, v *redisValue) string {
	if v.script != nil {
		return verb
	}
	return verb + " " + string(v.element(1))
}

// scriptHash abbreviates the SHA-1 by which Redis knows a script.
func scriptHash(v *redisValue) string {
	const sha1Digits = 40
	digits := strings.ToLower(string(v.element(1)))
	if v.script != nil {
		digits = hex.EncodeToString(v.script.Sum(nil))
	}
	if len(digits) != sha1Digits || !consistsOf(digits, "0123456789abcdef") {
		return "*"
	}
	return digits[:scriptHashDigits]
}
