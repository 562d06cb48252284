package expand

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"regexp"
	"slices"
	"strconv"
)

type digest = [sha256.Size]byte

// hash returns an id for a text. It undoes the escaping of variables, so that a key has one id in a URL, in JSON and in a command.
func (e *expansion) hash(v Variables, text string, format func(digest) string) (string, error) {
	e.built += len(text) // the work depends on the input, although the result is short
	return e.build(0, func() string { return format(sha256.Sum256([]byte(cmp.Or(v.unescaped[text], text)))) })
}

// uuidOf marks its result as version 4, because some services accept no other version.
func uuidOf(sum digest) string {
	sum[6] = sum[6]&0x0f | 0x40
	sum[8] = sum[8]&0x3f | 0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", sum[:4], sum[4:6], sum[6:8], sum[8:10], sum[10:16])
}

// numberOf returns a number from 1 to 2^53-1, which a parser of JSON that uses floats keeps exact. Two of 100,000 keys get the same
// number with a probability below one in a million.
func numberOf(sum digest) string {
	const greatest = 1<<53 - 1
	return strconv.FormatUint(1+binary.BigEndian.Uint64(sum[:])%greatest, 10)
}

var hashedKey = regexp.MustCompile(`\b(uuid|number) +\$?\.Key\b|\.Key *\| *(uuid|number)\b`)

// ShowsKey reports whether a template uses .Key other than through uuid or number.
func ShowsKey(text string) bool {
	return slices.Contains(Used(hashedKey.ReplaceAllString(text, "")), "Key")
}
