package transport

import (
	"encoding/binary"
	"errors"
	"math"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
)

// Parts of an item that follow its key.
const (
	hasMemory = 1 << iota
	hasRecord
	hasDetails
	hasExpiry
	hasLastAccess
	isDeletedRecord
	isExpired
	isRemoved // the memory is merge.Details.Removed
)

func appendText[T ~string | ~[]byte](b []byte, text T) []byte {
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}

// appendItems encodes items. JSON would cost a node more time than storing them.
func appendItems(b []byte, items []merge.Item) []byte {
	b = binary.AppendUvarint(b, uint64(len(items)))
	for i := range items {
		b = appendItem(b, &items[i])
	}
	return b
}

func appendItem(b []byte, i *merge.Item) []byte {
	start := len(b)
	b = append(b, 0)
	b = appendText(b, i.Kind)
	b = appendText(b, i.Namespace)
	b = appendText(b, i.Name)
	b = appendText(b, i.ID)
	b = binary.AppendVarint(b, i.Life)
	b = binary.BigEndian.AppendUint64(b, i.Origin.Epoch)
	b = binary.AppendVarint(b, i.Origin.Seq)
	flags, m := byte(0), i.Memory
	if m == nil && i.Details != nil && i.Details.Removed != nil {
		flags, m = isRemoved, i.Details.Removed
	}
	if m != nil {
		flags |= hasMemory
		b = appendText(b, m.Content)
		b = appendText(b, m.CreatedAt)
		b = appendText(b, m.UpdatedAt)
		b = appendText(b, m.Source)
		b = appendText(b, m.Tier)
		b = appendText(b, m.Metadata)
		b = binary.AppendVarint(b, m.AccessCount)
		b = binary.AppendVarint(b, int64(m.Priority))
		b = binary.BigEndian.AppendUint64(b, math.Float64bits(m.Confidence))
		b = appendTexts(b, m.Tags)
		if m.ExpiresAt != nil {
			flags |= hasExpiry
			b = appendText(b, *m.ExpiresAt)
		}
		if m.LastAccessedAt != nil {
			flags |= hasLastAccess
			b = appendText(b, *m.LastAccessedAt)
		}
	}
	if r := i.Record; r != nil {
		flags |= hasRecord
		if r.Deleted {
			flags |= isDeletedRecord
		}
		b = appendText(b, r.Value)
	}
	if d := i.Details; d != nil {
		flags |= hasDetails
		if d.Expired {
			flags |= isExpired
		}
		for _, changed := range d.Changed {
			b = binary.AppendVarint(b, changed)
		}
		b = binary.AppendVarint(b, d.Upserted)
		b = binary.AppendVarint(b, d.Replaces)
		b = binary.AppendVarint(b, d.Deleted)
		b = binary.AppendVarint(b, d.Ended)
		b = binary.AppendVarint(b, d.Stamp)
		b = appendTexts(b, d.Aliases)
		b = appendTexts(b, d.FormerIDs)
		b = binary.AppendUvarint(b, uint64(len(d.Withdrawn)))
		for _, at := range d.Withdrawn {
			b = binary.AppendVarint(b, at)
		}
	}
	b[start] = flags
	return b
}

func appendTexts(b []byte, texts []string) []byte {
	b = binary.AppendUvarint(b, uint64(len(texts)))
	for _, text := range texts {
		b = appendText(b, text)
	}
	return b
}

var errTruncated = errors.New("truncated message")

// decoder reads a message. After the first error, all results are zero.
type decoder struct {
	rest string // texts of decoded items are parts of it
	err  error
}

func (d *decoder) take(n uint64) string {
	if n > uint64(len(d.rest)) {
		d.rest, d.err = "", errTruncated
		return ""
	}
	taken := d.rest[:n]
	d.rest = d.rest[n:]
	return taken
}

func (d *decoder) uvarint() uint64 {
	var value uint64
	for shift := 0; shift < 64; shift += 7 {
		next := d.take(1)
		if next == "" {
			return 0
		}
		value |= uint64(next[0]&0x7f) << shift
		if next[0] < 0x80 {
			return value
		}
	}
	d.rest, d.err = "", errors.New("invalid number")
	return 0
}

func (d *decoder) varint() int64 {
	value := d.uvarint()
	return int64(value>>1) ^ -int64(value&1)
}

func (d *decoder) uint64() uint64 {
	var value uint64
	for _, b := range []byte(d.take(8)) {
		value = value<<8 | uint64(b)
	}
	return value
}

func (d *decoder) text() string { return d.take(d.uvarint()) }

func (d *decoder) optionalText(isSet bool) *string {
	if !isSet {
		return nil
	}
	return new(d.text())
}

// count reads the number of elements that follow, each of at least one byte.
func (d *decoder) count() int {
	n := d.uvarint()
	if n > uint64(len(d.rest)) {
		d.rest, d.err = "", errTruncated
		return 0
	}
	return int(n)
}

func (d *decoder) texts() []string {
	texts := make([]string, d.count())
	for i := range texts {
		texts[i] = d.text()
	}
	return texts
}

func (d *decoder) items() []merge.Item {
	items := make([]merge.Item, d.count())
	for i := range items {
		d.item(&items[i])
	}
	return items
}

func (d *decoder) item(i *merge.Item) {
	head := d.take(1)
	if head == "" {
		return
	}
	flags := head[0]
	has := func(part byte) bool { return flags&part != 0 }
	i.Key = merge.Key{Kind: memory.RecordKind(d.text()), Namespace: d.text(), Name: d.text()}
	i.ID = d.text()
	i.Life = d.varint()
	i.Origin = merge.Origin{Epoch: d.uint64(), Seq: d.varint()}
	if has(hasMemory) {
		i.Memory = &memory.Memory{
			ID: i.ID, Namespace: i.Namespace, Title: i.Name,
			Content: d.text(), CreatedAt: d.text(), UpdatedAt: d.text(), Source: d.text(), Tier: memory.Tier(d.text()),
			Metadata: []byte(d.text()), AccessCount: d.varint(), Priority: int32(d.varint()),
			Confidence: math.Float64frombits(d.uint64()), Tags: d.texts(),
			ExpiresAt: d.optionalText(has(hasExpiry)), LastAccessedAt: d.optionalText(has(hasLastAccess)),
		}
	}
	if has(hasRecord) {
		i.Record = &memory.Record{Kind: i.Kind, Key: i.Name, Timestamp: i.Life, Deleted: has(isDeletedRecord)}
		if value := d.text(); value != "" {
			i.Record.Value = []byte(value)
		}
	}
	if has(hasDetails) {
		i.Details = &merge.Details{Expired: has(isExpired)}
		for f := range i.Details.Changed {
			i.Details.Changed[f] = d.varint()
		}
		i.Details.Upserted = d.varint()
		i.Details.Replaces, i.Details.Deleted, i.Details.Ended, i.Details.Stamp = d.varint(), d.varint(), d.varint(), d.varint()
		if aliases := d.texts(); len(aliases) > 0 {
			i.Details.Aliases = aliases
		}
		if ids := d.texts(); len(ids) > 0 {
			i.Details.FormerIDs = ids
		}
		for range d.count() {
			i.Details.Withdrawn = append(i.Details.Withdrawn, d.varint())
		}
		if has(isRemoved) {
			i.Details.Removed, i.Memory = i.Memory, nil
		}
	}
}
