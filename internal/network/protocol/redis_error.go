package protocol

import (
	"bytes"
	"fmt"
)

func isRedisScript(verb string) bool { return verb == "EVAL" || verb == "EVALSHA" || verb == "FCALL" }

// redisErrors follows the flags denyoom, write and loading in COMMAND INFO.
func redisErrors(verb string, command statement) ErrorSet {
	switch command.name {
	case "XGROUP CREATE", "XGROUP CREATECONSUMER", "FUNCTION LOAD", "FUNCTION RESTORE":
		return outOfMemory | readOnly | loading
	case "XGROUP DESTROY", "XGROUP DELCONSUMER", "XGROUP SETID", "FUNCTION DELETE", "FUNCTION FLUSH":
		return readOnly | loading
	}
	switch verb {
	case "SET", "SETNX", "SETEX", "PSETEX", "MSET", "MSETNX", "GETSET", "APPEND", "SETRANGE", "SETBIT", "BITFIELD", "BITOP",
		"INCR", "INCRBY", "INCRBYFLOAT", "DECR", "DECRBY", "COPY", "RESTORE", "SORT", "HSET", "HSETNX", "HMSET", "HINCRBY", "HINCRBYFLOAT",
		"LPUSH", "RPUSH", "LPUSHX", "RPUSHX", "RPOPLPUSH", "BRPOPLPUSH", "LMOVE", "BLMOVE", "LSET", "LINSERT",
		"SADD", "SINTERSTORE", "SUNIONSTORE", "SDIFFSTORE", "ZADD", "ZINCRBY", "ZUNIONSTORE", "ZINTERSTORE",
		"ZRANGESTORE", "ZDIFFSTORE", "XADD", "XSETID", "PFADD", "PFMERGE", "GEOADD", "GEORADIUS", "GEORADIUSBYMEMBER", "GEOSEARCHSTORE",
		"JSON.SET":
		return outOfMemory | readOnly | loading
	case "EXPIRE", "PEXPIRE", "EXPIREAT", "PEXPIREAT", "PERSIST", "FLUSHDB", "FLUSHALL", "MOVE", "SWAPDB", "MIGRATE", "ZREMRANGEBYLEX":
		return readOnly | loading
	case "SCAN", "KEYS", "DBSIZE":
		return loading
	case "WATCH":
		return 0
	}
	readsKey := command.effect == reads && command.sent != ""
	switch {
	case isRedisScript(verb), readsKey:
		return loading
	case command.effect == writes:
		return readOnly | loading
	}
	return 0
}

// offerErrors follows each command. An EXEC can get the errors of the commands that it runs.
func (d *redisDecoder) offerErrors(c *cursor, verb string, command statement) {
	errors := redisErrors(verb, command)
	switch {
	case d.isQueuing:
		d.queuedErrors |= errors
		return
	case verb == "EXEC":
		c.offerErrors(d.queuedErrors, substituteExec)
	case isRedisScript(verb):
		offer := c.offerErrors(outOfMemory|readOnly|loading, substituteCommand)
		offer.withhold(outOfMemory|readOnly, "a script gets it only if it reaches a write, which the proxy cannot see; use loading")
	default:
		c.offerErrors(errors, substituteCommand)
	}
	d.queuedErrors = 0
}

// substituteCommand sends an unknown command, whose reply keeps the place of the error in a pipeline.
func substituteCommand(e ErrorSet, _ []byte) ([]byte, responseEdit) {
	return replaceRedisReply(standInName, "-ERR", redisErrorText(e))
}

// substituteExec acts as Redis does if the condition begins after it has queued the commands. That also ends a WATCH.
func substituteExec(e ErrorSet, _ []byte) ([]byte, responseEdit) {
	return replaceRedisReply("DISCARD", "+OK", "EXECABORT Transaction discarded because of: "+redisErrorText(e))
}

func replaceRedisReply(standIn, expected, text string) ([]byte, responseEdit) {
	return fmt.Appendf(nil, "*1\r\n$%d\r\n%s\r\n", len(standIn), standIn), func(reply []byte) ([]byte, bool) {
		if !bytes.HasPrefix(reply, []byte(expected)) {
			return reply, false
		}
		return []byte("-" + text + "\r\n"), true
	}
}

func redisErrorText(e ErrorSet) string {
	switch e {
	case outOfMemory:
		return "OOM command not allowed when used memory > 'maxmemory'."
	case readOnly:
		return "READONLY You can't write against a read only replica."
	}
	return "LOADING Redis is loading the dataset in memory"
}

func (d *redisDecoder) peekResponse(data []byte) (size int, ids []int) {
	isLine := data[0] == '-' || data[0] == '+'
	if d.reply.missing > 0 || len(d.pending) == 0 || !isLine {
		return 0, nil
	}
	line, _, _ := bytes.Cut(data, []byte("\n"))
	return len(line) + 1, []int{d.pending[0].id}
}
