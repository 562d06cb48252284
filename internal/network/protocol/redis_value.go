package protocol

import (
	"bytes"
	"crypto/sha1"
	"hash"
	"strconv"
)

const (
	maxRedisElements = 12 // enough to reach the key of XREADGROUP
	maxRedisElement  = 256
)

// redisValue finds the end of a value of RESP2 or RESP3, and keeps the beginnings of its first strings and numbers.
// Nested values need no stack: an array of three replaces one missing value with three.
type redisValue struct {
	line    lineReader
	kind    byte // of the outermost value
	missing int  // values; 0 once the outermost one is complete
	bulk    int  // bytes that the current string lacks, with its end of line

	isNested bool // it contains other values
	hasError bool

	count    int // of the complete strings and numbers
	elements [maxRedisElements][]byte

	isCommand bool
	script    hash.Hash // of the script that a command contains
}

// element returns a complete element, or nothing.
func (v *redisValue) element(i int) []byte {
	if i >= min(v.count, maxRedisElements) {
		return nil
	}
	return v.elements[i]
}

func (v *redisValue) hasWord(i int, word string) bool {
	return bytes.EqualFold(v.element(i), []byte(word))
}

// read takes a piece of a value, and reports whether it is valid.
func (v *redisValue) read(c *cursor) bool {
	if v.missing == 0 {
		v.kind = c.peek()
		v.missing = 1
		v.count = 0
		v.isNested = false
		v.hasError = false
		v.script = nil
	}
	if v.bulk > 0 {
		v.readBulk(c)
		return true
	}
	isWhole := v.line.read(c)
	line := v.line.text
	if len(line) == 0 || v.isCommand && (v.kind != '*' || len(bytes.TrimLeft(line[1:], "0123456789\r")) > 0) {
		return false
	}
	return !isWhole || v.beginElement(line[0], line[1:])
}

func (v *redisValue) beginElement(kind byte, text []byte) bool {
	if v.count < maxRedisElements {
		v.elements[v.count] = v.elements[v.count][:0]
	}
	v.hasError = v.hasError || kind == '-' || kind == '!'
	if bytes.IndexByte([]byte("+-:_,#("), kind) >= 0 || string(text) == "-1" {
		v.keep(text)
		v.endElement()
		return true
	}
	size, err := strconv.ParseUint(string(text), 10, 32)
	switch kind {
	case '$', '=', '!':
		v.bulk = int(size) + len("\r\n")
		if v.isAtScript() {
			v.script = sha1.New()
		}
	case '*', '~', '>':
		v.isNested = true
		v.missing += int(size) - 1
	case '%':
		v.isNested = true
		v.missing += 2*int(size) - 1
	case '|': // attributes precede their value
		v.missing += 2 * int(size)
	default:
		return false
	}
	return err == nil
}

func (v *redisValue) readBulk(c *cursor) {
	data := c.take(v.bulk)
	content := data[:min(len(data), max(0, v.bulk-len("\r\n")))]
	v.keep(content)
	if v.isAtScript() {
		v.script.Write(content)
	}
	v.bulk -= len(data)
	if v.bulk == 0 {
		v.endElement()
	}
}

func (v *redisValue) isAtScript() bool {
	isEvaluated := v.count == 1 && (v.hasWord(0, "EVAL") || v.hasWord(0, "EVAL_RO"))
	isLoaded := v.count == 2 && v.hasWord(0, "SCRIPT") && v.hasWord(1, "LOAD")
	return v.isCommand && (isEvaluated || isLoaded)
}

func (v *redisValue) keep(data []byte) {
	if v.count < maxRedisElements {
		v.elements[v.count] = appendUpTo(v.elements[v.count], data, maxRedisElement)
	}
}

func (v *redisValue) endElement() {
	v.count++
	v.missing--
}
