package main

import (
	"bufio"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"maps"
	"slices"
)

// An entry is one change. Logs, tables, the manifest and replication all use the same framing.
type entry struct {
	seq        uint64
	deleted    bool
	key, value string
}

const (
	headerSize  = 8  // the length and the checksum of the body
	keyOffset   = 11 // a body starts with seq, deleted and the length of the key
	maxBodySize = 16 << 20
)

var errTorn = errors.New("incomplete record")

func (e entry) size() int { return headerSize + keyOffset + len(e.key) + len(e.value) }

func encode(entries ...entry) (out []byte) {
	for _, e := range entries {
		body := append(binary.BigEndian.AppendUint64(nil, e.seq), 0)
		if e.deleted {
			body[8] = 1
		}
		body = append(binary.BigEndian.AppendUint16(body, uint16(len(e.key))), e.key+e.value...)
		out = binary.BigEndian.AppendUint32(out, uint32(len(body)))
		out = append(binary.BigEndian.AppendUint32(out, crc32.ChecksumIEEE(body)), body...)
	}
	return out
}

// decode returns the entries before the first error.
func decode(from io.Reader) (entries []entry, err error) {
	r := bufio.NewReaderSize(from, 32<<10)
	torn := func(err error) error {
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return errTorn
		}
		return err
	}
	for {
		var head [headerSize]byte
		if _, err := io.ReadFull(r, head[:]); errors.Is(err, io.EOF) {
			return entries, nil
		} else if err != nil {
			return entries, torn(err)
		}
		n := binary.BigEndian.Uint32(head[:])
		if n < keyOffset || n > maxBodySize {
			return entries, errTorn
		}
		body := make([]byte, n)
		if _, err := io.ReadFull(r, body); err != nil {
			return entries, torn(err)
		}
		if crc32.ChecksumIEEE(body) != binary.BigEndian.Uint32(head[4:]) {
			return entries, errTorn
		}
		keyEnd := keyOffset + int(binary.BigEndian.Uint16(body[9:]))
		entries = append(entries, entry{binary.BigEndian.Uint64(body), body[8] == 1, string(body[keyOffset:keyEnd]), string(body[keyEnd:])})
	}
}

// rows holds the newest entry of each key.
type rows map[string]entry

func (r rows) add(entries ...entry) {
	for _, e := range entries {
		if e.seq >= r[e.key].seq {
			r[e.key] = e
		}
	}
}

func (r rows) sorted(tombstones bool) (out []entry) {
	for _, key := range slices.Sorted(maps.Keys(r)) {
		if tombstones || !r[key].deleted {
			out = append(out, r[key])
		}
	}
	return out
}
