package protocol

import (
	"bytes"
	"encoding/binary"
)

// wireFields reads the kept beginning of a binary message. Beyond its end, all fields are zero or empty.
type wireFields struct {
	data []byte
}

func (f *wireFields) hasMore() bool { return len(f.data) > 0 }

func (f *wireFields) take(n int) []byte {
	if n < 0 || n > len(f.data) {
		f.data = nil
		return nil
	}
	taken := f.data[:n]
	f.data = f.data[n:]
	return taken
}

// number reads an unsigned big-endian number of some bytes.
func (f *wireFields) number(size int) (n int) {
	for _, b := range f.take(size) {
		n = n<<8 | int(b)
	}
	return n
}

func (f *wireFields) littleInt32() int {
	data := f.take(4)
	if data == nil {
		return 0
	}
	return int(int32(binary.LittleEndian.Uint32(data)))
}

func (f *wireFields) uvarint() int {
	n, size := binary.Uvarint(f.data)
	if size <= 0 {
		f.data = nil
	}
	f.take(size)
	return int(n)
}

// shortString has its length in one byte.
func (f *wireFields) shortString() string { return string(f.take(f.number(1))) }

func (f *wireFields) cString() string {
	text := f.take(bytes.IndexByte(f.data, 0))
	f.take(1)
	return string(text)
}
