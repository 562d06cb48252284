package main

import (
	"fmt"
	"path"
	"strconv"
	"sync"
)

const partitions = 2

// broker keeps a partitioned log in a table. A partition is named QUEUE/NUMBER. Every member of a group gets all uncommitted records.
type broker struct {
	mu    sync.Mutex
	table *table
}

type delivery struct {
	Partition int    `json:"partition"`
	Offset    int    `json:"offset"`
	Message   string `json:"message"`
}

func recordKey(partition string, offset int) string { return fmt.Sprintf("%s@%d", partition, offset) }

// produce returns the offset of the new record.
func (b *broker) produce(partition, message string) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	offset := b.offset(partition + "#end")
	b.table.merge(newRow(recordKey(partition, offset), message), newRow(partition+"#end", strconv.Itoa(offset+1)))
	return offset
}

// poll takes a key of the form QUEUE/GROUP.
func (b *broker) poll(key string) []delivery {
	name, group := path.Split(key)
	deliveries := []delivery{}
	for number := range partitions {
		partition := name + strconv.Itoa(number)
		end := b.offset(partition + "#end")
		for offset := b.offset(partition + "/" + group); offset < end; offset++ {
			message, _ := b.table.get(recordKey(partition, offset))
			deliveries = append(deliveries, delivery{number, offset, message})
		}
	}
	return deliveries
}

// commit takes a key of the form PARTITION/GROUP, and the offset of the group's next record.
func (b *broker) commit(key string, next int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	advance := func(key string) row { return newRow(key, strconv.Itoa(max(next, b.offset(key)))) }
	b.table.merge(advance(key), advance(path.Dir(key)+"#consumed"))
}

// backlog counts the records that no group has committed.
func (b *broker) backlog(partition string) int {
	return b.offset(partition+"#end") - b.offset(partition+"#consumed")
}

func (b *broker) offset(key string) int {
	value, exists := b.table.get(key)
	if !exists {
		return 0
	}
	offset, err := strconv.Atoi(value)
	check(err)
	return offset
}
