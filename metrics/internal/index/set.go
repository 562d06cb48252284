package index

import (
	"slices"
	"strconv"
	"strings"
)

// Set is a set of key numbers or value numbers.
type Set []uint64

// NewSet returns an empty set for numbers below limit.
func NewSet(limit int) Set { return make(Set, limit/64+1) }

// Add adds a number below the limit of the set.
func (s Set) Add(number int32) { s[number/64] |= 1 << (number % 64) }

// Has reports whether the set contains a number.
func (s Set) Has(number int32) bool {
	return int(number/64) < len(s) && s[number/64]&(1<<(number%64)) != 0
}

// Names returns the names of keys, sorted by CompareKeys.
func (n *Index) Names(keys map[int32]struct{}) []string {
	names := make([]string, 0, len(keys))
	for key := range keys {
		names = append(names, n.Keys[key].Name)
	}
	slices.SortFunc(names, CompareKeys)
	return names
}

// CompareKeys orders keys such as c7-w42 by their prefix and then by their number.
func CompareKeys(a, b string) int {
	prefixA, numberA := splitNumber(a)
	prefixB, numberB := splitNumber(b)
	if prefixA == prefixB && numberA != numberB {
		return numberA - numberB
	}
	return strings.Compare(a, b)
}

func splitNumber(key string) (prefix string, number int) {
	prefix = strings.TrimRight(key, "0123456789")
	number, err := strconv.Atoi(key[len(prefix):])
	if err != nil {
		return key, 0
	}
	return prefix, number
}
