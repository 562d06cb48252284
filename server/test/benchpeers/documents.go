package main

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
)

// document is what every system stores: a unique title and about 300 bytes of text.
type document struct{ namespace, title, content string }

// documents generates documents. It is safe for concurrent use.
type documents struct {
	namespace string
	count     atomic.Uint64
}

func (d *documents) next() document {
	n := d.count.Add(1)
	r := rand.New(rand.NewPCG(n, 0))
	return document{namespace: d.namespace, title: fmt.Sprintf("%s %d", words(r, 4), n), content: words(r, 40)}
}

// words returns random words of a vocabulary of 4096.
func words(r *rand.Rand, count int) string {
	syllables := [16]string{"ba", "ce", "di", "fo", "gu", "ha", "je", "ki", "lo", "mu", "na", "pe", "ri", "so", "tu", "ve"}
	var b strings.Builder
	for i := range count {
		if i > 0 {
			b.WriteByte(' ')
		}
		for range 3 {
			b.WriteString(syllables[r.IntN(len(syllables))])
		}
	}
	return b.String()
}
